package core

import (
	"slices"

	"github.com/quorate/quorate/internal/shared/event"
)

// Voter sets (KIP-853). The current voter set is the last set in the log or in the snapshot at the log start,
// whether or not it is committed. A set takes effect when its record is appended, and truncation reverts it. If
// there is no such set, kraft.version is 0 and the configured voters apply until an upgrade (upgrade.go).

// Voter is a member of a voter set.
type Voter struct {
	Key ReplicaKey
	// Info holds the voter's endpoints and supported kraft.version range, encoded by the driver. The core only
	// compares and copies it.
	Info string
}

// VoterSet is an immutable voter set with the offset that it comes from.
type VoterSet struct {
	// Offset is the offset of the set's KRaftVoters record, the last offset of the snapshot that holds the set,
	// ZeroCheckpoint or StaticVoters.
	Offset Offset
	Voters []Voter
}

const (
	// ZeroCheckpoint is the offset of a voter set that comes from the zero checkpoint and is not in the log yet.
	ZeroCheckpoint Offset = -1
	// StaticVoters is the offset of the configured voter set, which applies at kraft.version 0.
	StaticVoters Offset = -2
)

// Dynamic reports whether kraft.version is 1.
func (s *VoterSet) Dynamic() bool { return s.Offset != StaticVoters }

// Find returns a member by id.
func (s *VoterSet) Find(id ReplicaID) (Voter, bool) {
	i := s.index(id)
	if i < 0 {
		return Voter{Key: NoKey}, false
	}
	return s.Voters[i], true
}

func (s *VoterSet) index(id ReplicaID) int {
	return slices.IndexFunc(s.Voters, func(v Voter) bool { return v.Key.ID == id })
}

func (s *VoterSet) event() (nodes []event.Node) {
	for _, v := range s.Voters {
		nodes = append(nodes, v.Key.event())
	}
	slices.SortFunc(nodes, func(a, b event.Node) int { return int(a.ID - b.ID) })
	return nodes
}

func (known ReplicaKey) event() event.Node {
	return event.Node{ID: int32(known.ID), Dir: known.Directory.String()}
}

// ControlRecord is a record of a control batch that holds more than a LeaderChange record.
type ControlRecord struct {
	Kind ControlKind
	// Voters is set in a KRaftVoters record.
	Voters []Voter
}

// ControlKind is a type of control records.
type ControlKind uint8

// Types of control records.
const (
	LeaderChangeRecord ControlKind = iota
	KRaftVersionRecord
	KRaftVotersRecord
)

func (k ControlKind) String() string {
	return [...]string{event.LeaderChange, event.KRaftVersion, event.KRaftVoters}[k]
}

// checkVoters returns the reason why a set is invalid, or "".
func checkVoters(voters []Voter) string {
	if len(voters) == 0 {
		return "a voter set is empty"
	}
	for i, v := range voters {
		if v.Key.ID < 0 {
			return "the id of a voter is negative"
		}
		if slices.ContainsFunc(voters[:i], func(w Voter) bool { return v.Key.ID == w.Key.ID }) {
			return "two voters have the same id"
		}
	}
	return ""
}

// VoterSet returns the current voter set.
func (r *Replica) VoterSet() *VoterSet { return r.voterSet }

// VoterSetAt returns the voter set for a snapshot that ends at the given offset. The offset must not be below the
// log start.
func (r *Replica) VoterSetAt(end Offset) *VoterSet { return r.history.at(end) }

// takeEffect makes the log's last voter set the current set. It keeps the progress of every replica, voter or not
// (LeaderState.updateVoterAndObserverStates).
func (r *Replica) takeEffect() {
	before := r.voters
	r.useVoters()
	r.recording.voters = true
	if r.role == Leader {
		r.lead.reorder(r, before)
		r.restartCheckQuorum()
	} else {
		r.assert(r.role == Follower, "the voter set changed in a role that does not write to the log")
	}
}

// useVoters determines the current voters, and moves their peers to the front.
func (r *Replica) useVoters() {
	if r.role == Leader && len(r.voters) == 1 {
		r.lead.latency = minLatency{} // an only voter's commits say nothing about those that need a majority
	}
	r.voterSet = r.history.last()
	r.voters = make([]ReplicaKey, len(r.voterSet.Voters))
	peers := make([]peer, 0, len(r.peers)+1)
	for i, v := range r.voterSet.Voters {
		r.voters[i] = v.Key
		p := peer{id: v.Key.ID}
		if j := slices.IndexFunc(r.peers, func(q peer) bool { return q.id == v.Key.ID }); j >= 0 {
			p = r.peers[j]
		}
		p.voter = i
		peers = append(peers, p)
	}
	for _, p := range r.peers {
		if r.voterSet.index(p.id) < 0 {
			p.voter = -1
			peers = append(peers, p)
		}
	}
	r.peers = peers
	r.self = voterIndex(r.voters, r.key())
	if r.hasFloor() {
		r.self = -1 // the lost records may have changed the voters
	}
}

// mayStand reports whether this replica may run for election: it is a voter, or its removal is not known to be
// committed (Ongaro's thesis, 4.2.2). The leader of two voters may remove itself and fail before the other voter
// has the record. The old leader then has the longer log, so only it can be elected. Kafka stays leaderless in that
// case (docs/divergence.md).
func (r *Replica) mayStand() bool {
	if r.hasFloor() {
		return false
	}
	if r.self >= 0 {
		return true
	}
	if isCommitted := r.voterSet.Offset < r.highestHW; isCommitted {
		return false
	}
	// Was it a member before the last change of members? Sets that only update an endpoint are skipped.
	for _, s := range slices.Backward(r.history.sets) {
		if differences(s.Voters, r.voterSet.Voters) > 0 {
			return slices.ContainsFunc(s.Voters, func(v Voter) bool { return v.Key.matches(r.key()) })
		}
	}
	return false
}

func (r *Replica) isOnlyVoter() bool { return len(r.voters) == 1 && r.self == 0 }

// key returns this replica's key.
func (r *Replica) key() ReplicaKey { return ReplicaKey{ID: r.cfg.ID, Directory: r.cfg.Directory} }

// reorder carries a leader's state of each replica over to a new voter set.
func (l *leaderState) reorder(r *Replica, before []ReplicaKey) {
	states := make([]voterState, len(r.voters))
	for i, key := range r.voters {
		if j := voterIndex(before, key); j >= 0 {
			states[i] = l.voters[j]
			if p := l.progressOf(before[j]); p != nil {
				p.Key = key // an upgrade adds the directory id
			}
			continue
		}
		states[i].end = UnknownOffset // a new voter, which starts with its progress as an observer, if any
		if i == r.self {              // a leader that adds itself again has confirmed the pending reads
			states[i].confirmed = r.reads.round
		}
		if p := l.progressOf(key); p != nil {
			states[i].end = p.End
			states[i].hasFetch, states[i].lastFetch = true, p.LastFetch
		}
	}
	l.voters = states
	l.scratch = make([]Offset, len(states))
	l.heartbeat = min(l.heartbeat, r.now+r.heartbeatPeriod()) // an only voter had no use for this timer
}
