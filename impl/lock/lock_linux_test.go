package lock

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

// A child process has a copy of each descriptor until it executes its program. That copy must not keep a released lock.
func TestUnlockWhileTheDescriptorIsShared(t *testing.T) {
	dir := t.TempDir()
	unlock, err := Dir(dir)
	require.NoError(t, err)
	shared, err := syscall.Dup(descriptorOf(t, dir+"/.lock"))
	require.NoError(t, err)
	defer syscall.Close(shared)
	unlock()
	require.False(t, InUse(dir))
}

func descriptorOf(t *testing.T, name string) int {
	want, err := os.Stat(name)
	require.NoError(t, err)
	open, err := os.ReadDir("/proc/self/fd")
	require.NoError(t, err)
	for _, entry := range open {
		if found, err := os.Stat("/proc/self/fd/" + entry.Name()); err == nil && os.SameFile(found, want) {
			descriptor, err := strconv.Atoi(entry.Name())
			require.NoError(t, err)
			return descriptor
		}
	}
	t.Fatalf("%s is not open", name)
	return -1
}

func TestDeletedLockFile(t *testing.T) {
	const variable = "QUORATE_TEST_LOCKED_DIR"
	if dir := os.Getenv(variable); dir != "" { // the second process
		_, err := Dir(dir)
		fmt.Println(InUse(dir), err)
		return
	}
	dir := t.TempDir()
	second := func() string {
		cmd := exec.Command(os.Args[0], "-test.run=^TestDeletedLockFile$")
		cmd.Env = append(os.Environ(), variable+"="+dir)
		out, err := cmd.Output()
		require.NoError(t, err)
		return string(out)
	}
	unlock, err := Dir(dir)
	require.NoError(t, err)
	inPlace := TrackDir(dir)
	require.NoError(t, os.Remove(dir+"/.lock"))
	require.NoError(t, fs.OS{}.SyncDir(dir)) // it closes another descriptor of the directory
	require.True(t, inPlace())
	_, err = Dir(dir)
	require.ErrorIs(t, err, errHeld)
	require.Contains(t, second(), "true "+errLocked.Error())
	require.NoFileExists(t, dir+"/.lock")
	unlock()
	require.Contains(t, second(), "<nil>")
}

// A start script may run the node under "flock DIR".
func TestLockUnderFlock(t *testing.T) {
	dir, err := os.Open(t.TempDir())
	require.NoError(t, err)
	defer dir.Close()
	require.NoError(t, syscall.Flock(int(dir.Fd()), syscall.LOCK_EX))
	unlock, err := Dir(dir.Name())
	require.NoError(t, err)
	unlock()
}
