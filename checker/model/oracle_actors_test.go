package model_test

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/model"
)

const mostPeers = 4

// peer is a node as the interpreter and the random functions see it.
type peer struct {
	steps, phase int8
	friend       model.Actor
	seen         [mostPeers]bool
}

// note is a message that names an actor.
type note struct {
	Kind  noteKind
	About model.Actor
}

type noteKind int8

func (k noteKind) String() string { return fmt.Sprint("kind", int8(k)) }

type letter = model.Envelope[note]

// society is the interpreter's state. It keeps messages in the order in which they were sent.
type society struct {
	peers                    [mostPeers]peer
	owner                    model.Actor
	watch                    watch
	lossy, duplicating, fifo bool
	letters                  []letter
}

// randomProtocol treats all actors alike.
type randomProtocol struct {
	n, fuel, flight int
	initial         society
	salt            uint64
	effects         []int
	// reads is how much of the network the invariant reads: nothing, its length, or its messages.
	reads, rarity                             int
	claims, guarded, atEnd, ofSteps           bool
	asActors, symmetric, ignoresOrderOfQueues bool
	// With roles, actor 0 has its own, and monitored has a bit for each role that has a monitor.
	roles     bool
	monitored int
	// planted is a fault, or 0. The interpreter tries both orders of a map, with secondFirst.
	planted                   int
	interpreting, secondFirst bool
}

func newRandomProtocol(seed uint64) *randomProtocol {
	r := rand.New(rand.NewPCG(seed, 2))
	one := func(in int) bool { return r.IntN(in) == 0 }
	p := &randomProtocol{
		n: 2 + r.IntN(mostPeers-1), flight: 2 + r.IntN(2), salt: r.Uint64(), effects: r.Perm(8)[:2+r.IntN(3)], reads: r.IntN(3), rarity: 10 << r.IntN(8),
		claims: one(3), guarded: one(6), atEnd: one(6), ofSteps: one(6), asActors: !one(4), symmetric: !one(3),
	}
	p.fuel = 2 + r.IntN(1+bit(p.n == 2)) - bit(p.n == mostPeers && one(2))
	p.initial = society{owner: model.Nobody, lossy: one(2), duplicating: one(3), fifo: one(2)}
	if p.initial.watch.Actor, p.roles = model.Nobody, p.asActors && one(2); p.roles {
		p.monitored = r.IntN(4)
	}
	for i := range p.initial.peers {
		p.initial.peers[i].friend = model.Nobody
	}
	return p
}

func (p *randomProtocol) hash(features ...int) int {
	h := p.salt
	for _, n := range features {
		h = (h ^ h>>29 + uint64(n)) * 0x9e3779b97f4a7c15
	}
	return int(h >> 34)
}

func (n *peer) features(self model.Actor) int {
	known := model.Count(n.seen[:], func(b bool) bool { return b })
	return int(n.phase) + 2*bit(n.friend == self) + 4*bit(n.friend < 0) + 8*bit(n.seen[self]) + 16*known
}

// handle is the handler of all cached actions. A local one has the kind -1, and gets its argument as the sender.
func (p *randomProtocol) handle(n *peer, e letter, send func(model.Actor, note)) bool {
	h := p.hash(n.features(e.To), int(e.Body.Kind), bit(e.From == e.To), bit(e.Body.About == e.To), bit(n.friend == e.From))
	if h%8 == 0 && e.Body.Kind >= 0 { // only consumes the message
		return true
	}
	if n.steps++; p.strikes(h, true, e.To, e.From) {
		n.phase = 1 - n.phase
	}
	for _, effect := range []int{p.effects[h>>3%len(p.effects)], p.effects[h>>8%len(p.effects)]} {
		switch effect {
		case 0:
			n.phase = 1 - n.phase
		case 1:
			n.friend = e.Body.About
		case 2:
			n.seen[e.From] = !n.seen[e.From]
		case 3:
			send(e.From, note{0, n.friend})
		case 4: // leaves the same node whatever the order of the steps
			send(e.To, note{noteKind(bit(e.From == e.To)), model.Nobody})
		case 5:
			send(e.From, note{noteKind(n.phase), e.From})
			n.phase = 1 - n.phase
		case 6:
			if n.friend = e.From; e.Body.About >= 0 {
				send(e.Body.About, note{0, e.To})
			}
		default:
			for to := range model.Actor(p.n) {
				send(to, note{1, model.Nobody})
			}
		}
	}
	return h>>16%4 != 0
}

// claim is an ordinary action, which changes the node, the other fields and the faults of the network.
func claim(n *peer, self model.Actor, owner *model.Actor, duplicating *bool, send func(model.Actor, note)) bool {
	if *owner >= 0 {
		send(*owner, note{0, self})
	}
	n.steps, *owner, *duplicating = n.steps+1, self, *duplicating && n.phase == 0
	return true
}

func (p *randomProtocol) within(peers *[mostPeers]peer, inFlight int) bool {
	steps := 0
	for _, n := range peers {
		steps += int(n.steps)
	}
	return steps <= p.fuel && inFlight <= p.flight
}

func (p *randomProtocol) safe(peers *[mostPeers]peer, w watch, length func() int, letters func() []letter) bool {
	sum := 2 * bit(w.Odd)
	for a := range model.Actor(p.n) {
		h := p.hash(peers[a].features(a), bit(w.Actor == a))
		if sum += h; peers[a].steps > 1 && p.strikes(h, false, a, a) {
			return false
		}
	}
	if p.reads == 1 && sum%2 == 0 {
		sum += length()
	} else if p.reads == 2 && sum%2 == 0 {
		for _, e := range letters() {
			sum += p.hash(int(e.Body.Kind), bit(e.From == e.Body.About))
		}
	}
	return p.hash(sum)%p.rarity != 0
}

func (p *randomProtocol) stepIsSafe(before, after int) bool { return p.hash(before, after)%8 != 0 }

// key returns the same text for equal states, after the actors are renamed.
func (p *randomProtocol) key(s *society, to []model.Actor) string {
	name := func(a model.Actor) byte {
		if a < 0 {
			return 9
		}
		return byte(to[a])
	}
	key := make([]byte, 4*p.n, 64)
	for i, n := range s.peers[:p.n] {
		seen := 0
		for j := range p.n {
			seen |= bit(n.seen[j]) << to[j]
		}
		copy(key[4*to[i]:], []byte{byte(n.steps), byte(n.phase), name(n.friend), byte(seen)})
	}
	var letters [][4]byte
	for _, e := range s.letters {
		letters = append(letters, [4]byte{name(e.From), name(e.To), byte(e.Body.Kind), name(e.Body.About)})
	}
	compared := 4 - 2*bit(s.fifo && !p.ignoresOrderOfQueues)
	slices.SortStableFunc(letters, func(a, b [4]byte) int { return slices.Compare(a[:compared], b[:compared]) })
	for _, e := range letters {
		key = append(key, e[:]...)
	}
	return string(append(key, name(s.owner), byte(bit(s.duplicating)), name(s.watch.Actor), byte(bit(s.watch.Odd))))
}

func (p *randomProtocol) successors(s *society) (all []*society) {
	step := func(self model.Actor, removed int, take func(t *society, send func(model.Actor, note)) bool) {
		t := new(*s)
		if t.letters = slices.Clone(s.letters); removed >= 0 {
			t.letters = slices.Delete(t.letters, removed, removed+1)
		}
		if take(t, func(to model.Actor, body note) {
			if e := (letter{From: self, To: to, Body: body}); t.fifo || !t.duplicating || !slices.Contains(t.letters, e) {
				t.letters = append(t.letters, e)
			}
		}) {
			all = append(all, t)
		}
	}
	handle := func(e letter, removed int) {
		take := func(t *society, send func(model.Actor, note)) bool {
			sent, received := 0, &e
			if e.Body.Kind < 0 {
				received = nil
			}
			enabled := p.handle(&t.peers[e.To], e, func(to model.Actor, body note) { sent++; send(to, body) })
			if p.watches(e.To) {
				t.watch.observe(e.To, s.peers[e.To], t.peers[e.To], received, sent)
			}
			return enabled
		}
		for order := range 1 + bit(p.planted == handlerFollowsMap) {
			p.secondFirst = order == 1
			step(e.To, removed, take)
		}
	}
	for self := range model.Actor(p.n) {
		for other := range model.Actor(p.n) {
			if !p.guarded || len(s.letters) != 1 {
				handle(letter{From: other, To: self, Body: note{-1, other}}, -1)
			}
		}
		if p.claims {
			step(self, -1, func(t *society, send func(model.Actor, note)) bool {
				unchanged := t.duplicating // Only a FIFO network stores its messages alike with and without this fault.
				return claim(&t.peers[self], self, &t.owner, map[bool]*bool{true: &t.duplicating, false: &unchanged}[t.fifo], send)
			})
		}
	}
	for i, e := range s.letters {
		if s.lossy {
			step(e.To, i, func(*society, func(model.Actor, note)) bool { return true })
		}
		if s.fifo && slices.ContainsFunc(s.letters[:i], func(earlier letter) bool { return earlier.From == e.From && earlier.To == e.To }) {
			continue
		}
		if s.fifo || !s.duplicating {
			handle(e, i)
		}
		if s.duplicating {
			handle(e, -1)
		}
	}
	return all
}

// interpret finds the orbits by trying all permutations. It returns their number, or the length of a shortest
// counterexample.
func (p *randomProtocol) interpret() string {
	p.interpreting = true
	defer func() { p.interpreting = false }()
	identity := model.Range[model.Actor](p.n)
	permutations := [][]model.Actor{identity}
	if p.symmetric {
		permutations = slices.DeleteFunc(model.Tuples(identity, p.n), func(to []model.Actor) bool {
			return model.SetOf(to...).Len() < p.n || p.roles && to[0] != 0
		})
	}
	var level []*society
	seen, orbits := map[string]bool{}, 0
	add := func(s *society) {
		if !seen[p.key(s, identity)] {
			level, orbits = append(level, s), orbits+1
			for _, to := range permutations {
				seen[p.key(s, to)] = true
			}
		}
	}
	safe := func(s *society) bool {
		p.secondFirst = true
		return p.safe(&s.peers, s.watch, func() int { return len(s.letters) }, func() []letter { return s.letters })
	}
	add(&p.initial)
	for depth := 0; len(level) > 0; depth++ {
		states, wrongStep := level, false
		level = nil
		for _, s := range states {
			successors := p.successors(s)
			changes := func(t *society) bool { return p.key(t, identity) != p.key(s, identity) }
			if !safe(s) || p.atEnd && !slices.ContainsFunc(successors, changes) {
				return fmt.Sprint("violated in ", depth)
			}
			for _, t := range successors {
				if p.within(&t.peers, len(t.letters)) {
					add(t)
				}
				wrongStep = wrongStep || !safe(t) || p.ofSteps && !p.stepIsSafe(len(s.letters), len(t.letters))
			}
		}
		if wrongStep {
			return fmt.Sprint("violated in ", depth+1)
		}
	}
	return fmt.Sprint("holds in ", orbits)
}

// storedPeer holds a peer in a string, slices and a set.
type storedPeer struct {
	Phase  string
	Steps  []bool
	Friend []model.Actor
	Seen   model.Set[model.Actor]
}

func (n *storedPeer) load() peer {
	p := peer{steps: int8(len(n.Steps)), phase: int8(len(n.Phase)), friend: model.Nobody}
	for _, p.friend = range n.Friend {
	}
	for a := range n.Seen.All() {
		p.seen[a] = true
	}
	return p
}

func (n *storedPeer) update(change func(*peer) bool) bool {
	p := n.load()
	enabled := change(&p)
	*n = storedPeer{Phase: "x"[:p.phase], Steps: make([]bool, p.steps)}
	if p.friend >= 0 {
		n.Friend = []model.Actor{p.friend}
	}
	for a, seen := range p.seen {
		if seen {
			n.Seen.Add(model.Actor(a))
		}
	}
	return enabled
}

type storedSociety struct {
	Net   model.Network[note]
	Owner model.Actor
	Peers [mostPeers]storedPeer `model:"by=Actor"`
}

// sliceSociety has the fields in another order, and exactly as many nodes as actors.
type sliceSociety struct {
	Peers []storedPeer `model:"by=Actor"`
	Owner model.Actor
	Net   model.Network[note]
}

// buildProtocol defines the protocol over a state with the given fields.
func buildProtocol[S any](p *randomProtocol, initial S, fields func(*S) ([]storedPeer, *model.Actor, *model.Network[note])) *model.Model[S] {
	nodes := func(s *S) []storedPeer { list, _, _ := fields(s); return list }
	net := func(s *S) *model.Network[note] { _, _, n := fields(s); return n }
	peers := func(s *S) (all *[mostPeers]peer) {
		all = new([mostPeers]peer)
		for i := range nodes(s) {
			all[i] = nodes(s)[i].load()
		}
		return all
	}
	sender := func(s *S, from model.Actor) func(model.Actor, note) {
		return func(to model.Actor, body note) { net(s).Send(from, to, body) }
	}
	handle := func(n *storedPeer, e letter, send func(model.Actor, note)) bool {
		return int(e.To) < p.n && n.update(func(n *peer) bool { return p.handle(n, e, send) })
	}
	m, all := model.New("protocol", initial), model.Range[model.Actor](p.n)
	m.Assume(plantedLoop, leftToRepeats)
	var meet *model.Rule[S]
	if p.asActors {
		a := model.NewActors(m, nodes, net)
		meet = model.ActorAction(a, "Meet", all, func(n *storedPeer, other model.Actor, out *model.Outbox[note]) bool {
			return handle(n, letter{From: other, To: out.Self, Body: note{-1, other}}, out.Send)
		})
		a.Receive("Get", func(n *storedPeer, e letter, out *model.Outbox[note]) bool { return handle(n, e, out.Send) })
	} else {
		meet = model.Action(m, "Meet", model.Pairs(all, all), func(s *S, pair model.Pair[model.Actor, model.Actor]) bool {
			return handle(&nodes(s)[pair.A], letter{From: pair.B, To: pair.A, Body: note{-1, pair.B}}, sender(s, pair.A))
		})
		model.Receive(m, "Get", net, func(s *S, e letter) bool { return handle(&nodes(s)[e.To], e, sender(s, e.To)) })
	}
	if p.guarded {
		meet.When("NotOne", func(s *S) bool { return net(s).Len() != 1 })
	}
	addShared(p, m, access[S]{
		peers: peers, watch: func(*S) watch { return p.initial.watch },
		update: func(s *S, self model.Actor, change func(*peer) bool) bool { return nodes(s)[self].update(change) },
		others: func(s *S) (*model.Actor, *model.Network[note]) { _, owner, n := fields(s); return owner, n },
	})
	return m
}

// access reads and changes the parts of a state.
type access[S any] struct {
	peers  func(*S) *[mostPeers]peer
	update func(*S, model.Actor, func(*peer) bool) bool
	watch  func(*S) watch
	others func(*S) (owner *model.Actor, net *model.Network[note])
}

// addShared adds what does not depend on how the steps of the peers are written.
func addShared[S any](p *randomProtocol, m *model.Model[S], of access[S]) {
	peers, all := of.peers, model.Range[model.Actor](p.n)
	net := func(s *S) *model.Network[note] { _, n := of.others(s); return n }
	if p.claims {
		model.Action(m, "Claim", all, func(s *S, self model.Actor) bool {
			owner, n := of.others(s)
			send := func(to model.Actor, body note) { n.Send(self, to, body) }
			duplicating := &n.Duplicating
			if !n.FIFO {
				duplicating = new(n.Duplicating)
			}
			return of.update(s, self, func(n *peer) bool { return claim(n, self, owner, duplicating, send) })
		})
	}
	m.Bound("Small", func(s *S) bool { return p.within(peers(s), net(s).Len()) })
	m.Invariant("Safe", func(s *S) bool {
		return p.safe(peers(s), of.watch(s), func() int { return net(s).Len() }, func() []letter { return slices.Collect(net(s).All()) })
	})
	if p.atEnd {
		m.AtEnd("NeverEnds", func(*S) bool { return false })
	}
	if p.ofSteps {
		m.StepInvariant("Step", func(before, after *S) bool { return p.stepIsSafe(net(before).Len(), net(after).Len()) })
	}
	if p.symmetric {
		model.Symmetric(m, all[bit(p.roles):])
	}
}

func (p *randomProtocol) check(opt checker.Options) (string, error) {
	var r *model.Result
	var err error
	net := model.Network[note]{Lossy: p.initial.lossy, Duplicating: p.initial.duplicating, FIFO: p.initial.fifo}
	if p.roles {
		r, err = buildRoles(p, net).Check(opt)
	} else if p.salt%2 == 0 {
		r, err = buildProtocol(p, storedSociety{Net: net, Owner: model.Nobody}, func(s *storedSociety) ([]storedPeer, *model.Actor, *model.Network[note]) {
			return s.Peers[:], &s.Owner, &s.Net
		}).Check(opt)
	} else {
		r, err = buildProtocol(p, sliceSociety{make([]storedPeer, p.n), model.Nobody, net}, func(s *sliceSociety) ([]storedPeer, *model.Actor, *model.Network[note]) {
			return s.Peers, &s.Owner, &s.Net
		}).Check(opt)
	}
	if r == nil {
		return "", err
	}
	if len(r.Safety.Violations) == 0 {
		return fmt.Sprint("holds in ", r.Safety.Distinct), nil
	}
	shortest := len(r.Safety.Violations[0].Trace)
	for _, v := range r.Safety.Violations {
		shortest = min(shortest, len(v.Trace))
	}
	return fmt.Sprint("violated in ", shortest-1), nil
}

// TestOracleOfActors compares cached steps and sorted symmetry with an interpreter that has neither.
func TestOracleOfActors(t *testing.T) {
	kinds, full, models := map[string]int{}, machine.SampleSteps, *oracleModels
	defer func() { machine.SampleSteps = full }()
	if models == quickModels {
		models /= 5
	}
	for seed := *oracleSeed; seed < *oracleSeed+models; seed++ {
		p := newRandomProtocol(seed)
		machine.SampleSteps = min(full, 1<<bits.TrailingZeros64(seed))
		got, err := p.check(checker.Options{Workers: 1, ExpectedStates: 100, SkipValidation: seed%100 != 99})
		want := p.interpret()
		if err != nil || got != want {
			t.Errorf("seed %d: engine: %s; interpreter: %s; error: %v", seed, got, want, err)
		}
		kinds[strings.Fields(want)[0]]++
		kinds["actors"] += bit(p.asActors)
		kinds["roles"] += bit(p.roles)
		kinds["monitors"] += bit(p.monitored > 0)
		kinds["symmetric"] += bit(p.symmetric)
	}
	t.Log(kinds)
}

// The random protocols must be able to reveal a fault that merges few states: here, the orders within a queue.
func TestRandomProtocolsRevealMergedStates(t *testing.T) {
	for seed := range uint64(2000) {
		p := newRandomProtocol(seed)
		if !p.asActors || !p.symmetric || !p.initial.fifo {
			continue
		}
		right := p.interpret()
		if p.ignoresOrderOfQueues = true; p.interpret() != right {
			got, err := p.check(checker.Options{Workers: 1})
			if t.Log(seed); err != nil || got != right {
				t.Errorf("seed %d: engine: %s; interpreter: %s; error: %v", seed, got, right, err)
			}
			return
		}
	}
	t.Error("no protocol depends on the order within a queue")
}
