package main

// This file has the log file of the baseline and of the etcd/raft node.

import (
	"os"
	"path/filepath"

	"github.com/quorate/quorate/bench/internal/workload"
)

// disk is the log file of the baseline and of the etcd/raft node. It is preallocated with zeros and wraps around when
// full, so a flush never has to write file metadata.
type disk struct {
	file   *os.File
	at     int64
	device workload.Disk
}

const diskBytes = 16 << 20

func newDisk(c config) (*disk, error) {
	f, err := os.Create(filepath.Join(c.Dir, "log"))
	if err != nil {
		return nil, err
	}
	zeros := make([]byte, 1<<20)
	for at := int64(0); at < diskBytes; at += int64(len(zeros)) {
		if _, err := f.WriteAt(zeros, at); err != nil {
			return nil, err
		}
	}
	return &disk{file: f, device: c.Disk}, f.Sync()
}

// append writes and flushes.
func (d *disk) append(b []byte) error {
	if d.at+int64(len(b)) > diskBytes {
		d.at = 0
	}
	if _, err := d.file.WriteAt(b, d.at); err != nil {
		return err
	}
	d.at += int64(len(b))
	return d.device.Flush(func() error { return flushData(d.file) })
}
