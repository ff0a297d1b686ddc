package kafkalog

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

func (n *node) start(l *line, _ string) error {
	n.stop(l.when)
	n.inc++
	n.known, n.wrote, n.silent = event.State{}, false, false
	_, err := n.begin(l, kraft.ActionRestart)
	return err
}

func (n *node) starting(l *line, rest string) error {
	ids, addresses, err := votersIn(rest)
	if err != nil {
		return l.fail("the voters: %w", err)
	}
	if len(ids) == 0 {
		return l.fail("the voter set is empty: only logs of a quorum that was formatted with its voters can be validated")
	}
	n.addresses = addresses
	if n.voters != nil && !slices.Equal(n.voters, ids) {
		return l.fail("node %d starts with voters %v, but started with %v earlier", n.id, ids, n.voters)
	}
	n.voters, n.votersAt = ids, Error{File: l.file, Line: l.at}
	return nil
}

// votersIn parses a VoterSet, and returns its ids and addresses.
func votersIn(text string) (ids []int32, addresses map[string]int32, err error) {
	addresses = map[string]int32{}
	for f := (fields{text: text}); f.has("=VoterNode("); {
		f.from("VoterNode(")
		id := f.int32("ReplicaKey(id=")
		if f.err != nil {
			return nil, nil, f.err
		}
		ids = append(ids, id)
		voter, _, _ := strings.Cut(f.text, "=VoterNode(")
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
	return ids, addresses, nil
}

// startUnlogged handles the start of a process before Kafka 3.9, which is visible only in the first transition.
// That line also lists the voters.
func (n *node) startUnlogged(l *line) error {
	_, list, found := strings.Cut(l.text, "voters=[")
	if !found {
		return l.fail("the initial transition lists no voters")
	}
	n.startOmitted, n.voters, n.votersAt = true, ids(list), Error{File: l.file, Line: l.at}
	return n.start(l, "")
}

func (n *node) transition(l *line, _ string) error {
	s, from, err := transition(l.text, n.id)
	started := n.cur != nil && n.cur.Action == kraft.ActionRestart.String()
	if s.Role != "" && err == nil && from == "" && !started && (n.startOmitted || n.voters == nil) {
		if err := n.startUnlogged(l); err != nil {
			return err
		}
		started = true
	}
	if (from != "" || errors.Is(err, errFrom) || !started) && s.Role != "" && n.moved == nil {
		n.moved = &Error{File: l.file, Line: l.at}
	}
	if err != nil {
		return l.fail("%w", err)
	}
	action, own := kraft.ActionID(0), true
	switch s.Role {
	case "Leader":
		action, n.wrote = kraft.ActionBecomeLeader, false
	case "Candidate":
		action = kraft.ActionBecomeCandidate
	case "Prospective":
		action = kraft.ActionBecomeProspective
	case "Resigned":
		if action = kraft.ActionResign; n.silent {
			action = kraft.ActionCheckQuorumResign
		}
		n.silent = false
	default:
		switch byItself := n.cur == nil || n.cur.Recv == nil; {
		case from == "Resigned" && byItself:
			action = kraft.ActionLeaveResigned
		case from == "Prospective" && byItself:
			action = kraft.ActionAbandonPreVote
		default:
			own = false
		}
	}
	switch {
	case from == "": // a start
		if !started {
			return l.fail("the initial transition does not follow a process start")
		}
	case own:
		if _, err := n.begin(l, action); err != nil {
			return err
		}
	case n.cur == nil || started:
		return l.fail("no message or timer explains the transition to %s: was %s at TRACE from the process's start?", s.Role, raft)
	}
	n.cur.at.role = l.row
	const election = event.HasRole | event.HasEpoch | event.HasLeader | event.HasVoted | event.HasHighWatermark
	log := n.known
	n.known = s
	n.known.Has |= log.Has &^ election
	n.known.LogEnd, n.known.LastEpoch = log.LogEnd, log.LastEpoch
	return nil
}

func (n *node) highWatermark(l *line, rest string) error {
	f := fields{text: rest}
	hw := f.int64("")
	if f.err != nil {
		return l.fail("cannot parse the high watermark: %w", f.err)
	}
	if n.cur == nil {
		return l.fail("no event explains the change of the high watermark")
	}
	if a := n.cur.Action; a == kraft.ActionAppend.String() || a == kraft.ActionAppendLeaderChange.String() {
		// A sole voter counts its records before it flushes them (docs/divergence.md).
		if _, err := n.begin(l, kraft.ActionFlush); err != nil {
			return err
		}
	}
	n.cur.at.hw = l.row
	n.known.HighWatermark, n.known.Has = hw, n.known.Has|event.HasHighWatermark
	return nil
}

// logEnd records the log's end offset and last epoch.
func (n *node) logEnd(l *line, end int64, last int32) {
	n.known.LogEnd, n.known.LastEpoch = end, last
	n.known.Has |= event.HasLogEnd | event.HasLastEpoch
	n.cur.at.log = l.row
}

func (n *node) appended(l *line, rest string) error {
	f := fields{text: rest}
	base := f.int64("")
	end, last := f.offsetAndEpoch()
	if f.err != nil {
		return l.fail("an append: %w", f.err)
	}
	action := kraft.ActionAppend
	if !n.wrote {
		action, n.wrote = kraft.ActionAppendLeaderChange, true
	}
	e, err := n.begin(l, action)
	if err != nil {
		return err
	}
	if action == kraft.ActionAppend {
		if e.Args.Count = end - base; e.Args.Count < 1 {
			return l.fail("invalid append of %d records", e.Args.Count)
		}
	}
	if action == kraft.ActionAppendLeaderChange && end > base+1 {
		// The first leader also appends the kraft.version and the voters that the quorum was formatted with.
		n.logEnd(l, base+1, last)
		if e, err = n.begin(l, kraft.ActionAppend); err != nil {
			return err
		}
		e.Args.Count = end - base - 1
	}
	n.logEnd(l, end, last)
	return nil
}

func (n *node) extended(l *line, rest string) error {
	f := fields{text: rest}
	end, last := f.offsetAndEpoch()
	if f.err != nil {
		return l.fail("an append: %w", f.err)
	}
	if n.cur == nil {
		return l.fail("the append does not follow a received message")
	}
	n.logEnd(l, end, last)
	return nil
}

func (n *node) truncated(l *line, rest string) error {
	f := fields{text: rest}
	end := f.int64("")
	if f.err != nil {
		return l.fail("a truncation: %w", f.err)
	}
	if n.cur == nil {
		return l.fail("the truncation does not follow a received message")
	}
	n.logEnd(l, end, 0)
	n.known.Has &^= event.HasLastEpoch
	return nil
}
