package core

import "github.com/quorate/quorate/internal/shared/event"

// Recording may begin and end while a replica runs. A trace that does not begin with Restart begins with an event that has
// the replica's whole state, from which the validator builds the specification's.

// Attachable reports whether recording can begin now. An event cannot describe a truncation that is not
// durable, or a complete snapshot that is not installed. Both states are brief.
func (r *Replica) Attachable() bool { return !r.log.truncating && !r.receiving.verifying }

// Attach begins recording between two steps, if [Replica.Attachable]. Every later action has an event.
// The returned event describes the starting state; the driver completes it.
func (r *Replica) Attach() *event.Event {
	r.assert(r.Attachable(), "recording started in a state that no event can describe")
	r.Trace(true)
	return &event.Event{State: r.observed(), Attach: r.attachment()}
}

// attachment returns the state that the specification has and [event.State] lacks.
func (r *Replica) attachment() *event.Attach {
	a := &event.Attach{Correlation: r.correlation, FetchingSize: r.receiving.size}
	for _, s := range r.log.snapshots {
		a.Snapshots = append(a.Snapshots, s.ID.event())
	}
	if s := r.history.at(r.log.start); s.Dynamic() {
		a.Voters = s.event()
	}
	switch r.role {
	case Prospective, Candidate:
		for i, v := range r.nominee.votes {
			if v == granted {
				a.Granted = append(a.Granted, int32(r.voters[i].ID))
			}
		}
	case Follower:
		a.Fetched = r.follow.fetched
	case Leader:
		a.Leading = r.leading()
	}
	return a
}

// leading returns a leader's part of the attachment.
func (r *Replica) leading() *event.Leading {
	l := &event.Leading{EpochStart: int64(r.lead.epochStart), LeaderChange: r.lead.changeWritten}
	for i, v := range r.lead.voters {
		if i != r.self && v.end != UnknownOffset {
			l.Ends = append(l.Ends, event.ReplicaEnd{ID: int32(r.voters[i].ID), Offset: int64(v.end)})
		}
	}
	if r.voterSet.Dynamic() {
		for _, p := range r.lead.progress { // an observer may become a voter with its current progress
			if voterIndex(r.voters, p.Key) < 0 {
				l.Ends = append(l.Ends, event.ReplicaEnd{ID: int32(p.Key.ID), Offset: int64(p.End)})
			}
		}
	}
	if r.reads.active() {
		l.Read, l.ReadOffset = r.reads.round, int64(r.reads.offset)
	}
	for round := r.reads.oldest(); round <= r.reads.round; round++ {
		for i, v := range r.lead.voters {
			if i == r.self || v.confirmed >= round {
				l.Confirmed = append(l.Confirmed, int32(r.voters[i].ID))
			}
		}
		if r.self < 0 { // the leader's entries show how many rounds are pending
			l.Confirmed = append(l.Confirmed, int32(r.cfg.ID))
		}
	}
	return l
}

// Trace enables or disables events. Call it between two steps.
func (r *Replica) Trace(on bool) { r.cfg.Trace, r.recording = on, noRecording }

// Detach returns the event that ends a recording between two steps.
func (r *Replica) Detach() *event.Event {
	return &event.Event{State: r.observed(), Detach: &event.Detach{Correlation: r.correlation}}
}
