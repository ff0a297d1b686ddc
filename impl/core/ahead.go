package core

import "github.com/quorate/quorate/internal/shared/event"

// An observer may learn an epoch from a candidate that is then lost. It can never follow the leader of an earlier
// epoch, and starts no election (observer-ahead in docs/findings.md). So the leader moves to that epoch and stands again.

const (
	// skipPatience is the number of timeouts for which a leader refuses fetches from later epochs before it skips.
	// Every leader thus works for that long, whatever observers send.
	skipPatience = 5
	// maxSkip and maxSkipEpoch keep a damaged or foreign observer from using up the epochs.
	maxSkip      = 10_000
	maxSkipEpoch = MaxEpoch / 2
)

// refusals describes a series of fetches that a leader has refused for their later epoch.
type refusals struct {
	// due is when the leader skips. The series ends at expires, unless another such fetch arrives.
	due, expires Ticks
}

// refusedAhead makes a leader skip to the epoch of a refused fetch, if such fetches keep arriving.
func (r *Replica) refusedAhead(m *Message) {
	// Records that the leader should have show that it is deposed, or that the voters have lost them. Their holder
	// must not be made to truncate.
	hasMore := m.LastEpoch > r.epoch || m.LastEpoch == r.epoch && m.Offset > r.log.end
	skipped := m.Epoch - r.epoch
	if hasMore || skipped > maxSkip || m.Epoch > maxSkipEpoch {
		return
	}
	series, patience := &r.lead.ahead, skipPatience*max(r.cfg.FetchTimeout, r.cfg.ElectionTimeout)
	if r.now >= series.expires {
		series.due = r.now + patience
	}
	series.expires = r.now + patience + r.cfg.RequestTimeout // the sender also asks peers that may be silent
	if r.now < series.due {
		return
	}
	r.toUnattached(m.Epoch)
	if r.mayStand() {
		r.electionDeadline = r.now + 1 // not in this step, which must first fail the waiting requests
	}
	r.finish(actResign, event.Args{Count: int64(skipped)}, nil, nil)
}

// noteEarlierLeader remembers the leader that a peer in an earlier epoch names. That leader must get this replica's
// fetches to learn of its epoch, but may be neither a known voter nor a bootstrap server.
func (r *Replica) noteEarlierLeader(m *Message) {
	if m.Kind == Fetch && m.Leader >= 0 {
		r.earlierLeader = r.peer(m.Leader).id
	}
}
