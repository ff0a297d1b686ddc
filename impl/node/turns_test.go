package node

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/stretchr/testify/require"
)

// A hung disk blocks no caller beyond its context, and the node continues when the disk recovers.
func TestHungDisk(t *testing.T) {
	for _, kind := range []fs.Kind{fs.OpWrite, fs.OpSync} {
		t.Run(kind.String(), func(t *testing.T) {
			disk := fs.NewDouble()
			var hangs sync.Mutex
			c := newCluster(t, 1, false, func(cfg *Config) { cfg.FS, cfg.Dir = slowDisk{disk, kind, &hangs}, "/d" })
			c.append("a")
			hangs.Lock()
			for range 3 {
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
				_, err := propose(ctx, c.nodes[0], []byte("b"))
				require.ErrorIs(t, err, context.DeadlineExceeded)
				cancel()
			}
			hangs.Unlock()
			c.append("c")
		})
	}
}

// slowDisk acquires a lock before each log operation of a given kind.
type slowDisk struct {
	fs.FS
	kind fs.Kind
	lock *sync.Mutex
}

func (d slowDisk) Create(name string) (fs.File, error) {
	f, err := d.FS.Create(name)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return slowFile{f, d}, nil
}

type slowFile struct {
	fs.File
	of slowDisk
}

func (f slowFile) WriteAt(b []byte, off int64) (int, error) {
	f.of.wait(fs.OpWrite)
	return f.File.WriteAt(b, off)
}

func (f slowFile) Sync() error {
	f.of.wait(fs.OpSync)
	return f.File.Sync()
}

func (d slowDisk) wait(kind fs.Kind) {
	if kind == d.kind {
		d.lock.Lock()
		defer d.lock.Unlock()
	}
}
