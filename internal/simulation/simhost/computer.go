package simhost

// This file has a simulated computer, and the faults that it can have.

import (
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/fs"
)

// Fault is a condition of one computer that lasts for some time.
type Fault int

// These are the kinds of Fault.
const (
	// Paused blocks every use of the disk and the network. The timers of its processes still fire.
	Paused Fault = iota
	// SlowDisk multiplies the duration of flushes.
	SlowDisk
	// HungDisk blocks every change of the disk, and with [Exact] every read.
	HungDisk
	// FullDisk fails every operation that needs more space. See also [Computer.LimitSpace].
	FullDisk
	// FailingDisk fails some writes and flushes. A failed flush loses its data, as on Linux.
	FailingDisk
	// FewDescriptors fails operations that need a descriptor. See [Computer.LimitDescriptors].
	FewDescriptors
	// Delayed multiplies the latency of the computer's links.
	Delayed
	// Throttled limits the bandwidth of its links to throttledBandwidth.
	Throttled
	// NoNames fails its lookups of names.
	NoNames
	// FailingNames fails them as a name server does that is down, which does not say that a name is unknown.
	FailingNames
	// SlowNames makes each lookup take slowLookup.
	SlowNames
	// StaleNames answers each lookup as it did when the fault began.
	StaleNames
	// off makes its address silent.
	off
	faultKinds
)

const (
	slowFactor         = 200
	delayFactor        = 30
	throttledBandwidth = 12_500
)

// Computer has a name, an address and a disk.
type Computer struct {
	fixedFlush atomic.Int64 // see [Computer.SlowFlushes]

	w          *World
	name       string
	ip         netip.Addr
	disk       *fs.Double
	until      [faultKinds]time.Time
	cutUntil   map[*Computer]time.Time // by receiver
	routes     map[*Computer]route     // by receiver
	processes  []*Process
	listeners  map[uint16]*listener
	locks      map[string]*Process
	lastPort   uint16
	outages    int
	late       latePacket
	network    Network
	staleNames map[string]netip.Addr // with StaleNames

	capacity       int64 // of a FullDisk, or 0 if deleting files does not help
	maxDescriptors int   // with FewDescriptors
	clockError     int64 // in seconds
	hasBadSectors  bool
	beforeChange   func(verb, name string) error
}

// NewComputer adds a computer with an empty disk. It takes the name over if another computer has it.
//
// No computer has had its address before, even after [World.ReuseAddresses]. So it may run a copy of a node, or an earlier
// cluster with the same ids, which nothing could tell from the node that an outdated name was meant for.
func (w *World) NewComputer(name string) *Computer { return w.newComputer(name, w.unusedAddress) }

// NewComputerInPool is [World.NewComputer] for one that may get an address that another computer has given up.
func (w *World) NewComputerInPool(name string) *Computer { return w.newComputer(name, w.pooledAddress) }

func (w *World) newComputer(name string, takeAddress func() netip.Addr) *Computer {
	c := &Computer{
		w: w, disk: fs.NewDouble(), routes: map[*Computer]route{},
		cutUntil: map[*Computer]time.Time{}, listeners: map[uint16]*listener{}, locks: map[string]*Process{},
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	c.moveTo(name, takeAddress(), 0)
	return c
}

// Disk returns the disk, without faults or delays. A power failure replaces it.
func (c *Computer) Disk() fs.FS {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	return c.disk
}

// Inject starts a fault that lasts for d.
func (c *Computer) Inject(t Fault, d time.Duration) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	if t == StaleNames && !c.has(t) {
		c.staleNames = maps.Clone(c.w.names)
	}
	c.until[t] = later(c.until[t], time.Now().Add(d))
	if t == FullDisk {
		c.capacity = 0
	}
}

func (c *Computer) has(t Fault) bool { return pending(c.until[t]) }

// BeforeChange calls f before each change of the disk by a live process. f may use the world, and so end that process.
// The change fails with any error that f returns.
func (c *Computer) BeforeChange(f func(verb, name string) error) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.beforeChange = f
}

// Cut holds back the packets from c to another computer for d. The other direction still works.
func (c *Computer) Cut(to *Computer, d time.Duration) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	if to != c {
		c.cutUntil[to] = later(c.cutUntil[to], time.Now().Add(d))
	}
}

// ResetConnections aborts the computer's connections at both ends.
func (c *Computer) ResetConnections() {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	for _, p := range c.processes {
		for _, conn := range p.conns {
			conn.resetBy(time.Now())
			conn.peer.resetBy(time.Now())
		}
	}
}

// PowerOff ends the processes, loses a random part of the unflushed data, and keeps the address silent for d.
func (c *Computer) PowerOff(d time.Duration) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.powerOff(d)
}

// Reboot ends the processes, and keeps the unflushed data that keep selects.
func (c *Computer) Reboot(keep fs.Chooser) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.endProcesses()
	c.disk = c.disk.Crash(keep)
}

func (c *Computer) endProcesses() {
	c.outages++
	for _, p := range slices.Clone(c.processes) {
		for _, conn := range p.conns {
			conn.vanish()
		}
		p.kill()
	}
}

func (c *Computer) powerOff(d time.Duration) {
	c.until[off] = later(c.until[off], time.Now().Add(d))
	c.endProcesses()
	keep := fs.KeepRandom(c.w.random.Uint64())
	if c.w.random.IntN(2) == 0 {
		keep = fs.KeepNone
	}
	c.disk = c.disk.Crash(keep)
}

// Outages returns the number of power failures so far.
func (c *Computer) Outages() int {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	return c.outages
}

// IsOff reports whether the computer has no power.
func (c *Computer) IsOff() bool {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	return c.has(off)
}

// Blocks reports whether a fault keeps the computer's processes from finishing their work.
func (c *Computer) Blocks() bool { return c.BlockedWithin(0) }

// BlockedWithin reports whether [Computer.Blocks] has been true at any moment of the most recent time.
func (c *Computer) BlockedWithin(recent time.Duration) bool {
	return c.Had(recent, Paused, HungDisk, FullDisk, FewDescriptors)
}

// Had reports whether the computer has had one of some faults at any moment of the most recent time.
func (c *Computer) Had(recent time.Duration, faults ...Fault) bool {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	since := time.Now().Add(-recent)
	return slices.ContainsFunc(faults, func(f Fault) bool { return c.until[f].After(since) })
}

// IsSlow reports whether a fault has slowed the computer's disk or links down in the most recent time.
func (c *Computer) IsSlow(recent time.Duration) bool {
	return c.fixedFlush.Load() > 0 || c.Had(recent, SlowDisk, Delayed, Throttled)
}

// SlowFlushes makes each flush take the same time, for a while.
func (c *Computer) SlowFlushes(each, lasts time.Duration) {
	c.fixedFlush.Store(int64(each))
	time.AfterFunc(lasts, func() { c.fixedFlush.Store(0) })
}
