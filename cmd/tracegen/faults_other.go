//go:build !linux

package main

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// Signals that pause and resume a process. They are given by number because some systems lack the names.
const (
	stopSignal     = syscall.Signal(0x11)
	continueSignal = syscall.Signal(0x13)
)

// disk is a placeholder: only Linux supports filling a disk.
type disk struct{}

func newDisk(string) (*disk, error) { return nil, fmt.Errorf("%w: only on Linux", errNoFault) }

func (d *disk) fill() error  { return errors.ErrUnsupported }
func (d *disk) free() error  { return os.ErrInvalid }
func (d *disk) close() error { return nil }
