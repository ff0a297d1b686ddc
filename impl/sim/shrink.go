package sim

// This file reduces a failing run. It leaves out one part after another, and keeps each change with which the run
// still fails.

import "math"

// Shrink searches for a smaller run that also fails: one with fewer steps, kinds of faults, replicas, clients and
// single faults. fails runs a configuration and reports whether it fails in the same way; it is called at most runs
// times. The result depends only on the results of fails. cfg itself must fail, and stats must come from its run.
//
// Each link, node, client and fault has its own random stream, so leaving out a fault changes little
// before it matters.
func Shrink(cfg Config, stats Stats, runs int, fails func(Config) (Stats, bool)) (Config, Stats) {
	s := shrinker{best: cfg, stats: stats, left: runs, fails: fails}
	if k, err := cfg.draw(); err == nil {
		s.knobs = k
	}
	for before := -1; s.left > 0 && before != s.taken; {
		before = s.taken
		s.steps()
		s.kinds()
		s.size()
		s.faults()
	}
	return s.best, s.stats
}

// shrinker holds the smallest failing configuration so far, with the statistics of its run.
type shrinker struct {
	best        Config
	stats       Stats
	knobs       knobs // parameters of the initial configuration
	left, taken int
	fails       func(Config) (Stats, bool)
}

// try runs a configuration, and adopts it if the run fails.
func (s *shrinker) try(c Config) bool {
	if s.left <= 0 {
		return false
	}
	s.left--
	stats, failed := s.fails(c)
	if failed {
		s.best, s.stats = c, stats
		s.taken++
	}
	return failed
}

// steps ends the faults earlier.
func (s *shrinker) steps() {
	if c := s.best; c.Heals > 0 {
		c.Heals = 0
		s.try(c)
	}
	low, high := int64(0), s.stats.Steps // binary search for the step at which faults stop; high is known to fail
	if s.best.Steps > 0 {
		high = min(high, s.best.Steps)
	}
	for high-low > max(1, high/16) {
		middle := low + (high-low)/2
		c := s.best
		c.Steps = middle
		if s.try(c) {
			high = middle
		} else {
			low = middle
		}
		if s.left <= 0 {
			return
		}
	}
}

// kinds disables kinds of faults: first half of the remaining kinds, then one at a time.
func (s *shrinker) kinds() {
	for size := int(numKnobs) / 2; size > 0; size /= 2 {
		for from := Knob(0); from < numKnobs; from += Knob(size) {
			c := s.best
			for k := from; k < min(from+Knob(size), numKnobs); k++ {
				c.Without = c.Without.With(k)
			}
			if c.Without != s.best.Without {
				s.try(c)
			}
		}
	}
	if c := s.best; c.Snapshots {
		c.Snapshots = false
		s.try(c)
	}
	if c := s.best; c.Members {
		c.Members = false
		s.try(c)
	}
	if c := s.best; c.Pauses {
		c.Pauses = false
		s.try(c)
	}
}

// size removes replicas and clients.
func (s *shrinker) size() {
	voters, observers, clients := s.knobs.voters, s.knobs.observers, s.knobs.clients
	if s.best.Voters > 0 {
		voters = s.best.Voters
	}
	if s.best.Observers != 0 {
		observers = max(s.best.Observers, 0)
	}
	if s.best.Clients > 0 {
		clients = s.best.Clients
	}
	if observers > 0 {
		c := s.best
		c.Observers = -1
		s.try(c)
	}
	for n := 1; n < voters; n++ {
		c := s.best
		c.Voters = n
		if s.try(c) {
			break
		}
	}
	for n := 1; n < clients; n *= 2 {
		c := s.best
		c.Clients = n
		if s.try(c) {
			break
		}
	}
}

// faults skips single faults: first all faults after some number, then ever smaller groups.
func (s *shrinker) faults() {
	last := s.stats.Faults
	for low := int64(0); low < last; {
		middle := low + (last-low)/2
		c := s.best
		c.Skip = c.Skip.With(middle+1, math.MaxInt64)
		if s.try(c) {
			last = middle
		} else {
			low = middle + 1
		}
		if s.left <= 0 {
			return
		}
	}
	for size := last / 2; size > 0; size /= 2 {
		for from := int64(1); from <= last; from += size {
			c := s.best
			c.Skip = c.Skip.With(from, min(from+size-1, last))
			if len(c.Skip) > 0 && c.Skip.String() != s.best.Skip.String() {
				s.try(c)
			}
			if s.left <= 0 {
				return
			}
		}
	}
}
