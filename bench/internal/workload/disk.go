package workload

import (
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/fs"
)

// The number and the total time of this process's flushes.
var flushes, flushNanos atomic.Int64

// Disk delays and measures flushes. Those of different files overlap.
type Disk struct {
	Delay    time.Duration
	Volatile bool // flushes are skipped
}

// Flush calls the real flush, and then waits.
func (d Disk) Flush(sync func() error) error {
	if d.Volatile {
		return nil
	}
	began := time.Now()
	err := sync()
	if d.Delay > 0 {
		block(d.Delay)
	}
	flushNanos.Add(int64(time.Since(began)))
	flushes.Add(1)
	return err
}

// diskFS is the operating system's file system on a Disk.
type diskFS struct {
	fs.OS
	disk Disk
}

func (d diskFS) Create(name string) (fs.File, error) { return d.wrap(d.OS.Create(name)) }
func (d diskFS) Open(name string) (fs.File, error)   { return d.wrap(d.OS.Open(name)) }

func (d diskFS) SyncDir(dir string) error {
	return d.disk.Flush(func() error { return d.OS.SyncDir(dir) })
}

func (d diskFS) wrap(f fs.File, err error) (fs.File, error) {
	if err != nil {
		return nil, err
	}
	return diskFile{f, d.disk}, nil
}

type diskFile struct {
	fs.File
	disk Disk
}

func (f diskFile) Sync() error { return f.disk.Flush(f.File.Sync) }
