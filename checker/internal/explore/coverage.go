package explore

// This file counts and times the actions of a search, for -coverage.

import (
	"math"
	"math/bits"
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

const (
	timedStates = 64 // one in this many states is timed
	timedDrains = 16
)

// actionMeter holds one worker's coverage counts. If coverage is off, it costs one nil check per state.
type actionMeter struct {
	current [4]uint64 // bit set of the actions taken in the current state
	ring    [ringSize]contract.ActionID
	enabled [math.MaxUint8 + 1]uint64
	fresh   [math.MaxUint8 + 1]uint64
	first   [math.MaxUint8 + 1]int // 1 + the first depth at which the action is enabled, or 0 for never
	depth   int

	states, drains uint64
	timing         bool
	drainTimed     bool
	last, drained  time.Time
	spent          [math.MaxUint8 + 1]time.Duration
	idle, table    time.Duration
}

// begin is called for each state before its steps.
func (t *actionMeter) begin(depth int) {
	t.depth = depth
	t.timing = t.states%timedStates == 0
	t.states++
	if t.timing {
		t.last = time.Now()
	}
}

// recordStep is called for each step. n is the step's index in the ring.
func (t *actionMeter) recordStep(n int, a contract.ActionID) {
	if t.states == 0 {
		return // an initial state is not a step
	}
	t.ring[n] = a
	t.current[a>>6] |= 1 << (a & 63)
	if t.timing {
		now := time.Now()
		t.spent[a] += now.Sub(t.last)
		t.last = now
	}
}

// end is called after the steps of a state.
func (t *actionMeter) end() {
	if t.timing {
		t.idle += time.Since(t.last)
		t.timing = false
	}
	for word, set := range t.current {
		for ; set != 0; set &= set - 1 {
			a := word<<6 | bits.TrailingZeros64(set)
			t.enabled[a]++
			if t.first[a] == 0 {
				t.first[a] = t.depth
			}
		}
	}
	t.current = [4]uint64{}
}

func (t *actionMeter) beginDrain() {
	t.drainTimed = t.drains%timedDrains == 0
	t.drains++
	if t.drainTimed || t.timing {
		t.drained = time.Now()
	}
}

// inserted counts the new states of each action. fresh is the mask of the ring entries that are new.
func (t *actionMeter) inserted(n int, fresh uint64) {
	if t.states == 0 {
		return
	}
	for i := range n {
		t.fresh[t.ring[i]] += fresh >> i & 1
	}
}

func (t *actionMeter) endDrain() {
	if !t.drainTimed && !t.timing {
		return
	}
	now := time.Now()
	if t.drainTimed {
		t.table += now.Sub(t.drained)
	}
	if t.timing { // do not charge the time spent in the table to the next step
		t.last = t.last.Add(now.Sub(t.drained))
	}
}

// coverage merges the workers' counts.
func (s *search) coverage(r *report.Result) *report.Coverage {
	c := &report.Coverage{}
	var spent [math.MaxUint8 + 1]float64
	var idle, table, steps float64
	for _, a := range r.Actions {
		c.Actions = append(c.Actions, report.ActionCoverage{Name: a.Name, Taken: a.Fired, Within: a.Within, FirstDepth: -1})
		steps += float64(a.Fired)
	}
	for _, w := range s.workers {
		t := w.tally
		sampled := (t.states + timedStates - 1) / timedStates
		drains := (t.drains + timedDrains - 1) / timedDrains
		c.Sampled += sampled
		scale := float64(t.states) / float64(max(sampled, 1))
		idle += t.idle.Seconds() * scale
		table += t.table.Seconds() * float64(t.drains) / float64(max(drains, 1))
		for i := range c.Actions {
			a := &c.Actions[i]
			a.Enabled += t.enabled[i]
			a.New += t.fresh[i]
			spent[i] += t.spent[i].Seconds() * scale
			if d := t.first[i] - 1; d >= 0 && (a.FirstDepth < 0 || d < a.FirstDepth) {
				a.FirstDepth = d
			}
		}
	}
	total := idle + table
	for i := range c.Actions {
		total += spent[i]
	}
	if total > 0 {
		for i := range c.Actions {
			a := &c.Actions[i]
			a.Share = spent[i] / total
			a.TableShare = table / total * float64(a.Taken) / max(steps, 1)
		}
		c.TableShare, c.IdleShare = table/total, idle/total
	}
	if g, ok := s.workers[0].spec.Original.(contract.GuardCounter); ok {
		c.Guards = g.GuardCounts()
	}
	return c
}
