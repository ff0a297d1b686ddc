package kraft

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
)

// script takes a fixed sequence of steps from empty disks to the initial state of a model.
type script struct {
	*System
	all     []Replica
	network []Msg
	ghost   Ghost
	// fetchLimit, if not 0, limits the records of a response.
	fetchLimit int64
	// story, if not nil, gets a sentence for each step.
	story *[]string
}

// begin returns the script at the model's initial state.
func (s *System) begin(story *[]string) *script {
	run := &script{System: s}
	for id := range All(s.model.Size()).ids {
		run.all = append(run.all, NewReplica(id, s.model.VersionOf(id)))
	}
	if s.model.Formed || s.model.Start != "" {
		run.form()
	}
	if toStart := s.model.Start.script().run; toStart != nil {
		run.story = story
		run.tell("the quorum forms: " + beginning(run.replicas()))
		toStart(run)
	}
	return run
}

// stepsToStart implements [contract.Info.InitialSteps].
func (s *System) stepsToStart() (story []string) {
	s.begin(&story)
	return story
}

// form makes A the leader of epoch 1. Every replica then has A's first records, and knows that they are committed.
func (s *script) form() {
	others := All(s.model.Size()) &^ JustA
	voters := others & s.model.VoterSet()
	s.elect(ReplicaA, voters)
	s.announce(ReplicaA, voters)
	s.fetch(others&^voters, ReplicaA) // observers learn the leader
	for range 3 {                     // to copy, to acknowledge, and to learn of the commit
		s.fetch(others, ReplicaA)
	}
}

// timeOut fires the timers of those replicas that have Pre-Vote.
func (s *script) timeOut(of Set) {
	for id := range (of & s.model.PreVote).ids {
		s.do(id, ActionBecomeProspective, Args{})
	}
}

// stand makes a replica a candidate, with the pre-votes of some voters if it needs them.
func (s *script) stand(id ID, voters Set) {
	if s.model.PreVote.Has(id) {
		s.timeOut(SetOf(id))
		for voter := range (voters & s.model.PreVote).ids {
			if s.replica(voter).HasFetched { // it would refuse
				s.timeOut(SetOf(voter))
			}
			s.do(id, ActionSendVoteRequest, Args{Dst: voter})
		}
	}
	s.do(id, ActionBecomeCandidate, Args{})
}

// elect lets some voters elect a replica, which then writes its first record.
func (s *script) elect(id ID, voters Set) {
	s.stand(id, voters)
	for voter := range voters.ids {
		s.do(id, ActionSendVoteRequest, Args{Dst: voter})
	}
	s.do(id, ActionBecomeLeader, Args{})
	s.write(id, ActionAppendLeaderChange, Args{})
}

func (s *script) announce(leader ID, to Set) {
	for id := range to.ids {
		s.do(leader, ActionSendBeginQuorumEpoch, Args{Dst: id})
	}
}

func (s *script) fetch(by Set, from ID) {
	for id := range by.ids {
		s.write(id, ActionSendFetch, Args{Dst: from})
	}
}

// write is do, followed by a flush if one is needed.
func (s *script) write(id ID, a ActionID, args Args) {
	s.do(id, a, args)
	if r := s.replica(id); !r.Flushed() {
		s.do(id, ActionFlush, Args{UpTo: r.Log.End()})
	}
}

// do takes an action, and delivers its request and the response.
func (s *script) do(id ID, a ActionID, args Args) { s.exchange(id, a, args, 2) }

// delay sends and delivers a request. The response stays in flight, on a closed connection.
func (s *script) delay(id ID, a ActionID, to ID) {
	if m := s.exchange(id, a, Args{Dst: to}, 1); m != nil && !s.model.silences(m.Kind) {
		m.Late = true
		s.network = append(s.network, *m)
		s.tell(fmt.Sprintf("the network closes the connection, and delays the response to %s", id))
	}
}

// delayRequest sends a request, which stays in flight on a closed connection.
func (s *script) delayRequest(id ID, a ActionID, to ID) {
	if m := s.exchange(id, a, Args{Dst: to}, 0); m != nil {
		m.Late = true
		s.network = append(s.network, *m)
		s.tell(fmt.Sprintf("the network closes the connection, and delays the request of %s", id))
	}
}

// exchange takes an action and delivers up to n messages in turn. It returns the next message, if any.
func (s *script) exchange(id ID, a ActionID, args Args, n int) (m *Msg) {
	old := s.replicas()
	var parts []contract.Part[Msg]
	for {
		part := contract.Part[Msg]{Process: id.Index(), Message: m, Instance: contract.Instance{Action: contract.ActionID(a), Args: Pack(args)}}
		var enabled bool
		m, enabled = s.step(id, a, m, args)
		if !enabled {
			break
		}
		if m != nil {
			part.Sends = []*Msg{m}
		}
		parts = append(parts, part)
		if m == nil || len(parts) > n {
			break
		}
		id, a, args = m.Dst, HandlerOf(m), s.responseTo(m)
	}
	if s.story != nil && parts != nil {
		s.tell(s.Narrate(old, s.replicas(), parts))
	}
	return m
}

// responseTo returns the parameters of the handler of m: all records that follow, or one part of a snapshot.
func (s *script) responseTo(m *Msg) Args {
	to := s.replica(m.Dst)
	switch {
	case m.Response || to.Role != Leader || m.Epoch != to.Election.Epoch:
	case m.Kind == FetchSnapshot:
		return Args{Bytes: 1, Size: s.model.parts()}
	case m.Offset == Beyond:
	case m.Kind == Fetch && s.fetchLimit > 0:
		return Args{Records: s.fetchLimit}
	case m.Kind == Fetch && !BelowLog(to, m):
		return Args{Records: int64(to.Log.End() - m.Offset)}
	}
	return Args{}
}

// step takes one action, and returns the message that it sends.
//
// A model that is only formed gets there by the unmutated rules. The script of a start runs under the system's
// variant, and skips a step that is refused: the state is still reachable, and the search shows what the refusal costs.
func (s *script) step(id ID, a ActionID, m *Msg, args Args) (sent *Msg, enabled bool) {
	onlyFormed := s.model.Start == ""
	c := s.ContextOf(id)
	if onlyFormed {
		c.Rules, c.Trial = s.clean, nil
	}
	r := s.replica(id)
	old := *r
	var out Outbox
	if !c.Take(a, r, m, args, &out) {
		if onlyFormed {
			panic(modelError("cannot form the initial quorum: %s refuses the step %s", id, a))
		}
		*r = old
		return nil, false
	}
	s.ghost.Observe(c.Quorum(), s.replicas(), id.Index(), &old)
	if messages := out.Messages(); len(messages) > 0 {
		sent = &messages[0]
	}
	return sent, true
}

func (s *script) replica(id ID) *Replica { return &s.all[id.Index()] }

// replicas returns copies of all replicas.
func (s *script) replicas() (list []*Replica) {
	for _, r := range s.all {
		list = append(list, &r)
	}
	return list
}

func (s *script) tell(sentence string) {
	if s.story != nil {
		*s.story = append(*s.story, sentence)
	}
}

// ids yields the replicas of the set in order.
func (s Set) ids(yield func(ID) bool) {
	for id := ID(1); id <= MaxReplicas; id++ {
		if s.Has(id) && !yield(id) {
			return
		}
	}
}
