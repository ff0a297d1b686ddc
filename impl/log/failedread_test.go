package log

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

// flakyDisk fails the first read of each segment that is opened.
type flakyDisk struct {
	fs.FS
	failures *int
}

func (d flakyDisk) Open(name string) (fs.File, error) {
	f, err := d.FS.Open(name)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return &flakyFile{File: f, failures: d.failures}, nil
}

type flakyFile struct {
	fs.File
	failures  *int
	hasFailed bool
}

func (f *flakyFile) ReadAt(b []byte, at int64) (int, error) {
	if f.hasFailed {
		return f.File.ReadAt(b, at)
	}
	f.hasFailed = true
	*f.failures++
	return 0, &os.PathError{Op: "read", Err: syscall.EIO}
}

func TestOpenRepeatsAFailedRead(t *testing.T) {
	disk := flakyDisk{FS: fs.NewDouble(), failures: new(int)}
	l, _, err := Open(disk, "/log", Config{})
	require.NoError(t, err)
	_, err = l.AppendData(1, [][]byte{[]byte("a")}, 0)
	require.NoError(t, err)
	require.NoError(t, l.Close())

	l, found, err := Open(disk, "/log", Config{})
	require.NoError(t, err)
	require.Equal(t, Recovered{End: 1}, found)
	require.Equal(t, 1, *disk.failures)
	require.NoError(t, l.Close())
}
