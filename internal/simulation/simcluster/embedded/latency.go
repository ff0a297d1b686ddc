package embedded

// This file times the commits at the leader.

import (
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// commitBound allows for a flush in progress and the commit's own, and for delays of 1.5 times their average.
var commitBound = simcluster.Bound{Flushes: 3, Trips: 2}

// commitTimer implements [node.Observer]. It times each record at the leader, from its append to its commit. A client's
// call would include the state machine, which the simulation slows down on purpose.
type commitTimer struct {
	c        *simcluster.Cluster
	end      core.Offset
	appended []time.Time // of the uncommitted records before end
	// hasTinySegments is set if a few dozen records fill a segment.
	hasTinySegments bool
}

// tinySegment is the smallest size of a segment that a run draws.
const tinySegment = 1 << 10

// samplesPerCommit limits the weight of one commit if segments are tiny. A large batch then always pays for a new segment, and
// its records alone would decide the median.
const samplesPerCommit = 4

func (t *commitTimer) Stepped(began, ended time.Time, s node.State) {
	if s.Role != core.Leader || s.HighWatermark == core.UnknownOffset {
		t.end, t.appended = s.LogEnd, nil
		return
	}
	for ; t.end < s.LogEnd; t.end++ {
		t.appended = append(t.appended, began)
	}
	for samples := 0; len(t.appended) > int(s.LogEnd-s.HighWatermark); samples++ {
		if !t.hasTinySegments || samples < samplesPerCommit {
			t.c.Locked(func() { t.c.Committed(ended.Sub(t.appended[0]), commitBound) })
		}
		t.appended = t.appended[1:]
	}
}

// openSession makes a write at the leader that leaves the machine unchanged. Its commitTimer sees the outcome.
func (e *Program) openSession() { e.Call(e.Leader(), simcluster.EmptyWrite, attemptUnits*e.c.Unit) }
