package kafkalog

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/traces/event"
)

// roles maps the names that QuorumState prints, in several Kafka releases, to roles.
var roles = map[string]string{
	"Unattached": "Unattached", "UnattachedState": "Unattached", "Voted": "Unattached", "VotedState": "Unattached",
	"Prospective": "Prospective", "ProspectiveState": "Prospective", "Candidate": "Candidate", "CandidateState": "Candidate",
	"Leader": "Leader", "LeaderState": "Leader", "Follower": "Follower", "FollowerState": "Follower",
	"Resigned": "Resigned", "ResignedState": "Resigned",
}

const completed = "Completed transition to "

// errFrom is returned for releases before 3.5, which do not log the previous role.
var errFrom = errors.New("the transition has no previous state, which Kafka logs from 3.5 on")

// transition parses a "Completed transition" line. It returns the new state and the previous role, which is empty
// at the start of a process.
func transition(text string, node int32) (s event.State, from string, err error) {
	to, old, found := strings.Cut(strings.TrimPrefix(text, completed), " from ")
	if s, err = stateOf(to, node); err != nil || !found {
		return s, "", errorsOr(err, errFrom)
	}
	if old, _, _ = strings.Cut(strings.TrimSpace(old), "("); old != "null" {
		if from = roles[old]; from == "" {
			return s, "", fmt.Errorf("transition from unknown role %q", old)
		}
	}
	return s, from, nil
}

// stateOf parses a replica's state as QuorumState prints it.
func stateOf(text string, node int32) (s event.State, err error) {
	name, body, _ := strings.Cut(text, "(")
	role, known := roles[name]
	if !known {
		return s, fmt.Errorf("transition to unknown role %q", name)
	}
	f := &fields{text: body}
	s.Role, s.Epoch, s.Leader, s.Voted = role, f.int32("epoch="), -1, -1
	s.Has = event.HasRole | event.HasEpoch | event.HasLeader | event.HasVoted
	switch role {
	case "Candidate":
		s.Voted = node
	case "Follower":
		if s.Leader = -1; f.has("leaderId=") {
			s.Leader = f.int32("leaderId=")
		} else {
			s.Leader = f.int32("leader=")
		}
		s.Has &^= event.HasVoted
	case "Leader", "Resigned":
		s.Leader = node
		s.Has &^= event.HasVoted
	default:
		switch {
		case f.has("votedId="): // before KIP-853
			s.Voted = f.int32("votedId=")
		case f.has("votedKey=ReplicaKey(id="):
			s.Voted = f.int32("votedKey=ReplicaKey(id=")
		case f.has("votedKey=Optional[ReplicaKey(id="):
			s.Voted = f.int32("votedKey=Optional[ReplicaKey(id=")
		case role != name && name != "UnattachedState" && name != "ProspectiveState": // Voted
			f.err = errorsOr(f.err, fmt.Errorf("%s: no voted key", name))
		}
		if f.has("leaderId=OptionalInt[") {
			s.Leader = f.int32("leaderId=OptionalInt[")
		}
	}
	if f.has("highWatermark=") { // a resigned leader does not log the high watermark
		s.Has |= event.HasHighWatermark
		s.HighWatermark = -1
		if !f.has("highWatermark=Optional.empty") {
			hw := *f
			s.HighWatermark = hw.from("highWatermark=").int64("offset=")
			f.err = errorsOr(f.err, hw.err)
		}
	}
	return s, f.err
}

func errorsOr(a, b error) error {
	if a != nil {
		return a
	}
	return b
}
