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
	}
}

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
