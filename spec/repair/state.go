package repair

import (
	"cmp"
	"fmt"
)

const (
	voters = 3
	maxLog = 4
)

// Log is a sequence of records. A record is identified by its offset and epoch.
type Log struct {
	End    uint8
	Epochs [maxLog]uint8
}

func (l Log) prefix(end uint8) Log {
	clear(l.Epochs[end:])
	l.End = end
	return l
}

func (l Log) with(epoch uint8) Log {
	l.Epochs[l.End] = epoch
	l.End++
	return l
}

// common returns the length of the longest common prefix.
func (l Log) common(other Log) (n uint8) {
	for n < min(l.End, other.End) && l.Epochs[n] == other.Epochs[n] {
		n++
	}
	return n
}

func (l Log) contains(other Log) bool { return l.common(other) == other.End }

func (l Log) position() Position {
	if l.End == 0 {
		return Position{}
	}
	return Position{Epoch: l.Epochs[l.End-1], End: l.End}
}

func (l Log) String() string { return fmt.Sprint(l.Epochs[:l.End]) }

// Position is the end of a log, with the epoch of its last record.
type Position struct{ Epoch, End uint8 }

// reaches reports whether a log that ends at p is at least as up to date as one that ends at q.
func (p Position) reaches(q Position) bool {
	return cmp.Or(cmp.Compare(p.Epoch, q.Epoch), cmp.Compare(p.End, q.End)) >= 0
}

func later(p, q Position) Position {
	if p.reaches(q) {
		return p
	}
	return q
}

// Role is what a voter does.
type Role uint8

// The roles. A Damaged voter only serves its intact data.
const (
	Follower Role = iota
	Leader
	Damaged
)

// Node is a voter.
type Node struct {
	Role Role
	// Log has every record that the voter has written, including those that it can no longer read.
	Log Log
	// Snapshot is the offset below which the records are only in the snapshot.
	Snapshot uint8
	Epoch    uint8
	// MayVote is set if the voter has neither voted in its epoch, nor knows its leader.
	MayVote bool
	// Acknowledged is a leader's knowledge of how far each voter has flushed its log, including itself.
	Acknowledged [voters]uint8

	Damage Damage
	Survey Survey
}

// Damage describes the files of a damaged voter.
type Damage struct {
	// Records has a bit for each offset that cannot be read, or is gone.
	Records  uint8
	Snapshot bool
	// Election is set if both copies of the election state are lost.
	Election bool
	// Point is the saved recovery point, which may be stale. Exact is set if it was saved at a stop, and NoPoint if it is lost.
	Point          uint8
	Exact, NoPoint bool
}

// Report is a voter's answer to a damaged one.
type Report struct {
	// Least is a position that the voter's log is known to have reached. MayBeLonger is set unless it ended there.
	Least       Position
	MayBeLonger bool
	Epoch       uint8
	NoElection  bool
}

// Survey holds the answers that a damaged voter has collected.
type Survey struct {
	// Answers counts each voter's answers, and Reports has the second ones.
	Answers [voters]uint8
	Reports [voters]Report
	// Leading is the highest position of a voter that answered as a leader.
	Leading Position
}

// State is the state of the system.
type State struct {
	Nodes [voters]Node
	// Committed is the longest log that a leader has committed.
	Committed Log
	// Votes has, for each voter, a bit for each epoch in which it has voted.
	Votes [voters]uint8
	// The following fields count the steps that a model bounds.
	Elections, Appends, Snapshots, Crashes, Damages uint8
	_                                               [1]uint8
}
