package stream

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// This file writes the specification's state of a replica in the terms of a recording.

// observed lists the fields of a state that checks other than that of the step rely on.
const observed = event.HasRole | event.HasEpoch | event.HasLeader | event.HasVoted | event.HasHighWatermark |
	event.HasLogStart | event.HasLogEnd | event.HasLastEpoch | event.HasFlushed

// complete adds the fields that trace degrade has removed from a state, once the step is known.
func (s *Engine) complete(state *event.State, r *kraft.Replica) {
	if state.Has&observed == observed {
		return
	}
	state.Has |= observed
	state.Role, state.Epoch = r.Role.String(), int32(r.Election.Epoch)
	state.Leader, state.Voted = s.Members.Node(r.Election.Leader), s.Members.Node(r.Election.Voted)
	state.HighWatermark, state.LogStart, state.LogEnd = int64(r.HighWatermark), int64(r.LogStart), int64(r.Log.End())
	state.LastEpoch, state.Flushed = int32(r.Log.LastEpoch()), int64(r.FlushedEnd())
}

// Checkpoint returns the entries with which a recording could begin in place of the event that a node has just taken.
// They are nil in the middle of a step, a read or the transfer of a snapshot.
func (s *Engine) Checkpoint(id int32) (*event.Replica, *event.Event) {
	n := s.Members.Index(id)
	d, r, taken := &s.nodes[n], &s.w.Replicas[n], &s.Queue.Nodes[n].Event
	busy := r.Reading || r.Fetching.Snapshot.End > 0 || r.TruncationPending() || r.Election != r.Stored
	if busy || s.w.OmittedSend[n] || !d.running || d.source.Item.Trace {
		return nil, nil
	}
	config := d.config
	config.Cluster, config.Observers = d.source.Item.ClusterID, nil
	config.Patched, config.LoseRecords = false, nil
	config.Discovers = config.Discovers && config.Cluster == ""
	byID := func(a, b event.Node) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Dir, b.Dir)) }
	for _, key := range slices.SortedFunc(maps.Keys(d.observers), byID) {
		config.Observers = append(config.Observers, event.Observer{ID: key.ID, Dir: key.Dir, End: int64(d.observers[key])})
	}
	e := &event.Event{
		Node: taken.Node, Inc: taken.Inc, Seq: taken.Seq, Step: taken.Step, State: taken.State, Attach: s.attach(n),
	}
	e.State.Voters = d.voters()
	if e.State.Voters != nil {
		e.State.Has |= event.HasVoters
	}
	if latest := r.Snapshots.Latest(); latest.End > 0 {
		e.State.Has, e.State.Snapshot = e.State.Has|event.HasSnapshot, step.NameOf(latest)
	}
	return &config, e
}

// attach is the inverse of stated.
func (s *Engine) attach(n int) *event.Attach {
	d, r := &s.nodes[n], &s.w.Replicas[n]
	log := r.Log.Slice(r.LogStart, r.Log.End())
	a := &event.Attach{Correlation: d.last, Log: s.Members.RecordedAs(log.Runs())}
	a.Voters = d.votersBelow(int64(r.LogStart))
	end := int64(r.LogStart)
	for i := range a.Log {
		end += a.Log[i].Count
		if a.Log[i].Voters != nil {
			a.Log[i].Voters = d.votersBelow(end) // with their directories
		}
	}
	for _, held := range r.Snapshots.All() {
		a.Snapshots = append(a.Snapshots, step.NameOf(held))
	}
	for _, v := range s.Members.RecordedVoters(r.Granted) {
		a.Granted = append(a.Granted, v.ID)
	}
	a.Fetched = r.HasFetched && r.Role == kraft.Follower
	if r.Role == kraft.Leader {
		a.Leading = &event.Leading{EpochStart: int64(r.EpochStart), LeaderChange: r.LeaderChangeWritten}
		for i, id := range s.Members.IDs {
			if i != n && r.End[i] != kraft.Unknown {
				a.Leading.Ends = append(a.Leading.Ends, event.ReplicaEnd{ID: id, Offset: int64(r.End[i])})
			}
		}
	}
	return a
}

// votersBelow returns the last voter set before an offset, or nil.
func (d *directories) votersBelow(offset int64) []event.Node {
	for _, set := range slices.Backward(d.sets) {
		if set.offset < offset {
			return set.voters
		}
	}
	return nil
}
