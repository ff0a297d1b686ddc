package kafkalog

// This file corrects the pairs of requests that match.go has got wrong.

import (
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// Pairing by order and time can be wrong if a network duplicates or reorders requests, or if a clock jumps. It then
// leaves arrivals unpaired, or makes an event precede its own cause.
//
// repair replays all events in a causal order. Where no node can continue, it lets an arrival be a copy of any equal
// request that has been sent, or lets a node handle any equal response that has been sent and not handled. The
// specification cannot tell equal messages apart, so this never makes an incorrect run pass.
type repair struct {
	nodes map[int32]*node
	taken map[*recorded]bool
	// arrivals, sends and handlers find the request of an event.
	arrivals        map[*recorded]*request
	sends, handlers map[*recorded]*sentRequest
	answers         map[*recorded]*request
	// unsent counts the requests that have not been replayed, and sent has the others.
	unsent map[content]int
	sent   map[content][]*sentRequest
	// spare is the number of responses that are sent, less those that are handled. inFlight has the requests whose
	// responses have been replayed and not handled.
	spare    map[exchange]int
	inFlight map[exchange][]*request
}

// exchange is the content of a request and its response.
type exchange struct {
	content
	answer answer
}

// answer is the part of a response that is compared when pairing.
type answer struct {
	errorCode            int16
	epoch, leader        int32
	granted, diverges    bool
	highWatermark, bytes int64
	snapshot             event.SnapshotID
	diverging            event.EpochEnd
}

func answerOf(m *event.Message) answer {
	a := answer{errorCode: m.Error, epoch: m.Epoch, leader: m.Leader, granted: m.Granted, highWatermark: m.HighWatermark, bytes: m.Bytes, snapshot: m.Snapshot}
	if m.Diverging != nil {
		a.diverges, a.diverging = true, *m.Diverging
	}
	return a
}

func (r *request) exchange(to int32) exchange {
	return exchange{r.env.content(r.env.peer, to), answerOf(&r.answers[0].Send[0])}
}

func (s *sentRequest) exchange(from int32) exchange {
	return exchange{s.env.content(from, s.env.peer), answerOf(&s.answer)}
}

func repairPairs(nodes map[int32]*node) {
	p := &repair{
		nodes: nodes, taken: map[*recorded]bool{}, arrivals: map[*recorded]*request{}, answers: map[*recorded]*request{},
		sends: map[*recorded]*sentRequest{}, handlers: map[*recorded]*sentRequest{},
		unsent: map[content]int{}, sent: map[content][]*sentRequest{}, spare: map[exchange]int{}, inFlight: map[exchange][]*request{},
	}
	for id, n := range nodes {
		for _, s := range n.sent {
			p.sends[s.event] = s
			p.unsent[s.env.content(id, s.env.peer)]++
			if s.received != nil {
				s.received.sent = s
			}
			if s.handler != nil {
				p.handlers[s.handler] = s
				p.spare[s.exchange(id)]--
			}
		}
		for _, r := range n.received {
			p.arrivals[r.events[0]] = r
			if r.done {
				p.answers[r.answers[0]] = r
				p.spare[r.exchange(id)]++
			}
		}
	}
	ids, next := sorted(nodes), map[int32]int{}
	for effort := asPaired; effort <= giveUp; effort++ {
		for _, id := range ids {
			for events := nodes[id].events; next[id] < len(events) && p.take(id, events[next[id]], max(effort, asPaired)); next[id]++ {
				effort = asPaired - 1 // begin again
			}
		}
	}
}

// The efforts to take an event, in the order in which they are tried.
const (
	asPaired = iota
	anyEqual // use any equal message
	giveUp   // leave the event to findUnlogged and to the validator
)

// take replays an event, and reports whether it could.
func (p *repair) take(id int32, e *recorded, effort int) bool {
	if r := p.arrivals[e]; r != nil && !p.arrive(id, r, effort) && effort < giveUp {
		return false
	}
	if s := p.handlers[e]; s != nil && !p.handle(id, s, effort) && effort < giveUp {
		return false
	}
	if s := p.sends[e]; s != nil {
		c := s.env.content(id, s.env.peer)
		p.unsent[c], p.sent[c], p.taken[e] = p.unsent[c]-1, append(p.sent[c], s), true
	}
	if r := p.answers[e]; r != nil {
		x := r.exchange(id)
		p.inFlight[x] = append(p.inFlight[x], r)
	}
	return true
}

// arrive finds the request that has arrived. All copies of a request reach the same replica.
func (p *repair) arrive(id int32, r *request, effort int) bool {
	c, replica := r.env.content(r.env.peer, id), p.nodes[id].replica(r.inc)
	fits := func(s *sentRequest) bool { return p.taken[s.event] && (!s.arrived || s.reached == replica) }
	if r.sent == nil || !fits(r.sent) {
		if r.sent != nil && effort == asPaired {
			return false
		}
		i := len(p.sent[c]) - 1
		for i >= 0 && !fits(p.sent[c][i]) {
			i--
		}
		if i < 0 {
			return r.sent == nil && p.unsent[c] == 0 // no log shows it
		}
		r.sent = p.sent[c][i]
	}
	r.sent.arrived, r.sent.reached = true, replica
	return true
}

// handle finds the arrival whose response is handled.
func (p *repair) handle(id int32, s *sentRequest, effort int) bool {
	x := s.exchange(id)
	i := slices.Index(p.inFlight[x], s.received)
	switch r := s.received; {
	case i >= 0:
	case p.spare[x] < 0 && (r == nil || !r.done || !r.answeredBy(s.answer)): // no log shows it
		p.spare[x]++
		return true
	case effort == asPaired, len(p.inFlight[x]) == 0:
		return false
	default:
		i = len(p.inFlight[x]) - 1
	}
	s.received = p.inFlight[x][i]
	p.inFlight[x] = slices.Delete(p.inFlight[x], i, i+1)
	return true
}
