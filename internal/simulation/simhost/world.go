// Package simhost simulates computers for programs that use package host: processes, disks, TCP and names.
//
// [Run] starts the virtual clock of testing/synctest. Inside it, a [World] has [Computer]s, on which each [Process]
// gets a host.Host. No file or socket is opened. The package knows nothing of the programs, and injects a fault only
// when it is told to. All methods are safe for concurrent use.
package simhost

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/impl/fs"
)

// Run calls f on a virtual clock, which advances whenever f and all goroutines that it has started are blocked. It
// returns an error if such goroutines remain after f has returned.
func Run(f func()) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
	}()
	// Commands have no test to pass. synctest uses it only to report the failures of the inner test, which has none.
	synctest.Test(new(testing.T), func(*testing.T) { f() })
	return nil
}

// Hardware describes the disks and links of a world while they have no fault.
type Hardware struct {
	// Latency is the average delay of a packet, and Flush the average duration of a flush.
	Latency, Flush time.Duration
	// Bandwidth is in bytes per second, for each connection and direction. 0 means no limit.
	Bandwidth int
	// DiskRate is the number of bytes that a disk writes in a second. 0 means that a write takes no time.
	DiskRate int
	// Window is the number of unread bytes at which a write blocks.
	Window int
}

// SharedDir is the directory at which every computer sees [World].Shared.
const SharedDir = "/shared"

// World is a network of computers.
type World struct {
	// Shared is a disk without faults or delays, for recordings.
	Shared    *fs.Double
	hardware  Hardware
	scheduler *scheduler // nil without delays

	mu        sync.Mutex // guards all state of the world, its computers, processes and sockets
	random    *rand.Rand
	names     map[string]netip.Addr
	computers map[netip.Addr]*Computer
	diskCalls diskCalls

	// See addresses.go.
	lastIP          netip.Addr
	reusesAddresses bool
	freeAddresses   []netip.Addr
	moves           int
	publishedMoves  map[string]int // by name, the latest move whose address it has
}

// NewWorld returns an empty world. The seed determines its delays, and what a power failure loses.
func NewWorld(seed uint64, hardware Hardware) *World {
	w := &World{
		Shared: fs.NewDouble(), hardware: hardware, random: rand.New(rand.NewPCG(seed, 0)),
		names: map[string]netip.Addr{}, computers: map[netip.Addr]*Computer{}, publishedMoves: map[string]int{},
		lastIP: netip.MustParseAddr("192.0.2.0"), // reserved for documentation
	}
	w.Shared.Mkdir(SharedDir) // an empty disk without faults cannot fail
	return w
}

// about returns a random duration with the average d.
func (w *World) about(d time.Duration) time.Duration {
	return d/2 + time.Duration(w.random.Int64N(int64(d)+1))
}

// never is later than the end of every run.
var never = time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)

func pending(t time.Time) bool { return time.Now().Before(t) }

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
