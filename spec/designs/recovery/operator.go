package recovery

import "github.com/quorate/quorate/checker/contract"

// Rules enables mistakes that a recovery tool or procedure can make. The zero value enables none.
type Rules struct {
	// Longest chooses the copy with the highest end offset.
	Longest bool
	// IgnoreCommitted chooses a copy only by the log comparison that votes use.
	IgnoreCommitted bool
	// TrustNewerEpoch treats records that a newer epoch replaced as uncommitted.
	TrustNewerEpoch bool
	// ReuseEpoch continues after the chosen log's last epoch, and ignores the other copies.
	ReuseEpoch bool
	// SnapshotAtEnd writes no record, and gives each voter a snapshot of its own whole log.
	SnapshotAtEnd bool
	// EachVoterDecides recovers each voter from its own log.
	EachVoterDecides bool
	// EmptyVoters gives the recovered log to A only, and starts the other new voters empty.
	EmptyVoters bool
	// NoBlock lets a node start while its log is being replaced.
	NoBlock bool
	// KeepBrokerCopy never tells the operator to replace the broker's copy.
	KeepBrokerCopy bool
	// NoAsk does not ask whether old voters are running.
	NoAsk bool
	// AskOnlyForLeader goes ahead unless a running old voter is the leader.
	AskOnlyForLeader bool
	// IgnorePartitions finds losses only in the copies of the log.
	IgnorePartitions bool
	// WipeDirectory empties the directory of a combined node that is no longer a voter.
	WipeDirectory bool
	// CombinedAsBroker lets such a node keep a log that the result contains, as a broker may.
	CombinedAsBroker bool
	// StartEmptyBrokers starts a broker that lost its disk before the survivors lead.
	StartEmptyBrokers bool
	// TrustStaleReplica promises all messages even if the leader was not in sync.
	TrustStaleReplica bool
	// TrustUncleanStop promises all messages even if the leader stopped uncleanly.
	TrustUncleanStop bool
	// NoFloorByHand stores no floor in a repair by hand.
	NoFloorByHand bool
	// RepairForeign repairs a directory of Kafka as far as the copies allow, although it cannot have a floor.
	RepairForeign bool
	// UndoForgetsEnd brings back a damaged log without what was known of its end.
	UndoForgetsEnd bool
	// DiscardCutOff makes the records that a start cuts off unreadable.
	DiscardCutOff bool
	// IgnoreKnownEnd and IgnoreUnknownEnd announce no loss for a damaged copy that knows its end, or that does not.
	IgnoreKnownEnd, IgnoreUnknownEnd bool
}

// refuses reports whether the tool refuses to go ahead, after it has asked the old voters that are running.
func (m *machine) refuses(s *State, running Set) bool {
	return !m.rules.NoAsk && (running&s.Leading != 0 || running.majorityOf(allVoters) && !m.rules.AskOnlyForLeader)
}

// plan stops all nodes but those in running, compares the given copies and decides on the recovered log. forget is
// set if the copies do not record their high watermark, as is the case for Kafka between snapshots.
func (m *machine) plan(s *State, copies, voters, running Set, forget bool) (violated, reached contract.Props) {
	before := *s
	given := make([]Node, 0, numNodes)
	for i := range numNodes {
		if forget {
			s.Nodes[i].Committed = 0
		}
		if copies.has(i) {
			given = append(given, s.Nodes[i])
		}
	}
	decision, known := m.rules.Decide(given, int(m.model.Margin)), knownCommitted(given)
	chosen, announced := decision.Chosen, decision.Announced
	partitions, lost := m.partitions(&before, chosen)
	reached |= OnlyPartitionsShowLoss.If(lost != 0 && !announced) | RunningVoterTolerated.If(running != 0)
	announced = announced || lost != 0 && !m.rules.IgnorePartitions
	violated |= PartitionLossAnnounced.If(lost != 0 && !announced)
	for i := range copies.members {
		log := s.Nodes[i].Log
		dropped := log.common(s.Committed) > log.common(chosen)
		violated |= LossAnnounced.If(dropped && !announced)
		reached |= AnnouncedLoss.If(dropped && announced)
		reached |= OlderEpochChosen.If(log.newer(chosen))
	}
	whole := chosen.contains(s.Committed)
	violated |= MajorityLosesNothing.If(copies.majorityOf(allVoters) && !whole) | KnownCommitsKept.If(!chosen.contains(known))
	reached |= UnseenLoss.If(!whole && !announced) | SavedByBroker.If(whole && copies == 1<<broker && s.Committed.End > 0)

	epoch, kind := uint8(decision.Epoch), recoveredAll
	if voters == onlyA {
		kind = recoveredAlone
	}
	*s = State{
		Nodes: s.Nodes, Result: chosen, Committed: chosen, Leading: s.Leading & running, Partitions: partitions,
		Replace: m.model.Broker && !m.rules.KeepBrokerCopy && (!copies.has(broker) || !chosen.contains(s.Nodes[broker].Log)),
	}
	s.Result.append(record(epoch, 0, kind))
	for i := range numNodes {
		if running.has(i) {
			s.Nodes[i].Phase = Returned
		} else {
			m.stop(s, i, copies, voters)
		}
	}
	return violated, reached
}

// Decision is the part of a plan that follows from the copies alone.
type Decision struct {
	Chosen Log
	// Epoch is the epoch that the recovery opens.
	Epoch int
	// Announced is set if the plan announces that records may be lost.
	Announced bool
}

// Decide chooses the most up-to-date copy among those that hold every record known to be committed.
func (rules *Rules) Decide(copies []Node, margin int) (d Decision) {
	known := knownCommitted(copies)
	for _, n := range copies {
		better := n.Log.newer(d.Chosen) && (n.Log.contains(known) || rules.IgnoreCommitted)
		if rules.Longest {
			better = n.Log.End > d.Chosen.End
		}
		if better {
			d.Chosen = n.Log
		}
		d.Epoch = max(d.Epoch, int(n.Epoch)+margin)
	}
	if rules.ReuseEpoch {
		d.Epoch = int(d.Chosen.lastEpoch()) + 1
	}
	for _, n := range copies {
		// A tail is uncommitted only if another record is known to be committed in its place.
		refuted := n.Log.common(d.Chosen) < known.common(d.Chosen) || rules.TrustNewerEpoch && d.Chosen.newer(n.Log)
		d.Announced = d.Announced || !d.Chosen.contains(n.Log) && !refuted
	}
	return d
}

// knownCommitted returns the longest prefix that a copy knows to be committed.
func knownCommitted(copies []Node) (known Log) {
	for _, n := range copies {
		if n.Committed > known.End {
			known = n.Log.prefix(n.Committed)
		}
	}
	return known
}

// stop stops a node at the time of the plan, and clears the part of its disk that no later step reads.
func (m *machine) stop(s *State, i int, copies, voters Set) {
	n := &s.Nodes[i]
	switch {
	case i == broker && !m.model.Broker:
	case i == broker && s.Replace:
		*n = Node{Log: s.Result, Epoch: s.Result.lastEpoch(), Phase: Stopped}
	case i == broker:
		n.Phase = Stopped
	case !voters.has(i) && m.model.Combined && copies.has(i):
		n.Phase = Demoted
	case !voters.has(i) && m.model.Combined:
		*n = Node{Phase: Demoted}
	case !voters.has(i) && m.model.Returns > 0:
		n.Phase = Gone
	case !voters.has(i):
		*n = Node{Phase: Gone}
	case copies.has(i) && (m.rules.SnapshotAtEnd || m.rules.EachVoterDecides):
		n.Phase = Stopped
	default:
		*n = Node{Phase: Stopped}
	}
}

// install takes the next step in replacing a new voter's log. The tool may crash between steps.
// To keep the model small, the operator finishes one voter before beginning the next.
func (m *machine) install(s *State, i int) bool {
	n := &s.Nodes[i]
	if n.Phase < Stopped || n.Phase >= Ready || i > 0 && s.Nodes[i-1].Phase >= Stopped && s.Nodes[i-1].Phase < Ready {
		return false
	}
	n.Phase++
	last := s.Result.Records[s.Result.End-1]
	switch {
	case m.rules.SnapshotAtEnd:
		n.Committed = n.Log.End
	case n.Phase != Replaced, m.rules.EmptyVoters && i > 0:
	case m.rules.EachVoterDecides && n.Log.End > 0:
		n.Log.append(last)
		n.Epoch = last.Epoch()
	default:
		*n = Node{Log: s.Result, Epoch: last.Epoch(), Phase: Replaced}
		if m.model.Snapshot {
			n.Committed = n.Log.End
		}
	}
	return true
}

// start starts a voter that has its new log. The broker, which affects no other node, starts once
// there is a leader.
func (m *machine) start(s *State, i int) bool {
	n := &s.Nodes[i]
	if n.Phase != Ready && (n.Phase != Stopped || i != broker || s.Leading == 0) && (n.Phase != Moved || !m.rules.NoBlock) {
		return false
	}
	n.Phase = Up
	return true
}

// restartOldVoter starts an old voter on its old disk, against the plan.
func restartOldVoter(s *State, i int) bool {
	if s.Nodes[i].Phase != Gone {
		return false
	}
	s.Nodes[i].Phase = Returned
	return true
}
