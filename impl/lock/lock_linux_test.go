package lock

import (
	"os"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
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
