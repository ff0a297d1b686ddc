package loop

import (
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
)

// After each step, the stepper copies the replica's state for other goroutines. They never wait for a step, and may see
// an old state, but never one whose effects have not been executed.

// State is the state that the loop publishes after each step.
type State struct {
	core.State
	VoterSet *core.VoterSet
	// Committed is the highest high watermark so far. A new leader has none until it commits a record.
	Committed core.Offset
}

// publishedState holds the state after the last step. It is copied under a lock, because a pointer to a new copy
// would cost several allocations for each commit.
type publishedState struct {
	mu    sync.Mutex
	state State
}

// Load returns a copy. It is inlined, so the copy normally stays on the caller's stack.
func (p *publishedState) Load() *State { return new(p.get()) }

func (p *publishedState) get() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

// Store copies s.
func (p *publishedState) Store(s *State) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state = *s
}

// State returns the state after the last step. It must not be changed.
func (l *Loop) State() *State { return l.state.Load() }

// LeadsUntil returns [core.Replica.LeadsUntil] after the last step.
func (l *Loop) LeadsUntil() core.Ticks { return core.Ticks(l.leadsUntil.Load()) }

// Inconsistent reports whether a peer has refused a request because of its cluster id.
func (l *Loop) Inconsistent() bool { return l.pool.Inconsistent() }

// Verifying reports whether a received snapshot is being verified.
func (l *Loop) Verifying() bool { return l.verifying.Load() > 0 }

// RecordContact records that the leader has answered.
func (l *Loop) RecordContact() { l.lastContact.Store(int64(time.Since(l.cfg.Start))) }

// LastContact returns the time of the leader's last response, measured from the node's start.
func (l *Loop) LastContact() time.Duration { return time.Duration(l.lastContact.Load()) }

// publish stores the replica's state, and reports whether the applier must wake up.
func (st *stepper) publish() bool {
	if set := st.replica.VoterSet(); set != st.voterSet {
		st.voterSet = set
		st.cfg.UseVoters(set)
	}
	st.leadsUntil.Store(int64(st.replica.LeadsUntil()))
	st.publishUnreached()
	was := st.state.Load()
	is := &State{State: st.replica.State(), VoterSet: st.voterSet}
	is.Committed = max(was.Committed, is.HighWatermark)
	if *was == *is {
		return false
	}
	st.state.Store(is)
	st.knownCommitted = max(st.knownCommitted, is.HighWatermark)
	st.logTruncation(was, is)
	st.noteChange(was, is)
	hasMoreToApply := is.HighWatermark > was.HighWatermark || is.LogStart > was.LogStart
	hasOtherLeadership := is.Role != was.Role || is.Epoch != was.Epoch || is.Leader != was.Leader
	return hasMoreToApply || hasOtherLeadership
}

// noteChange informs the cleaner and the stall monitor of a new state.
func (st *stepper) noteChange(was, is *State) {
	if is.Snapshot != was.Snapshot {
		if wasFetched := is.Snapshot == was.Fetching; wasFetched {
			st.stalls.installed = true
		}
		lifecycle.Signal(st.Snapshotted)
	}
	if is.Epoch != was.Epoch {
		st.spans.clear()
		st.stalls.lost = 0
		st.endStall(anyProgress)
	}
}
