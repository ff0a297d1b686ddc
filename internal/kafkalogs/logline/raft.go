package logline

// This file parses the states and voter sets that Kafka's Raft code prints.

import (
	"cmp"
	"fmt"
	"github.com/quorate/quorate/traces/event"
	"slices"
	"strconv"
	"strings"
)

// Roles maps the names that QuorumState prints, in several Kafka releases, to roles.
var Roles = map[string]string{
	"Unattached": "Unattached", "UnattachedState": "Unattached", "Voted": "Unattached", "VotedState": "Unattached",
	"Prospective": "Prospective", "ProspectiveState": "Prospective", "Candidate": "Candidate", "CandidateState": "Candidate",
	"Leader": "Leader", "LeaderState": "Leader", "Follower": "Follower", "FollowerState": "Follower",
	"Resigned": "Resigned", "ResignedState": "Resigned",
}

const Completed = "Completed transition to "

// StateOf parses a replica's state as QuorumState prints it.
func StateOf(text string, node int32) (s event.State, err error) {
	name, body, _ := strings.Cut(text, "(")
	role, known := Roles[name]
	if !known {
		return s, fmt.Errorf("transition to unknown role %q", name)
	}
	f := &Fields{Text: body}
	s.Role, s.Epoch, s.Leader, s.Voted = role, f.Int32("epoch="), -1, -1
	s.Has = event.HasRole | event.HasEpoch | event.HasLeader | event.HasVoted
	switch role {
	case "Candidate":
		s.Voted = node
	case "Follower":
		s.Leader = -1
		if f.Has("leaderId=") {
			s.Leader = f.Int32("leaderId=")
		} else {
			s.Leader = f.Int32("leader=")
		}
		s.Has &^= event.HasVoted
	case "Leader", "Resigned":
		s.Leader = node
		s.Has &^= event.HasVoted
	default:
		switch {
		case f.Has("votedId="): // before KIP-853
			s.Voted = f.Int32("votedId=")
		case f.Has("votedKey=ReplicaKey(id="):
			s.Voted = f.Int32("votedKey=ReplicaKey(id=")
		case f.Has("votedKey=Optional[ReplicaKey(id="):
			s.Voted = f.Int32("votedKey=Optional[ReplicaKey(id=")
		case role != name && name != "UnattachedState" && name != "ProspectiveState": // Voted
			f.Err = cmp.Or(f.Err, fmt.Errorf("%s: no voted key", name))
		}
		if f.Has("leaderId=OptionalInt[") {
			s.Leader = f.Int32("leaderId=OptionalInt[")
		}
	}
	if f.Has("highWatermark=") { // a resigned leader does not log the high watermark
		s.Has |= event.HasHighWatermark
		s.HighWatermark = -1
		if !f.Has("highWatermark=Optional.empty") {
			hw := *f
			s.HighWatermark = hw.From("highWatermark=").Int64("offset=")
			f.Err = cmp.Or(f.Err, hw.Err)
		}
	}
	return s, f.Err
}

// VotersIn parses a VoterSet, and returns its ids and addresses.
func VotersIn(text string) (ids []int32, addresses map[string]int32, err error) {
	keys, addresses, err := VoterKeysIn(text)
	return IdsOf(keys), addresses, err
}

// VoterKeysIn is like votersIn, with directories. The keys are sorted by id.
func VoterKeysIn(text string) (keys []event.Node, addresses map[string]int32, err error) {
	addresses = map[string]int32{}
	for f := (Fields{Text: text}); f.Has("=VoterNode("); {
		f.From("VoterNode(")
		id := f.Int32("ReplicaKey(id=")
		if f.Err != nil {
			return nil, nil, f.Err
		}
		voter, _, _ := strings.Cut(f.Text, "=VoterNode(")
		keys = append(keys, event.Node{ID: id, Dir: Directory(voter, "directoryId=")})
		for endpoint := range strings.SplitSeq(voter, "ListenerName(") { // CONTROLLER)=host/address:port
			_, address, _ := strings.Cut(endpoint, ")=")
			if end := strings.IndexAny(address, ",}"); end >= 0 {
				address = address[:end]
			}
			host, rest, _ := strings.Cut(address, "/")
			if port := strings.LastIndexByte(rest, ':'); port >= 0 {
				addresses[host+rest[port:]] = id
			}
		}
	}
	slices.SortFunc(keys, func(a, b event.Node) int { return cmp.Compare(a.ID, b.ID) })
	return keys, addresses, nil
}

func IdsOf(keys []event.Node) (ids []int32) {
	for _, k := range keys {
		ids = append(ids, k.ID)
	}
	return ids
}

// Directory returns the directory id that follows a key, or "" if it is undefined.
func Directory(text, key string) string {
	_, rest, _ := strings.Cut(text, key)
	rest = strings.TrimPrefix(rest, "Optional[")
	const length, zero = 22, "AAAAAAAAAAAAAAAAAAAAAA"
	if len(rest) < length || strings.ContainsAny(rest[:length], "<.,() ") || rest[:length] == zero {
		return ""
	}
	return strings.Clone(rest[:length])
}

// protocol lists the classes that log a replica's actions, as opposed to those of logs, listeners and threads.
var protocol = []string{
	"KafkaRaftClient", "QuorumState", "UnattachedState", "FollowerState", "CandidateState", "ProspectiveState", "LeaderState", "ResignedState",
	"KRaftControlRecordStateMachine",
}

func OfProtocol(class string) bool { return slices.Contains(protocol, class) }

// IDs parses a list of numbers up to its closing bracket.
func IDs(list string) []int32 {
	list, _, _ = strings.Cut(list, "]")
	var all []int32
	for word := range strings.SplitSeq(list, ",") {
		if id, err := strconv.ParseInt(strings.TrimSpace(word), 10, 32); err == nil {
			all = append(all, int32(id))
		}
	}
	slices.Sort(all)
	return all
}

// NumberAfter returns the number after the first mark in text, or -1.
func NumberAfter(text, mark string) int64 {
	_, rest, _ := strings.Cut(text, mark)
	n, err := strconv.ParseInt(Digits(rest), 10, 64)
	if err != nil {
		return -1
	}
	return n
}
