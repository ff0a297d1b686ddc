package simcluster

// This file chooses where and when a run delays goroutines.

import (
	"math/rand/v2"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// ShiftSchedule applies [Config].Schedule to an exact build, where it shifts the choices of select and of timers that end together.
func (c *Cluster) ShiftSchedule() {
	for range c.Schedule {
		rand.Uint64()
	}
}

// drawDelays delays goroutines until the faults end, in three runs of four.
func (c *Cluster) drawDelays() {
	r := NewRandom(c.Seed ^ (c.Schedule+1)<<40) // the schedule must not shift the other choices
	if !c.Hostile || r.OneIn(4) {
		return
	}
	trip := 2 * c.Hardware.Latency
	c.World.Delay(simhost.Delays{
		Seed: r.Uint64(), Share: Pick(r, 4, 8, 16), Weight: delayWeight, Until: c.began.Add(c.Duration),
		Lengths: []time.Duration{time.Microsecond, 2 * c.Hardware.Flush, 2 * trip, c.hardwareUnit() / 100, c.hardwareUnit() / 20},
	})
	c.Disturb(c.Duration)
	c.DelaysGoroutines = true
}

// delayWeight selects the code in which goroutines are delayed. The code that applies records and writes snapshots is
// preferred, since that takes time on real computers.
func delayWeight(function string) int {
	name, ours := strings.CutPrefix(function, "github.com/quorate/quorate/impl/")
	switch {
	case !ours || strings.HasPrefix(name, "fs."):
		return 0
	case strings.HasPrefix(name, "node.(*applier)"):
		return 2
	}
	return 1
}
