package simcluster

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
