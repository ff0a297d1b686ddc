package simcluster

// This file draws the large values of a run, near the thresholds at which the programs change their behaviour.

import (
	"slices"
	"time"
)

const (
	// Every largeEvery-th seed has large values. That is coprime to the number of programs, so each gets some.
	largeEvery = 5
	// largeBudget bounds their sum in one run, since copying them takes most of its time.
	largeBudget = 5 << 20
)

// drawSizes decides whether the run has large values, and gives it links that can carry them within a timeout.
func (c *Cluster) drawSizes() {
	if !c.Hostile {
		return
	}
	c.Hardware.DiskRate = Pick(c.Random, 20<<20, 500<<20)
	c.Large = c.Seed%largeEvery == 0
	if c.Large {
		c.Hardware.Bandwidth, c.Hardware.Window = 0, Pick(c.Random, 256<<10, 1<<20)
	}
}

// LargeSize returns the size of the next large value, or 0 if the run has had enough of them so far. Sizes lie around powers
// of two, as the programs' thresholds do, and reach the limit.
func (c *Cluster) LargeSize(r Random, limit int) int {
	due := float64(largeBudget) * min(1, 0.2+float64(c.Now())/float64(c.Duration))
	if !c.Large || c.Calm() || float64(c.largeBytes) >= due {
		return 0
	}
	size := Pick(r, 8, 16, 16, 32, 64, 64, 128, 256, 256, 512, 512, 1024) << 10
	size += Pick(r, r.IntN(256)-128, r.IntN(size/2))
	if r.OneIn(40) {
		size = limit
	}
	size = min(size, limit)
	c.largeBytes += size
	return size
}

// smallLimit is the largest limit that a run without large values fills with one input.
const smallLimit = 16 << 10

// These count the inputs of [Cluster.SizeBesideLimit].
const InputsBelowLimit, InputsAboveLimit = "checked: input just below a limit", "checked: input just above a limit"

// limits are the numbers of bytes that a run has drawn as limits of its nodes.
type limits struct {
	drawn  []int
	inputs int
}

// DrawLimit picks a limit in bytes for the nodes. The run's clients then write inputs on both sides of it. 0 stands for the
// program's default.
func (c *Cluster) DrawLimit(r Random, of ...int) int {
	limit := Pick(r, of...)
	if limit > 0 && (c.Large || limit <= smallLimit) && !slices.Contains(c.limits.drawn, limit) {
		c.limits.drawn = append(c.limits.drawn, limit)
	}
	return limit
}

// SizeBesideLimit returns the size of the next input, or 0 if none is due. The inputs are spread over the first half of the
// run, and take both sides of each drawn limit in turn. Headers add up to about 200 bytes, so some of those below just exceed it.
func (c *Cluster) SizeBesideLimit(r Random) int {
	const headers = 200
	l := &c.limits
	count := 2 * len(l.drawn)
	if !c.Large {
		count *= 3
	}
	if l.inputs == count || c.Calm() || c.Now() < c.Duration/2*time.Duration(l.inputs+1)/time.Duration(count) {
		return 0
	}
	size := l.drawn[l.inputs/2%len(l.drawn)]
	if l.inputs%2 == 0 {
		size = max(1, size-1-r.IntN(2*headers))
		c.Counts[InputsBelowLimit]++
	} else {
		size += 1 + r.IntN(headers)
		c.Counts[InputsAboveLimit]++
	}
	l.inputs++
	c.largeBytes += size
	return size
}
