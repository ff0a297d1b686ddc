package model_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
)

// watch is the record of a monitor: the last actor that changed its phase, and a bit that depends on its step.
type watch struct {
	Actor model.Actor
	Odd   bool
}

func (w *watch) observe(self model.Actor, before, after peer, received *letter, sent int) {
	if before.phase != after.phase {
		*w = watch{self, w.Odd != (sent%2 == 1 || received != nil && received.From == w.Actor)}
	}
}

// mappedPeer holds a peer in a Map.
type mappedPeer struct {
	Steps, Phase int8
	Others       model.Map[model.Actor, relation]
}

type relation struct{ Seen, Friend bool }

func (n *mappedPeer) load() peer {
	p := peer{steps: n.Steps, phase: n.Phase, friend: model.Nobody}
	for a, r := range n.Others.All() {
		if p.seen[a] = r.Seen; r.Friend {
			p.friend = a
		}
	}
	return p
}

func (n *mappedPeer) update(change func(*peer) bool) bool {
	p := n.load()
	enabled := change(&p)
	n.Steps, n.Phase = p.steps, p.phase
	for a := range model.Actor(mostPeers) {
		if r := (relation{p.seen[a], p.friend == a}); r == (relation{}) {
			n.Others.Delete(a)
		} else {
			n.Others.Put(a, r)
		}
	}
	return enabled
}

// roleSociety has actor 0 in one role, and the symmetric ones in another.
type roleSociety struct {
	First [1]storedPeer `model:"role"`
	Watch watch
	Net   model.Network[note]
	Rest  []mappedPeer `model:"role"`
	Owner model.Actor
}

type storage[N any] interface {
	*N
	load() peer
	update(func(*peer) bool) bool
}

func addRole[N any, P storage[N]](p *randomProtocol, m *model.Model[roleSociety], name string, nodes func(*roleSociety) []N) {
	type outbox = model.Outbox[note]
	a := model.NewActors(m, nodes, func(s *roleSociety) *model.Network[note] { return &s.Net })
	handle := func(n *N, e letter, out *outbox) bool {
		return P(n).update(func(n *peer) bool { return p.handle(n, e, out.Send) })
	}
	meet := model.ActorAction(a, "Meet"+name, model.Range[model.Actor](p.n), func(n *N, other model.Actor, out *outbox) bool {
		return handle(n, letter{From: other, To: out.Self, Body: note{-1, other}}, out)
	})
	if p.guarded {
		meet.When("NotOne", func(s *roleSociety) bool { return s.Net.Len() != 1 })
	}
	only := func(kind noteKind) func(*N, letter, *outbox) bool {
		return func(n *N, e letter, out *outbox) bool { return e.Body.Kind == kind && handle(n, e, out) }
	}
	if a.On("kind0", only(0)); p.salt&2 == 0 {
		a.On("kind1", only(1))
	} else {
		a.Receive("Get"+name, handle)
	}
	if p.watches(a.All()[0]) {
		model.Monitor(a, func(s *roleSociety) *watch { return &s.Watch }, func(w *watch, step model.Step[N, note]) {
			w.observe(step.Actor, P(&step.Before).load(), P(&step.After).load(), step.Received, len(step.Sent))
		})
	}
}

// watches reports whether an actor has a monitor.
func (p *randomProtocol) watches(a model.Actor) bool { return p.monitored>>min(a, 1)&1 == 1 }

func buildRoles(p *randomProtocol, net model.Network[note]) *model.Model[roleSociety] {
	m := model.New("roles", roleSociety{Watch: p.initial.watch, Net: net, Rest: make([]mappedPeer, p.n-1), Owner: model.Nobody})
	m.Assume(plantedLoop, leftToRepeats)
	addRole(p, m, "Rest", func(s *roleSociety) []mappedPeer { return s.Rest })
	addRole(p, m, "First", func(s *roleSociety) []storedPeer { return s.First[:] })
	peers := func(s *roleSociety) *[mostPeers]peer {
		all := &[mostPeers]peer{s.First[0].load()}
		for i := range s.Rest {
			all[i+1] = s.Rest[i].load()
		}
		return all
	}
	update := func(s *roleSociety, self model.Actor, change func(*peer) bool) bool {
		if self == 0 {
			return s.First[0].update(change)
		}
		return s.Rest[self-1].update(change)
	}
	addShared(p, m, access[roleSociety]{
		peers: peers, update: update, watch: func(s *roleSociety) watch { return s.Watch },
		others: func(s *roleSociety) (*model.Actor, *model.Network[note]) { return &s.Owner, &s.Net },
	})
	return m
}

// The faults that can be planted in a protocol.
const (
	handlerComparesIDs = iota + 1
	handlerFavoursOne
	invariantFavoursOne
	handlerFollowsMap
	invariantFollowsMap
	faults = iota
)

// strikes reports whether the planted fault changes the result of a call with the given hash.
func (p *randomProtocol) strikes(h int, inHandler bool, self, other model.Actor) bool {
	const rarity = 8
	if p.planted == 0 || h>>20%rarity != 0 || inHandler == (p.planted == invariantFavoursOne || p.planted == invariantFollowsMap) {
		return false
	}
	switch p.planted {
	case handlerComparesIDs:
		return self < other
	case handlerFavoursOne, invariantFavoursOne:
		return self == model.Actor(p.n-1-int(p.salt>>8&1))
	}
	if p.interpreting {
		return p.secondFirst
	}
	for second := range map[bool]bool{false: true, true: true} {
		return second
	}
	return false
}

const plantedLoop = "order of map[bool]bool{…} in model_test.randomProtocol.strikes"

var plantedModels = flag.Int("planted", faults, "the number of random models with a fault that TestPlantedFaults checks")

// TestPlantedFaults takes protocols that hold, and that the interpreter finds violated after one fault is planted.
func TestPlantedFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	outcomes := map[string]int{}
	for seed, found := *oracleSeed, 0; found < *plantedModels; seed++ {
		p := newRandomProtocol(seed)
		if p.symmetric = true; !strings.HasPrefix(p.interpret(), "holds") {
			continue
		}
		if p.planted, p.symmetric = 1+found%faults, false; strings.HasPrefix(p.interpret(), "holds") {
			continue
		}
		found, p.symmetric = found+1, p.planted < handlerFollowsMap || seed%2 == 0
		got, err := p.check(checker.Options{Workers: 1, ExpectedStates: 100})
		known := []string{"violated", "invalid symmetry", "different results", "deterministic"}
		i := slices.IndexFunc(known, func(text string) bool { return strings.Contains(fmt.Sprint(got, err), text) })
		if i < 0 {
			t.Errorf("seed %d, fault %d: %s; error: %v", seed, p.planted, got, err)
			continue
		}
		outcomes[fmt.Sprintf("fault %d: %s", p.planted, known[i])]++
	}
	t.Log(outcomes)
}
