package leadership

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
)

// settlesProperty follows [Properties] in models with the constant settles.
var settlesProperty = contract.Property{
	Name: "Settles", Subject: withChange + " Produce Crash",
	Doc: "if the faults stop, a partition that some replica may lead gets a leader, ends its reassignment, has all replicas in sync, and commits its log",
}

// settleRounds is enough for every replica to truncate, copy the longest log and join the ISR, twice over.
const settleRounds = 2 * (2*MaxLog + 2*MaxBrokers)

// settles reports whether the partition recovers from s on one fair schedule without faults, in which every broker
// returns.
func (m *machine) settles(s State) bool {
	for range settleRounds {
		before := s
		m.round(&s)
		if s == before {
			break
		}
	}
	p := &s.C.P
	if p.Leader == None {
		return p.CouldLead() == 0 && !m.model.Strict // only an unclean election would help
	}
	leader := &s.B[p.Leader]
	if !leader.leads(int(p.Leader)) || p.ISR != p.Replicas || p.Adding|p.Removing != 0 {
		return false
	}
	commits := p.ISR.Len() >= int(s.C.MinISR) || m.model.Strict
	for b := range m.model.Brokers {
		n := &s.B[b]
		knows := n == leader || m.model.Followers
		if p.Replicas.Has(int8(b)) && (n.Log != leader.Log || commits && knows && n.HighWatermark != leader.Log.End()) {
			return false
		}
	}
	return true
}

// round lets the controller and every broker take each step that is no fault.
func (m *machine) round(s *State) {
	m.alter(s)
	if s.C.Owes == 1 {
		m.prefer(s)
		s.C.Owes = 0
	}
	for b := range m.model.Brokers {
		if s.C.Stopping>>b&1 == 1 { // a heartbeat repeats the request
			m.change(s, s.C.without(b))
		}
		m.stop(s, b)
		m.register(s, b, false)
		m.assignDirectory(s, b)
		m.unfence(s, b, false)
		m.learn(s, b)
		m.receive(s, b)
	}
	for l := range m.model.Brokers {
		for f := range m.model.Brokers {
			if m.model.Followers {
				m.request(s, f, l, false)
			} else {
				m.fetch(s, f, l)
			}
			if s.B[l].ISR>>f&1 == 0 {
				m.ask(s, l, f)
			}
		}
	}
}

// swarm combines every constant of this module, except those that lose messages by design.
var swarm = module.Swarm{
	Base: "leadership-shutdown-expired", Models: 200, Behaviours: 30, Depth: 70,
	Features: [][]string{
		{"brokers=2", "brokers=3", "brokers=3", "brokers=4"},
		{"spare-brokers=0", "spare-brokers=0", "spare-brokers=1", "spare-brokers=2"},
		{"epochs=3", "epochs=5", "epochs=9", "epochs=9"},
		{"min-isr=1", "min-isr=2", "min-isr=2"},
		{"messages=0", "messages=1", "messages=2", "messages=3", "messages=3"},
		{"isr-changes=0", "isr-changes=1", "isr-changes=2", "isr-changes=6", "isr-changes=6"},
		{"crashes=0", "crashes=1", "crashes=3"},
		{"cuts=0", "cuts=1", "cuts=2"},
		{"expired=0", "expired=1", "expired=3"},
		{"stops=0", "stops=1", "stops=2"},
		{"moves=0", "moves=1 resizes=1", "moves=2 resizes=1", "moves=3 resizes=1"},
		{"deposed=0", "deposed=0", "deposed=1 stops=0", "deposed=1 moves=0"}, // all three fail: see leadership-last-removed
		{"min-isr-changes=0", "min-isr-changes=0", "min-isr-changes=1"},
		{"late=0", "late=1"},
		{"followers=0", "followers=0", "followers=1", "followers=1 delays=2", "followers=1 truncates-on-fetch=1", "followers=1 truncates-on-fetch=1 delays=2"},
		{"settles=0", "settles=1"},
	},
}
