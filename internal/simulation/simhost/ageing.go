package simhost

// This file simulates a lack of space or of descriptors, a wrong clock and bad sectors, and has the error by which a fault
// reaches a process.

import (
	"bytes"
	"errors"
	"io"
	"path"
	"syscall"
	"time"

	"github.com/quorate/quorate/impl/fs"
)

// FaultError is the cause of each error that a fault of a computer gives to a process. It wraps the system's error.
type FaultError struct {
	// Fault is FailingDisk, also for a bad sector, or FullDisk or FewDescriptors.
	Fault Fault
	Err   syscall.Errno
	// At is the time of the error. Since is when the process began to lack space or descriptors, without a longer break.
	At, Since time.Time
}

func (e *FaultError) Error() string { return e.Err.Error() }

func (e *FaultError) Unwrap() error { return e.Err }

// Temporary answers as the system's error does. Package http asks that of a failed Accept.
func (e *FaultError) Temporary() bool { return e.Err.Temporary() }

// longerBreak separates two series of errors. A node that waits for space or descriptors retries more often.
const longerBreak = time.Second

func (p *Process) faultError(t Fault, err syscall.Errno) *FaultError {
	e := &FaultError{Fault: t, Err: err, At: time.Now(), Since: time.Now()}
	if t != FailingDisk {
		e.continues(p.recentShortage())
		p.lastShortage = e
	}
	return e
}

// recentShortage returns the last error for lack of space or descriptors, or nil after a longer break.
func (p *Process) recentShortage() *FaultError {
	if last := p.lastShortage; last != nil && time.Since(last.At) < longerBreak {
		return last
	}
	return nil
}

// continues adds an error to the series of an earlier one, which may be nil.
func (e *FaultError) continues(previous *FaultError) *FaultError {
	if previous != nil {
		e.Since = earlier(e.Since, previous.Since)
	}
	return e
}

// LimitSpace injects FullDisk, for a disk that has some bytes free. Deleting a file frees more.
func (c *Computer) LimitSpace(free int64, d time.Duration) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.until[FullDisk], c.capacity = later(c.until[FullDisk], time.Now().Add(d)), usedBytes(c.disk, "/")+free
}

// freeBytes returns how much the files may grow while the computer has FullDisk.
func (c *Computer) freeBytes() int64 {
	if c.capacity == 0 {
		return 0
	}
	return max(0, c.capacity-usedBytes(c.disk, "/"))
}

func usedBytes(disk *fs.Double, name string) (sum int64) {
	if f, err := disk.Open(name); err == nil {
		sum, _ = f.Size()
		return sum
	}
	children, _ := disk.List(name)
	for _, child := range children {
		sum += usedBytes(disk, path.Join(name, child))
	}
	return sum
}

// LimitDescriptors injects FewDescriptors. Each process may have as many as all have now, plus some, which may be negative.
func (c *Computer) LimitDescriptors(spare int, d time.Duration) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.until[FewDescriptors], c.maxDescriptors = later(c.until[FewDescriptors], time.Now().Add(d)), spare
	for _, p := range c.processes {
		c.maxDescriptors += p.descriptors()
	}
}

// needDescriptor returns an error if the process cannot have another descriptor.
func (p *Process) needDescriptor() error {
	if p.lacksDescriptors() {
		return p.faultError(FewDescriptors, syscall.EMFILE)
	}
	return nil
}

func (p *Process) lacksDescriptors() bool {
	return p.computer.has(FewDescriptors) && p.descriptors() >= p.computer.maxDescriptors
}

// SetClock makes the wall clock wrong by whole seconds, for d. As on Linux, durations and timers are unaffected. It needs
// [Exact].
func (c *Computer) SetClock(ahead, d time.Duration) {
	set := func(to time.Duration) {
		c.w.mu.Lock()
		defer c.w.mu.Unlock()
		c.clockError = int64(to / time.Second)
	}
	set(ahead)
	time.AfterFunc(d, func() { set(0) })
}

// badSector begins each sector that cannot be read. As a part of the content, it moves with its file and survives a power
// failure. Writing the sector again cures it, as on a real disk.
var badSector = []byte("\xbaad sector\xfe")

// SpoilSector makes the reads of the sector that holds a byte of a file fail with EIO. It returns false if the file ends
// too early in that sector.
func (c *Computer) SpoilSector(name string, at int64) (bool, error) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	f, err := c.disk.Open(name)
	if err != nil {
		return false, err
	}
	at -= at % fs.SectorSize
	if size, _ := f.Size(); at+int64(len(badSector)) > size {
		return false, nil
	}
	c.hasBadSectors = true
	_, err = f.WriteAt(badSector, at)
	return true, errors.Join(err, f.Sync())
}

// readable returns how many of the n bytes at a position precede the first bad sector.
func readable(f io.ReaderAt, at int64, n int) int {
	head := make([]byte, len(badSector))
	for sector := at - at%fs.SectorSize; sector < at+int64(n); sector += fs.SectorSize {
		if got, _ := f.ReadAt(head, sector); bytes.Equal(head[:got], badSector) {
			return int(max(0, sector-at))
		}
	}
	return n
}
