package gallery

import "github.com/quorate/quorate/checker/model"

// Note is a message of Lamport's mutex: a request with its time, an acknowledgement or a release.
type Note struct {
	Time         uint8
	Ack, Release bool
}

// Process has a logical clock, the time of each request that it knows of, and the acknowledgements of its own
// request.
type Process struct {
	Clock    uint8
	Requests [3]uint8
	Acks     [3]bool
	Inside   bool
}

// Mutex is three processes on a FIFO network.
type Mutex struct {
	Processes [3]Process `model:"by=Actor"`
	Network   model.Network[Note]
}

// LamportMutex is mutual exclusion by logical clocks. A process enters when all others have acknowledged its
// request and that request is the oldest.
func LamportMutex(c *model.Config) *model.Model[Mutex] {
	clocks, noTies := c.Int("clocks", 3), c.Bug("ignore-ties", "requests of the same time do not block each other", "Exclusive")
	all := model.Range[model.Actor](3)
	m := model.New("lamportmutex", Mutex{[3]Process{{Clock: 1}, {Clock: 1}, {Clock: 1}}, model.Network[Note]{FIFO: true}}).Strict()
	model.Action(m, "Request", all, func(s *Mutex, a model.Actor) bool {
		p := &s.Processes[a]
		p.Acks[a] = true
		if !change(&p.Requests[a], 0, p.Clock) {
			return false
		}
		s.Network.Broadcast(a, all, Note{Time: p.Clock})
		return true
	})
	model.Receive(m, "Receive", func(s *Mutex) *model.Network[Note] { return &s.Network }, func(s *Mutex, e model.Envelope[Note]) bool {
		if p := &s.Processes[e.To]; e.Body.Ack {
			p.Acks[e.From] = true
		} else if p.Requests[e.From] = e.Body.Time; !e.Body.Release {
			p.Clock = max(p.Clock, e.Body.Time) + 1
			s.Network.Send(e.To, e.From, Note{Ack: true})
		}
		return true
	})
	model.Action(m, "Enter", all, func(s *Mutex, a model.Actor) bool {
		p := &s.Processes[a]
		return p.Acks == [3]bool{true, true, true} && change(&p.Inside, false, true) && model.Count(all, func(b model.Actor) bool {
			return p.Requests[b] != 0 && (p.Requests[b] < p.Requests[a] || p.Requests[b] == p.Requests[a] && b < a && !noTies)
		}) == 0
	})
	model.Action(m, "Leave", all, func(s *Mutex, a model.Actor) bool {
		p := &s.Processes[a]
		p.Requests[a], p.Acks = 0, [3]bool{}
		if !change(&p.Inside, true, false) {
			return false
		}
		s.Network.Broadcast(a, all, Note{Release: true})
		return true
	})
	m.Bound("clocks", func(s *Mutex) bool {
		return model.Count(s.Processes[:], func(p Process) bool { return int(p.Clock) > clocks }) == 0
	})
	m.Invariant("Exclusive", func(s *Mutex) bool { return model.Count(s.Processes[:], func(p Process) bool { return p.Inside }) <= 1 })
	return m
}
