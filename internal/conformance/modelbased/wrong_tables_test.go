package modelbased_test

import (
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the faults of wrong_test.go.

// set stores a wrong value, and returns true.
func set[T any](field *T, value T) bool {
	*field = value
	return true
}

// oneOf reports whether a value is among some.
func oneOf[T comparable](value T, some ...T) bool { return slices.Contains(some, value) }

// wrongStarts are settings and disks with which no replica may start.
var wrongStarts = []fault[start]{
	{"a negative timeout", func(s *start, _ *kraft.Replica) bool { return set(&s.ElectionTimeout, -1) }},
	{"a timeout of one tick", func(s *start, _ *kraft.Replica) bool { return set(&s.FetchTimeout, 1) }},
	{"a fetch that waits until its timeout", func(s *start, _ *kraft.Replica) bool { return set(&s.MaxFetchWait, s.FetchTimeout) }},
	{"a negative limit", func(s *start, _ *kraft.Replica) bool { return set(&s.MaxFetchBytes, -1) }},
	{"a negative node id", func(s *start, _ *kraft.Replica) bool { return set(&s.ID, -2) }},
	{"a static voter with a negative id", func(s *start, _ *kraft.Replica) bool { return set(&s.Voters[0].ID, -1) }},
	{"a static voter twice", func(s *start, _ *kraft.Replica) bool { return set(&s.Voters, append(s.Voters, s.Voters[0])) }},

	{"a stored epoch after the last", func(s *start, _ *kraft.Replica) bool { return set(&s.Election.Epoch, core.MaxEpoch+1) }},
	{"a negative stored epoch", func(s *start, _ *kraft.Replica) bool { return set(&s.Election.Epoch, -1) }},
	{"records without a quorum state", func(s *start, _ *kraft.Replica) bool { return s.LogEnd > 0 && set(&s.HasElection, false) }},
	{"a vote of a node without an id", func(s *start, _ *kraft.Replica) bool {
		return s.Election.Voted != core.NoKey && set(&s.ID, core.NoReplica)
	}},

	{"a negative log end", func(s *start, _ *kraft.Replica) bool { return set(&s.LogEnd, -1) }},
	{"a log that starts after its end", func(s *start, _ *kraft.Replica) bool { return set(&s.LogStart, s.LogEnd+1) }},
	{"records without epochs", func(s *start, _ *kraft.Replica) bool { return len(s.Epochs) > 0 && set(&s.Epochs, nil) }},
	{"records after the last epoch", func(s *start, _ *kraft.Replica) bool {
		return len(s.Epochs) > 0 && set(&s.Epochs[len(s.Epochs)-1].Epoch, core.MaxEpoch+1)
	}},
	{"an epoch without records", func(s *start, r *kraft.Replica) bool {
		return set(&s.Epochs, append(s.Epochs, core.EpochStart{Epoch: s.Election.Epoch + 1, Start: s.LogEnd}))
	}},
	{"epochs out of order", func(s *start, _ *kraft.Replica) bool {
		return len(s.Epochs) > 1 && set(&s.Epochs[1].Epoch, s.Epochs[0].Epoch)
	}},

	{"a log start without its snapshot", func(s *start, _ *kraft.Replica) bool { return s.LogStart > 0 && set(&s.Snapshots, nil) }},
	{"an empty snapshot", func(s *start, _ *kraft.Replica) bool { return len(s.Snapshots) > 0 && set(&s.Snapshots[0].Size, 0) }},
	{"a snapshot twice", func(s *start, _ *kraft.Replica) bool {
		return len(s.Snapshots) > 0 && set(&s.Snapshots, append(s.Snapshots, s.Snapshots[0]))
	}},
	{"a snapshot of a later epoch than the log", func(s *start, _ *kraft.Replica) bool {
		return len(s.Snapshots) > 0 && len(s.Epochs) > 0 && set(&s.Snapshots[0].ID.Epoch, s.Election.Epoch+1)
	}},

	{"a voter set after the log end", func(s *start, _ *kraft.Replica) bool {
		return len(s.VoterSets) > 0 && set(&s.VoterSets[len(s.VoterSets)-1].Offset, s.LogEnd)
	}},
	{"voter sets out of order", func(s *start, _ *kraft.Replica) bool {
		return len(s.VoterSets) > 1 && set(&s.VoterSets[1].Offset, s.VoterSets[0].Offset)
	}},
	{"a stored change of two voters", func(s *start, _ *kraft.Replica) bool {
		return len(s.VoterSets) > 2 && set(&s.VoterSets[2].Voters, withTwoMore(s.VoterSets[1].Voters))
	}},
	{"an empty voter set", func(s *start, _ *kraft.Replica) bool { return len(s.VoterSets) > 0 && set(&s.VoterSets[0].Voters, nil) }},
	{"a stored voter with a negative id", func(s *start, _ *kraft.Replica) bool {
		return len(s.VoterSets) > 0 && set(&s.VoterSets[0].Voters[0].Key.ID, -1)
	}},
	{"a stored voter twice", func(s *start, _ *kraft.Replica) bool {
		return len(s.VoterSets) > 0 && set(&s.VoterSets[0].Voters, slices.Repeat(s.VoterSets[0].Voters, 2))
	}},
}

// withTwoMore returns a voter set that must not follow the given one.
func withTwoMore(voters []core.Voter) []core.Voter {
	return append(slices.Clone(voters), voter(kraft.ID(stranger), false), voter(kraft.ID(stranger+1), false))
}

func changesVoter(in *core.Input) bool {
	return oneOf(in.Kind, core.InputAddVoter, core.InputRemoveVoter, core.InputUpdateVoter)
}

// wrongCalls are those of clients, operators and the driver.
var wrongCalls = []fault[core.Input]{
	{"a client's call to a replica that does not lead", func(in *core.Input, r *kraft.Replica) bool {
		return in.Client != 0 && r.Role != kraft.Leader
	}},
	{"an append of nothing", func(in *core.Input, _ *kraft.Replica) bool {
		return in.Kind == core.InputAppend && set(&in.Records, nil)
	}},
	{"an append of too many records", func(in *core.Input, _ *kraft.Replica) bool {
		return in.Kind == core.InputAppend && set(&in.Records, make([][]byte, batchLimit+1))
	}},
	{"an append of too many bytes", func(in *core.Input, _ *kraft.Replica) bool {
		return in.Kind == core.InputAppend && set(&in.Records, [][]byte{make([]byte, batchLimit+1)})
	}},

	{"a change of a voter with a negative id", func(in *core.Input, _ *kraft.Replica) bool {
		return changesVoter(in) && set(&in.Voter.Key.ID, -1)
	}},
	{"a change of a voter without a directory", func(in *core.Input, _ *kraft.Replica) bool {
		return changesVoter(in) && set(&in.Voter.Key.Directory, core.DirectoryID{})
	}},
	{"a change of a voter's other directory", func(in *core.Input, r *kraft.Replica) bool {
		isVoter := r.Voters.Has(r.ID)
		return changesVoter(in) && isVoter && set(&in.Voter.Key, core.ReplicaKey{ID: id(r.ID), Directory: core.DirectoryID{3}})
	}},
	{"a voter without an endpoint", func(in *core.Input, _ *kraft.Replica) bool {
		return oneOf(in.Kind, core.InputAddVoter, core.InputUpdateVoter) && set(&in.Voter.Info, "")
	}},
	{"a voter whose endpoint the driver has refused", func(in *core.Input, _ *kraft.Replica) bool {
		in.Reason = "no such listener"
		return changesVoter(in) && set(&in.Voter.Info, "")
	}},
	{"an update from another epoch", func(in *core.Input, _ *kraft.Replica) bool {
		return in.Kind == core.InputUpdateVoter && set(&in.Epoch, in.Epoch+1)
	}},
	{"an update to an unsupported version", func(in *core.Input, _ *kraft.Replica) bool {
		return in.Kind == core.InputUpdateVoter && set(&in.Error, core.InvalidRequest)
	}},
	{"an upgrade without endpoints", func(in *core.Input, r *kraft.Replica) bool {
		isStatic := r.Voters == 0
		return in.Kind == core.InputUpgradeKRaftVersion && isStatic && set(&in.VoterSet, nil)
	}},
	{"a transfer to a stranger", func(in *core.Input, _ *kraft.Replica) bool {
		return in.Kind == core.InputTransferLeadership && set(&in.Peer, stranger)
	}},

	// The calls of the driver carry no number, so each belongs to an operation that has ended.
	{"the result of an earlier operation", func(in *core.Input, _ *kraft.Replica) bool { return in.Client == 0 }},
}

func isOfVoter(m *core.Message) bool {
	return oneOf(m.Kind, core.Vote, core.BeginQuorumEpoch, core.EndQuorumEpoch)
}

func claimsLog(m *core.Message) bool { return oneOf(m.Kind, core.Vote, core.Fetch) }

// wrongRequests are those that no correct peer sends.
var wrongRequests = []fault[core.Message]{
	{"a request after the last epoch", func(m *core.Message, _ *kraft.Replica) bool { return set(&m.Epoch, core.MaxEpoch+1) }},
	{"a request in the receiver's name", func(m *core.Message, r *kraft.Replica) bool {
		if isOfVoter(m) {
			m.Epoch++ // which the receiver must not adopt
		}
		return set(&m.From.ID, id(r.ID))
	}},
	{"a candidate or leader without an id", func(m *core.Message, _ *kraft.Replica) bool {
		m.Epoch++
		return isOfVoter(m) && set(&m.From.ID, core.NoReplica)
	}},
	{"a request of a second leader", func(m *core.Message, r *kraft.Replica) bool {
		isOfLeader := oneOf(m.Kind, core.BeginQuorumEpoch, core.EndQuorumEpoch)
		return isOfLeader && r.Election.Leader != kraft.Nobody && set(&m.From.ID, stranger)
	}},
	{"a candidate of an epoch that has a leader", func(m *core.Message, r *kraft.Replica) bool {
		return m.Kind == core.Vote && r.Election.Leader != kraft.Nobody && set(&m.From.ID, stranger)
	}},
	{"a fetch with records of a later epoch", func(m *core.Message, _ *kraft.Replica) bool {
		m.Epoch++
		return m.Kind == core.Fetch && set(&m.LastEpoch, m.Epoch)
	}},
	{"a vote request for another replica", func(m *core.Message, _ *kraft.Replica) bool {
		return m.Kind == core.Vote && set(&m.To.ID, stranger)
	}},
	{"a pre-vote for software without it", func(m *core.Message, r *kraft.Replica) bool {
		return m.Kind == core.Vote && r.Version&kraft.PreVote == 0 && set(&m.PreVote, true)
	}},
	{"a log with a negative end", func(m *core.Message, _ *kraft.Replica) bool { return claimsLog(m) && set(&m.Offset, -1) }},
	{"a log with a negative epoch", func(m *core.Message, _ *kraft.Replica) bool { return claimsLog(m) && set(&m.LastEpoch, -1) }},
	{"a log of a later epoch than its owner", func(m *core.Message, _ *kraft.Replica) bool {
		return claimsLog(m) && set(&m.LastEpoch, m.Epoch+1)
	}},
	{"a log that ends inside a batch", func(m *core.Message, r *kraft.Replica) bool {
		return m.Kind == core.Fetch && r.Log.End() > r.Snapshots.Latest().End && set(&m.InBatch, 1)
	}},
	{"a negative wait", func(m *core.Message, _ *kraft.Replica) bool { return m.Kind == core.Fetch && set(&m.MaxWait, -1) }},
	{"a position before a snapshot", func(m *core.Message, _ *kraft.Replica) bool {
		return m.Kind == core.FetchSnapshot && set(&m.Position, -1)
	}},
	{"a position after a snapshot", func(m *core.Message, _ *kraft.Replica) bool {
		return m.Kind == core.FetchSnapshot && set(&m.Position, 1<<40)
	}},
}

// onlyInCode notes that the specification cannot express a response's fault, and returns true.
func (a *answer) onlyInCode() bool { return set(&a.spec, nil) }

// continuesLog reports whether a response is from the replica's leader, to a fetch from the end of its log.
func (a *answer) continuesLog(r *kraft.Replica) bool {
	return a.Kind == core.Fetch && r.Role == kraft.Follower && a.request.acceptor == r.Election.Leader && !r.AsksEnd()
}

// wrongResponses are those that a core must drop.
var wrongResponses = []fault[answer]{
	{"a response to another request", func(a *answer, _ *kraft.Replica) bool {
		return a.onlyInCode() && set(&a.correlation, a.correlation+1)
	}},
	{"a response of another kind", func(a *answer, _ *kraft.Replica) bool {
		return a.onlyInCode() && set(&a.Kind, a.Kind%core.FetchSnapshot+1)
	}},
	{"a response after the last epoch", func(a *answer, _ *kraft.Replica) bool { return a.onlyInCode() && set(&a.Epoch, core.MaxEpoch+1) }},
	{"an unexpected error", func(a *answer, _ *kraft.Replica) bool { return a.onlyInCode() && set(&a.Error, core.InvalidRequest) }},
	{"a leader with a negative id", func(a *answer, _ *kraft.Replica) bool { return a.onlyInCode() && set(&a.Leader, -2) }},
	{"the receiver as the next leader", func(a *answer, r *kraft.Replica) bool {
		a.Epoch++
		return a.onlyInCode() && set(&a.Leader, id(r.ID))
	}},
	{"a second leader", func(a *answer, r *kraft.Replica) bool {
		return r.Election.Leader != kraft.Nobody && a.onlyInCode() && set(&a.Leader, stranger)
	}},
	{"a fetch that is served without a leader", func(a *answer, r *kraft.Replica) bool {
		return a.Kind == core.Fetch && r.Election.Leader == kraft.Nobody
	}},
	{"no log end for a floor", func(a *answer, r *kraft.Replica) bool {
		return r.AsksEnd() && a.Kind == core.Fetch && a.request.acceptor == r.Election.Leader // another peer only names the leader
	}},
	{"pipelined records that the log has", func(a *answer, r *kraft.Replica) bool {
		if !a.continuesLog(r) || r.Log.End() == 0 {
			return false
		}
		last := r.PositionAt(r.Log.End() - 1)
		a.spec.Offset, a.spec.LastEpoch, a.spec.Records = last.End, last.Epoch, r.Log.Slice(last.End, r.Log.End())
		a.Window, a.Offset, a.LastEpoch = 2, core.Offset(last.End), core.Epoch(last.Epoch)
		a.Batches, a.Records = batches(&wire{message: a.Message, records: a.spec.Records})
		return true
	}},
	{"a divergence in committed records", func(a *answer, r *kraft.Replica) bool {
		return a.continuesLog(r) && r.HighWatermark > r.LogStart && a.onlyInCode() &&
			set(&a.Diverging, core.EpochEnd{End: core.Offset(r.HighWatermark - 1)})
	}},
	{"a snapshot that the log has", func(a *answer, r *kraft.Replica) bool {
		a.spec.Snapshot = kraft.Snapshot{End: r.Log.End(), Epoch: r.Log.LastEpoch()}
		return a.continuesLog(r) && r.Log.End() > 0 && set(&a.SnapshotID, snapshotID(a.spec.Snapshot))
	}},
	{"a snapshot of an epoch that has not begun", func(a *answer, r *kraft.Replica) bool {
		a.spec.Snapshot = kraft.Snapshot{End: r.Log.End() + 1, Epoch: r.Election.Epoch + 1}
		return a.continuesLog(r) && set(&a.SnapshotID, snapshotID(a.spec.Snapshot))
	}},
}

// nextBatch gives a Fetch response a valid batch of one record, and returns that. Its form in the specification stays empty. For
// another response, the batch belongs to none.
func (a *answer) nextBatch() *core.BatchInfo {
	end := a.request.message.Offset
	a.Batches, a.Records = []core.BatchInfo{{Base: end, End: end + 1, Epoch: a.Epoch, Count: 1, Size: 1}}, []byte{1}
	return &a.Batches[0]
}

// wrongContents are in otherwise valid responses of the leader. A wrong batch counts as none, and a wrong chunk ends the transfer.
var wrongContents = []fault[answer]{
	{"a batch after a gap", func(a *answer, _ *kraft.Replica) bool {
		b := a.nextBatch()
		b.Base, b.End = b.Base+1, b.End+1
		return a.Kind == core.Fetch
	}},
	{"a batch with a wrong count", func(a *answer, _ *kraft.Replica) bool { return a.Kind == core.Fetch && set(&a.nextBatch().Count, 2) }},
	{"a batch that is cut off", func(a *answer, _ *kraft.Replica) bool { return a.Kind == core.Fetch && set(&a.nextBatch().Size, 2) }},
	{"a batch of an epoch that has not begun", func(a *answer, _ *kraft.Replica) bool {
		return a.Kind == core.Fetch && set(&a.nextBatch().Epoch, a.Epoch+1)
	}},
	{"a batch of an earlier epoch than the log", func(a *answer, r *kraft.Replica) bool {
		return a.Kind == core.Fetch && set(&a.nextBatch().Epoch, core.Epoch(r.Log.LastEpoch()-1))
	}},
	{"a batch with more controls than records", func(a *answer, _ *kraft.Replica) bool {
		return a.Kind == core.Fetch && set(&a.nextBatch().Controls, make([]core.ControlRecord, 2))
	}},
	{"a change of two voters", func(a *answer, r *kraft.Replica) bool {
		change := core.ControlRecord{Kind: core.KRaftVotersRecord, Voters: withTwoMore(votersOf(r.Voters, 0))}
		return a.Kind == core.Fetch && r.Voters != 0 && set(&a.nextBatch().Controls, []core.ControlRecord{change})
	}},
	{"a divergence after the log end", func(a *answer, r *kraft.Replica) bool {
		a.spec.Diverging, a.spec.DivergingEpoch, a.spec.DivergingEnd = true, r.Log.LastEpoch(), r.Log.End()+1
		diverging := core.EpochEnd{Epoch: core.Epoch(a.spec.DivergingEpoch), End: core.Offset(a.spec.DivergingEnd)}
		return a.Kind == core.Fetch && set(&a.Diverging, diverging)
	}},
	{"a chunk at another position", func(a *answer, _ *kraft.Replica) bool {
		a.spec.Position++
		return a.Kind == core.FetchSnapshot && set(&a.Position, a.Position+partBytes)
	}},
}
