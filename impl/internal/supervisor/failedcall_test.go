package supervisor_test

import (
	"os"
	"path"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// failingOnce fails the call that brings a count to zero, among those that change nothing.
type failingOnce struct {
	fs.FS
	left *atomic.Int64
}

func (f failingOnce) failure(op, name string) error {
	if f.left.Add(-1) != 0 {
		return nil
	}
	return &os.PathError{Op: op, Path: name, Err: syscall.EIO}
}

func (f failingOnce) List(dir string) ([]string, error) {
	if err := f.failure("readdirent", dir); err != nil {
		return nil, err
	}
	return f.FS.List(dir)
}

func (f failingOnce) Open(name string) (fs.File, error) {
	if err := f.failure("open", name); err != nil {
		return nil, err
	}
	file, err := f.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return fileFailingOnce{file, f, name}, nil
}

type fileFailingOnce struct {
	fs.File
	of   failingOnce
	name string
}

func (f fileFailingOnce) ReadAt(b []byte, at int64) (int, error) {
	if err := f.of.failure("read", f.name); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, at)
}

// Each call fails in turn, from the first start to the first background check. The node goes on, or exits with that error and
// serves after its restart.
func TestOneFailedCallDoesNoHarm(t *testing.T) {
	for call, hasFailed := int64(1), true; hasFailed && !t.Failed(); call++ {
		simulate(t, func(t *testing.T, w *world) {
			m, left := w.members[0], new(atomic.Int64)
			left.Store(call)
			m.wrapDisk = func(disk fs.FS) fs.FS { return failingOnce{disk, left} }
			m.settings = []string{"metadata.max.idle.interval.ms=0", "quorate.check.interval.ms=2000"}
			alone(t, w, startKraftd)
			hasFailed = left.Swap(0) <= 0
			if strings.Contains(m.output(), ended) {
				require.Contains(t, m.output(), syscall.EIO.Error(), "call %d", call)
				m.process.Kill()
				startKraftd(t, m)
				time.Sleep(5 * time.Second)
			}
			require.NotContains(t, m.output(), "damaged-file", "call %d", call)
			if !strings.Contains(m.output(), "a background write has failed") { // the check then finds that file outdated
				require.NotContains(t, m.output(), "restored a damaged file", "call %d", call)
			}
			assertVote(t, w, m)
		})
	}
}

// neverOpening fails every attempt to open one file, as a damaged inode does.
type neverOpening struct {
	fs.FS
	base string
}

func (f neverOpening) Open(name string) (fs.File, error) {
	if path.Base(name) == f.base {
		return nil, &os.PathError{Op: "open", Path: name, Err: syscall.EIO}
	}
	return f.FS.Open(name)
}

func TestUnneededFileThatNeverOpens(t *testing.T) {
	for _, base := range []string{"process-mark", "bootstrap.checkpoint", "trace-key"} {
		t.Run(base, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				m := alone(t, w, startKraftd)
				m.process.Kill()
				require.NoError(t, smallfile.Replace(m.computer.Disk(), dataDir+"/"+base, []byte("unreadable")))
				m.wrapDisk = func(disk fs.FS) fs.FS { return neverOpening{disk, base} }
				startKraftd(t, m)
				time.Sleep(5 * time.Second)
				require.Equal(t, 2, strings.Count(m.output(), "msg=registered"), m.output())
				assertVote(t, w, m)
			})
		})
	}
}
