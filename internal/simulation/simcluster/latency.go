package simcluster

import (
	"slices"
	"time"
)

// While no fault is active, commits must take no longer than a few flushes and round trips. The bound is on medians,
// since the hardware's delays are random, and a single commit may also pay for a new segment.

const (
	// latencySamples is the number of commits in each median.
	latencySamples = 48
	// burstWrites is the number of writes in [Cluster.Burst].
	burstWrites = 64
	// tickSlack allows for the timers of a node, which have whole milliseconds.
	tickSlack = 2 * time.Millisecond
)

// Bound is the time that a commit may take.
type Bound struct {
	Flushes, Trips int
	// Linger is the time for which the program is configured to delay it.
	Linger time.Duration
}

// latencies collects the latencies of commits.
type latencies struct {
	disturbedUntil time.Duration // the end of the last fault, step or restart
	actions        int           // in progress
	samples        []time.Duration
}

// Disturb notes that commits may be slow for d from now, and for another unit while the nodes recover.
func (c *Cluster) Disturb(d time.Duration) {
	c.latencies.disturbedUntil = max(c.latencies.disturbedUntil, c.Now()+d+c.Unit)
}

// BoundsLatency reports whether the run checks latencies. With a limited bandwidth or large values, they also depend on
// sizes.
func (c *Cluster) BoundsLatency() bool {
	return c.BoundLatency && c.hasFastLinks()
}

func (c *Cluster) hasFastLinks() bool { return c.Hardware.Bandwidth == 0 && !c.Large }

// Committed records that a commit has just ended, and fails the run if too many exceed the bound.
func (c *Cluster) Committed(took time.Duration, bound Bound) {
	l := &c.latencies
	isDown := func(n *Node) bool { return !n.Running() }
	disturbed := l.actions > 0 || c.Now()-took < l.disturbedUntil || slices.ContainsFunc(c.Nodes, isDown)
	if disturbed || !c.BoundsLatency() {
		return
	}
	l.samples = append(l.samples, took)
	if len(l.samples) < latencySamples {
		return
	}
	slices.Sort(l.samples)
	median, flush, trip := l.samples[latencySamples/2], c.Hardware.Flush, 2*c.Hardware.Latency
	l.samples = l.samples[:0]
	c.Counts["checked: latency of a commit"] += latencySamples
	if median > time.Duration(bound.Flushes)*flush+time.Duration(bound.Trips)*trip+bound.Linger+tickSlack {
		c.Failf("slow", "without a fault, the median commit takes %v: more than %d flushes of %v and %d round trips of %v",
			median, bound.Flushes, flush, bound.Trips, trip)
	}
}

// Burst makes overlapping writes after the faults have ended, about three in the time of a commit. The clients write too
// seldom to show whether commits share their flushes.
func (c *Cluster) Burst(bound Bound, write func()) {
	if !c.BoundsLatency() {
		return
	}
	c.Sleep(c.latencies.disturbedUntil - c.Now())
	commit := c.Hardware.Flush + 2*c.Hardware.Latency + bound.Linger // or one commit would decide the median
	var delay time.Duration
	c.All(burstWrites, func(int) {
		delay += c.Random.UpTo(2 * commit / 3)
		c.Sleep(delay)
		write()
	})
}
