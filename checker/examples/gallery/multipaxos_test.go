package gallery

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

const (
	logReplicas = 3
	logMajority = logReplicas/2 + 1
	logSlots    = 2
	logBallots  = 2 // Ballots count from 1, and 0 is none.
)

// logCommand is a client's command on one key. A write is also the value that it writes.
type logCommand uint8

const (
	noCommand logCommand = iota
	writeCommand
	readCommand
)

type slotStatus uint8

const (
	slotEmpty slotStatus = iota
	slotPreparing
	slotAccepting
	slotCommitted
)

type (
	slotVote struct {
		Ballot  uint8
		Command logCommand
	}
	logSlot struct {
		Status  slotStatus
		Command logCommand
		Vote    slotVote
	}
	logReplica struct {
		Leader          model.Actor
		Value           logCommand
		Committed       uint8 // the number of slots that it has applied
		Prepared, Known uint8 // ballots
		Slots           [logSlots]logSlot
		Stopped         bool

		// Promises and Accepted hold the replies that it has sent, by ballot. Arrays are faster than sets of messages.
		Promises [logBallots]logPromise
		Accepted [logBallots][logSlots]bool
	}

	logPrepare struct {
		From   model.Actor
		Ballot uint8
	}
	logPromise struct {
		Sent  bool
		Votes [logSlots]slotVote
	}
	logAccept struct {
		From         model.Actor
		Ballot, Slot uint8
		Command      logCommand
	}

	// clientEvent is a request, or its answer with the value that the key had before.
	clientEvent struct {
		Command logCommand
		Answer  bool
		Value   logCommand
	}

	// replicatedLog holds the replicas, all messages that were ever sent, and what the clients saw.
	replicatedLog struct {
		Replicas  [logReplicas]logReplica `model:"by=Actor"`
		Prepares  model.Set[logPrepare]
		Accepts   model.Set[logAccept]
		Announced [logSlots]bool // whether a slot's commit notice was sent
		Pending   [readCommand + 1]bool
		Events    [2 * logSlots]clientEvent // with zeros after the end
	}
)

// promise makes a replica follow the leader of a new ballot, and report its votes.
func (s *replicatedLog) promise(self model.Actor, p logPrepare) {
	r, reply := &s.Replicas[self], logPromise{Sent: true}
	r.Leader, r.Known = p.From, p.Ballot
	for i := range r.Slots {
		if r.Slots[i].Status == slotAccepting {
			r.Slots[i].Status = slotPreparing
		}
		reply.Votes[i] = r.Slots[i].Vote
	}
	r.Promises[p.Ballot-1] = reply
}

func (s *replicatedLog) vote(self model.Actor, a logAccept) {
	r := &s.Replicas[self]
	r.Leader, r.Known = a.From, a.Ballot
	r.Slots[a.Slot] = logSlot{slotAccepting, a.Command, slotVote{a.Ballot, a.Command}}
	r.Accepted[a.Ballot-1][a.Slot] = true
}

func (s *replicatedLog) leads(self model.Actor) bool {
	r := &s.Replicas[self]
	return r.Leader == self && r.Prepared == r.Known
}

func (r *logReplica) awaitsCommit() bool {
	return r.Committed < logSlots && r.Slots[r.Committed].Status == slotAccepting
}

func (r *logReplica) commit() {
	slot := &r.Slots[r.Committed]
	slot.Status = slotCommitted
	if slot.Command == writeCommand {
		r.Value = writeCommand
	}
	r.Committed++
}

func (s *replicatedLog) observe(e clientEvent) {
	if !slices.Contains(s.Events[:], e) {
		s.Events[slices.Index(s.Events[:], clientEvent{})] = e
	}
}

// position returns the index of a command's first request or answer, or -1.
func (s *replicatedLog) position(c logCommand, answer bool) int {
	return slices.IndexFunc(s.Events[:], func(e clientEvent) bool { return e.Command == c && e.Answer == answer })
}

// over reports whether every command is answered. Replicas can then only stop.
func (s *replicatedLog) over() bool { return !s.Pending[writeCommand] && !s.Pending[readCommand] }

// explains reports whether executing the commands in the given order fits their answers and their real-time order.
func (s *replicatedLog) explains(order []logCommand) bool {
	value := noCommand
	for i, c := range order {
		answer := s.position(c, true)
		if s.Events[answer].Value != value {
			return false
		}
		for _, earlier := range order[:i] {
			if answer < s.position(earlier, false) {
				return false
			}
		}
		if c == writeCommand {
			value = c
		}
	}
	return true
}

// multiPaxos replicates a log with two ballots, after Guanzhou Hu's MultiPaxos-SMR in the TLA+ examples. The clients
// write once and, unless commands=1, read once.
func multiPaxos(c *model.Config) *model.Model[replicatedLog] {
	type (
		state   = replicatedLog
		prepare = model.Pair[model.Actor, logPrepare]
		accept  = model.Pair[model.Actor, logAccept]
	)
	commands := []logCommand{writeCommand, readCommand}[:c.Int("commands", logSlots)]
	answersLate := c.Bug("answer-late", "a write is answered with its own value", "Linearizable")
	var initial state
	for i := range initial.Replicas {
		initial.Replicas[i].Leader = model.Nobody
	}
	for _, command := range commands {
		initial.Pending[command] = true
	}
	m, replicas := model.New("multipaxos", initial).Strict(), model.Range[model.Actor](logReplicas)
	m.Assume("sampled symmetry", "the original specification declares it too")
	model.Symmetric(m, replicas)

	ballots := model.Range[uint8](logBallots + 1)[1:]
	model.Action(m, "Campaign", model.Pairs(replicas, ballots), func(s *state, p model.Pair[model.Actor, uint8]) bool {
		r, ballot := &s.Replicas[p.A], p.B
		if s.over() || r.Leader == p.A || ballot <= r.Known {
			return false
		}
		if s.Prepares.Any(func(sent logPrepare) bool { return sent.Ballot == ballot }) {
			return false
		}
		r.Prepared = 0
		s.Prepares.Add(logPrepare{p.A, ballot})
		s.promise(p.A, logPrepare{p.A, ballot})
		return true
	})
	model.Choice(m, "Promise", func(s *state) (enabled []prepare) {
		if s.over() {
			return nil
		}
		for p := range s.Prepares.All() {
			for _, self := range replicas {
				if p.Ballot > s.Replicas[self].Known {
					enabled = append(enabled, prepare{A: self, B: p})
				}
			}
		}
		return enabled
	}, func(s *state, p prepare) bool {
		s.promise(p.A, p.B)
		return true
	})
	model.Action(m, "Lead", replicas, func(s *state, self model.Actor) bool {
		r := &s.Replicas[self]
		if s.over() || r.Leader != self || r.Prepared != 0 {
			return false
		}
		promises, latest := 0, [logSlots]slotVote{}
		for _, from := range replicas {
			p := &s.Replicas[from].Promises[r.Known-1]
			if !p.Sent {
				continue
			}
			promises++
			for i, vote := range p.Votes {
				if vote.Ballot > latest[i].Ballot {
					latest[i] = vote
				}
			}
		}
		if promises < logMajority {
			return false
		}
		r.Prepared = r.Known
		for i := range r.Slots {
			slot := &r.Slots[i]
			slot.Command = latest[i].Command
			if slot.Status == slotPreparing || slot.Status == slotEmpty && slot.Command != noCommand {
				slot.Status = slotAccepting
			}
			if slot.Status == slotAccepting {
				s.Accepts.Add(logAccept{self, r.Prepared, uint8(i), slot.Command})
			}
		}
		return true
	})
	model.Action(m, "Propose", replicas, func(s *state, self model.Actor) bool {
		if !s.leads(self) {
			return false
		}
		r := &s.Replicas[self]
		slots := r.Slots[:len(commands)]
		free := slices.IndexFunc(slots, func(slot logSlot) bool { return slot.Status == slotEmpty })
		next := slices.IndexFunc(commands, func(c logCommand) bool {
			return s.Pending[c] && !slices.ContainsFunc(slots, func(slot logSlot) bool { return slot.Command == c })
		})
		if free < 0 || next < 0 {
			return false
		}
		proposal := logAccept{self, r.Prepared, uint8(free), commands[next]}
		s.Accepts.Add(proposal)
		s.vote(self, proposal)
		s.observe(clientEvent{Command: proposal.Command})
		return true
	})
	model.Choice(m, "Accept", func(s *state) (enabled []accept) {
		if s.over() {
			return nil
		}
		for a := range s.Accepts.All() {
			for _, self := range replicas {
				if r := &s.Replicas[self]; a.Ballot >= r.Known && a.Ballot > r.Slots[a.Slot].Vote.Ballot {
					enabled = append(enabled, accept{A: self, B: a})
				}
			}
		}
		return enabled
	}, func(s *state, a accept) bool {
		s.vote(a.A, a.B)
		return true
	})
	model.Action(m, "Commit", replicas, func(s *state, self model.Actor) bool {
		r := &s.Replicas[self]
		if s.over() || !s.leads(self) || !r.awaitsCommit() {
			return false
		}
		votes := 0
		for _, from := range replicas {
			if s.Replicas[from].Accepted[r.Prepared-1][r.Committed] {
				votes++
			}
		}
		if votes < logMajority {
			return false
		}
		answer := clientEvent{r.Slots[r.Committed].Command, true, r.Value}
		s.Announced[r.Committed], s.Pending[answer.Command] = true, false
		r.commit()
		if answersLate {
			answer.Value = r.Value
		}
		s.observe(answer)
		return true
	})
	if len(commands) > 1 { // The last commit ends a run, so nobody learns of it.
		model.Action(m, "Learn", replicas, func(s *state, self model.Actor) bool {
			r := &s.Replicas[self]
			if s.over() || r.Leader == self || !r.awaitsCommit() || !s.Announced[r.Committed] {
				return false
			}
			r.commit()
			return true
		})
	}
	model.Action(m, "Stop", replicas, func(s *state, self model.Actor) bool {
		return s.over() && change(&s.Replicas[self].Stopped, false, true)
	})

	orders := [][]logCommand{commands, slices.Clone(commands)}
	slices.Reverse(orders[1])
	m.Invariant("Linearizable", func(s *state) bool { return !s.over() || slices.ContainsFunc(orders, s.explains) })
	m.Invariant("AnswersFollowRequests", func(s *state) bool {
		return !slices.ContainsFunc(commands, func(c logCommand) bool { return !s.Pending[c] && s.position(c, false) < 0 })
	})
	m.AtEnd("AllStopped", func(s *state) bool {
		return !slices.ContainsFunc(s.Replicas[:], func(r logReplica) bool { return !r.Stopped })
	})
	return m
}
