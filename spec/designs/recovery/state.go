package recovery

import (
	"fmt"
	"strings"
)

// Nodes A, B and C are the old voters. The broker only fetches.
const (
	numVoters = 3
	broker    = 3
	numNodes  = 4
)

func name(node int) string { return [...]string{"A", "B", "C", "broker"}[node] }

// Set is a set of nodes, one bit each.
type Set uint8

const (
	onlyA     Set = 1
	allVoters Set = 1<<numVoters - 1
	allNodes  Set = 1<<numNodes - 1
)

func (s Set) has(node int) bool { return s>>node&1 == 1 }

func (s Set) members(yield func(int) bool) {
	for node := range numNodes {
		if s.has(node) && !yield(node) {
			return
		}
	}
}

func (s Set) size() int { return int(s&1 + s>>1&1 + s>>2&1 + s>>3&1) }

func (s Set) majorityOf(voters Set) bool { return 2*(s&voters).size() > voters.size() }

func (s Set) String() string {
	var names []string
	for node := range s.members {
		names = append(names, name(node))
	}
	return "{" + strings.Join(names, " ") + "}"
}

// Record packs an epoch, the node that wrote the record, and its kind.
type Record uint8

const (
	leaderChange Record = iota
	data
	recoveredAlone // opens the epoch of a recovery, and makes A the only voter
	recoveredAll   // opens the epoch of a recovery, and keeps A, B and C
)

func record(epoch uint8, author int, kind Record) Record {
	return Record(epoch)<<4 | Record(author)<<2 | kind
}

// Epoch returns the epoch in which the record was written.
func (r Record) Epoch() uint8 { return uint8(r >> 4) }

// Anonymous returns the record without the node that wrote it.
func (r Record) Anonymous() Record { return r &^ (3 << 2) }

func (r Record) String() string {
	return fmt.Sprintf("%c%d%s", "LdRR"[r&3], r.Epoch(), name(int(r>>2&3)))
}

const maxLog = 7

// Log is a sequence of records. Positions from End on are zero.
type Log struct {
	Records [maxLog]Record
	End     uint8
}

func (l Log) prefix(end uint8) Log {
	l.End = min(l.End, end)
	clear(l.Records[l.End:])
	return l
}

func (l *Log) append(r Record) { l.Records[l.End], l.End = r, l.End+1 }

func (l Log) contains(prefix Log) bool { return l.prefix(prefix.End) == prefix }

func (l Log) lastEpoch() uint8 {
	if l.End == 0 {
		return 0
	}
	return l.Records[l.End-1].Epoch()
}

// newer reports whether l is more up to date than other, by the rule for votes.
func (l Log) newer(other Log) bool {
	return l.lastEpoch() > other.lastEpoch() || l.lastEpoch() == other.lastEpoch() && l.End > other.End
}

// common returns the length of the longest common prefix.
func (l Log) common(other Log) (n uint8) {
	for n < min(l.End, other.End) && l.Records[n] == other.Records[n] {
		n++
	}
	return n
}

func (l Log) voters() Set {
	for _, r := range l.Records {
		if r&3 == recoveredAlone {
			return onlyA
		}
	}
	return allVoters
}

func (l Log) String() string { return fmt.Sprint(l.Records[:l.End]) }

// Phase is a node's progress through a recovery.
type Phase uint8

// A new voter goes through Stopped, Blocked, Moved, Replaced and Ready in this order.
const (
	Up       Phase = iota
	Stopped        // waits for the operator
	Blocked        // the node's meta.properties keeps it from starting
	Moved          // the old log is moved aside, and there is no new log yet
	Replaced       // the node has the recovered log but is still blocked
	Ready          // may be started
	Gone           // an old voter that the plan assumes will stay down
	Returned       // an old voter that runs on its old disk despite the plan
	Demoted        // a combined node that is no longer a voter, and waits for the operator
	Damaged        // a stopped voter that has lost records
	Repaired       // such a voter after a repair, until it starts
)

var phaseNames = []string{
	"up", "stopped", "blocked", "log moved away", "log replaced", "ready", "gone", "returned", "demoted", "damaged", "repaired",
}

// Node is the disk of a node, and its phase.
type Node struct {
	Log   Log
	Epoch uint8
	// Leader is the leader of Epoch, if the node knows it.
	Leader Set
	// Committed is the offset below which the node knows its log to be committed: its high
	// watermark, which a snapshot or the file "committed" keeps across a restart.
	Committed uint8
	Phase     Phase
}

func (n *Node) running() bool { return n.Phase == Up || n.Phase == Returned }

// State is the state of the cluster and of the recovery.
type State struct {
	Nodes [numNodes]Node
	// Result is the recovered log, once there is a plan.
	Result Log
	// Committed is the longest committed log. After the plan, it covers only commits since the plan.
	Committed Log
	// Leading holds the nodes that lead their epoch.
	Leading Set
	// Replace is set if the plan tells the operator to give the broker the recovered log.
	Replace bool
	// Elections and Appends count steps, before the plan and again after it.
	Elections, Appends uint8
	Returns            uint8
	// Partitions holds the combined nodes that have a partition of a topic in Result.
	Partitions Set
	_          [2]uint8
	// Partition is used only by a model with Messages.
	Partition Partition
}

func (s *State) planned() bool { return s.Result.End > 0 }
