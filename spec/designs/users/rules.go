package users

import "github.com/quorate/quorate/spec/kraft"

// Rules holds the decisions that a node makes around its replica. A mutation overrides one of them.
type Rules struct {
	// Answer returns the response that the waiting client receives now, or NoAnswer.
	Answer func(n *Node) Answer
	// ApplyBelow returns the offset below which records may be applied.
	ApplyBelow func(n *Node) kraft.Offset
	// Capture returns the content of a new snapshot.
	Capture func(n *Node) State
	// Announces reports whether the listener of a leader may be notified.
	Announces func(n *Node) bool
	// CallsMachine reports whether the node may call its state machine and listener.
	CallsMachine func(n *Node) bool
	// MayServe reports whether the state machine has applied enough records for the read that the replica has
	// confirmed.
	MayServe func(n *Node) bool
	// NeedsRepair reports whether a start finds log files that do not continue the latest snapshot.
	NeedsRepair func(n *Node) bool
	// ChecksCluster reports whether requests of a kind are refused if they are from another cluster.
	ChecksCluster func(kraft.Kind) bool
	// RefusesDamagedVote keeps a node from starting if it cannot read its quorum-state file.
	RefusesDamagedVote bool
	// Requeues reports whether a leader writes the waiting request again, although it has written it before.
	Requeues func(n *Node) bool

	// MayBegin reports whether a leader starts on a voter change of the given kind.
	MayBegin func(n *Node, kind ChangeFlags) bool
	// ReportsFulfilled reports whether a leader may answer that its voter set is already as requested.
	ReportsFulfilled func(n *Node) bool
	// KeepsChange keeps a pending voter change when the leadership ends.
	KeepsChange bool
	// AnswersJoinAtOnce makes a leader answer a joiner when it writes the change, not when it commits (KIP-1186).
	AnswersJoinAtOnce bool
	// MayJoin reports whether a replica that is no voter asks to be added.
	MayJoin func(n *Node) bool
}

// CleanRules returns the correct rules.
func CleanRules() *Rules {
	return &Rules{
		Answer:             answer,
		ApplyBelow:         func(n *Node) kraft.Offset { return n.HighWatermark },
		Capture:            func(n *Node) State { return n.State },
		Announces:          func(n *Node) bool { return n.Applied > n.EpochStart },
		CallsMachine:       func(n *Node) bool { return !n.Closed },
		MayServe:           func(n *Node) bool { return n.Applied >= n.ReadOffset },
		NeedsRepair:        func(n *Node) bool { return n.Files != Intact },
		ChecksCluster:      func(kraft.Kind) bool { return true },
		RefusesDamagedVote: true,
		Requeues:           func(*Node) bool { return false },
		MayBegin:           func(n *Node, _ ChangeFlags) bool { return !n.Change.pending() && votersCommitted(n) },
		ReportsFulfilled:   votersCommitted,
		AnswersJoinAtOnce:  true,
		MayJoin:            func(n *Node) bool { return n.Joining&WasVoter == 0 },
	}
}

func votersCommitted(n *Node) bool { return lastChangeEnd(&n.Log) <= n.HighWatermark }

// leadsAsAccepted reports whether the node still leads the epoch of the waiting request.
func (n *Node) leadsAsAccepted() bool {
	return n.Role == kraft.Leader && n.Election.Epoch == n.Waiting.Epoch
}

// answer reports success once the leader has applied the record. If the leadership ends first, a request that
// was never written has failed, and the outcome of any other is unknown.
func answer(n *Node) Answer {
	q := &n.Waiting
	switch {
	case n.leadsAsAccepted() && q.End > 0 && n.Applied >= kraft.Offset(q.End):
		return Committed
	case n.leadsAsAccepted():
		return NoAnswer
	case q.End == 0:
		return Failed
	}
	return Unknown
}
