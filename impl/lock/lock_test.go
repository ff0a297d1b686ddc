//go:build unix

package lock

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Only one process can lock a directory, even if one of them locks it the way Kafka does. The second process is
// another run of this test binary. On Linux, the test also covers the kind of lock that other systems use.
func TestLockDir(t *testing.T) {
	if dir := os.Getenv("QUORATE_TEST_LOCK"); dir != "" {
		f, err := os.OpenFile(dir+"/.lock", os.O_CREATE|os.O_RDWR, 0o644)
		require.NoError(t, err)
		if err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}); err != nil {
			os.Stdout.WriteString("refused\n")
			return
		}
		os.Stdout.WriteString("locked\n")
		os.Stdin.Read(make([]byte, 1)) // blocks until the parent closes stdin
		return
	}
	t.Run("own", func(t *testing.T) { testLockDir(t, setLock()) })
	t.Run("of the process", func(t *testing.T) { testLockDir(t, syscall.F_SETLK) })
}

func testLockDir(t *testing.T, command int) {
	dir := t.TempDir()
	asKafka := func() (says string, end func()) {
		cmd := exec.Command(os.Args[0], "-test.run=^TestLockDir$")
		cmd.Env = append(os.Environ(), "QUORATE_TEST_LOCK="+dir)
		in, err := cmd.StdinPipe()
		require.NoError(t, err)
		out, err := cmd.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		b := make([]byte, 20)
		n, err := out.Read(b)
		require.NoError(t, err)
		line, _, _ := strings.Cut(string(b[:n]), "\n") // the child's test output may follow
		return line, func() { in.Close(); cmd.Wait() }
	}

	unlock, err := lockDir(dir, command)
	require.NoError(t, err)
	copied := t.TempDir() // a copy made with hard links, as some backups are
	require.NoError(t, os.Link(dir+"/.lock", copied+"/.lock"))
	for _, again := range []string{dir, dir + "/../" + dir[strings.LastIndex(dir, "/")+1:], copied} {
		_, err = lockDir(again, command)
		require.ErrorIs(t, err, errHeld)
	}
	says, end := asKafka()
	end()
	require.Equal(t, "refused", says, "after others in this process have been refused")
	unlock()

	says, end = asKafka()
	require.Equal(t, "locked", says)
	_, err = lockDir(dir, command)
	require.ErrorIs(t, err, errLocked)
	end()
	unlock, err = lockDir(dir, command)
	require.NoError(t, err)
	unlock()
	_, err = lockDir(dir+"/none", command)
	require.ErrorIs(t, err, os.ErrNotExist)
}

// A lock is in place through any link to its directory. The lock of another directory at its path is not the same.
func TestTrack(t *testing.T) {
	own, other, link := t.TempDir(), t.TempDir(), t.TempDir()+"/link"
	point := func(to string) {
		require.NoError(t, os.RemoveAll(link))
		require.NoError(t, os.Symlink(to, link))
	}
	point(own)
	require.NoError(t, os.WriteFile(own+"/.lock", nil, 0o600))
	require.False(t, Track(link)(), "the file is not locked")
	for _, dir := range []string{link, other} {
		unlock, err := Dir(dir)
		require.NoError(t, err)
		defer unlock()
	}
	inPlace := Track(link)
	require.True(t, inPlace())
	point(other)
	require.False(t, inPlace())
	point(own)
	require.True(t, inPlace())
	require.NoError(t, os.Remove(own+"/.lock"))
	require.False(t, inPlace())
}
