package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

const (
	stopSignal     = syscall.SIGSTOP
	continueSignal = syscall.SIGCONT
)

// disk is an in-memory file system for one node, small enough to be filled.
type disk struct{ dir string }

// diskBytes is the size of a disk. It is many times what a run of a few minutes needs if it takes snapshots.
const diskBytes = 64 << 20

// newDisk creates dir and mounts a disk on it. This requires administrator privileges.
func newDisk(dir string) (*disk, error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, err
	}
	if err := syscall.Mount("tracegen", dir, "tmpfs", 0, fmt.Sprintf("size=%d", diskBytes)); err != nil {
		return nil, fmt.Errorf("%w: mount a tmpfs: %w", errNoFault, err)
	}
	return &disk{dir: dir}, nil
}

func (d *disk) ballast() string { return filepath.Join(d.dir, "ballast") }

// fill uses up all free space on the disk.
func (d *disk) fill() error {
	f, err := os.Create(d.ballast())
	if err != nil {
		return err
	}
	defer f.Close()
	for b := make([]byte, 1<<20); len(b) > 0; {
		if _, err := f.Write(b); err != nil {
			if !errors.Is(err, syscall.ENOSPC) {
				return err
			}
			b = b[:len(b)/2] // use smaller writes to fill the last pages
		}
	}
	return nil
}

func (d *disk) free() error {
	err := os.Remove(d.ballast())
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// close unmounts the disk and discards its contents.
func (d *disk) close() error { return syscall.Unmount(d.dir, 0) }
