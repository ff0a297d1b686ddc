package model_test

import (
	"flag"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
)

var rewrittenModels = flag.Uint64("rewritten", 6, "number of random models of TestAdvisedRewrites")

// style is a way to write a model. The guide advises each field for speed.
type style struct{ valueMap, earlyReturn, choice, actors, monitor, symmetric bool }

// rewrites turn one piece of advice on. Each reports whether the result is a valid style.
var rewrites = map[string]func(*style) bool{
	"Go map to Map":            func(s *style) bool { s.valueMap = true; return true },
	"When to return":           func(s *style) bool { s.earlyReturn = true; return true },
	"Action to Choice":         func(s *style) bool { s.choice = true; return !s.actors },
	"whole state to actors":    func(s *style) bool { s.actors = true; return true },
	"StepInvariant to Monitor": func(s *style) bool { s.monitor = true; return s.actors },
	"Symmetric":                func(s *style) bool { s.symmetric = true; return true },
}

type (
	bidder struct {
		Phase  int8
		HasBid bool
		Bids   model.Map[model.Actor, int8]
		GoBids map[model.Actor]int8
		Winner model.Actor
	}
	auction struct {
		Nodes [2]bidder `model:"by=Actor"`
		Net   model.Network[int8]
		Wrong bool
	}
	bidderMove = model.Input[int8]
	bid        = model.Envelope[int8]
)

// randomAuction has two nodes that move through random phases, may bid once, and then pick a winner.
type randomAuction struct {
	style
	// next holds the phase after each phase and argument, or -1 if the move is disabled.
	next                       [3][2]int8
	bidsIn, refusesIn          int8
	forbidden                  [2]int8 // a change of the phase
	claim                      string
	fifo, strong, resets, byID bool
}

func newRandomAuction(r *rand.Rand, rewrite string) *randomAuction {
	coin, phase := func() bool { return r.IntN(2) == 0 }, func() int8 { return int8(r.IntN(3)) }
	a := &randomAuction{
		valueMap: coin(), earlyReturn: coin(), choice: coin(), actors: coin(), monitor: coin(), symmetric: coin(),
		bidsIn: -1, refusesIn: int8(r.IntN(4)), forbidden: [2]int8{phase(), phase()},
		claim: []string{"agreement", "steps", "progress", "ends"}[r.IntN(4)], fifo: coin(), strong: coin(), resets: coin(), byID: coin(),
	}
	a.monitor = a.monitor && a.actors
	for from := range a.next {
		a.next[from] = [2]int8{int8(r.IntN(4)) - 1, phase()}
	}
	// Half of the models get the claim that the rewrite most likely affects.
	if likely := map[string]string{"Go map to Map": "agreement", "Action to Choice": "progress", "StepInvariant to Monitor": "steps"}[rewrite]; likely != "" && coin() {
		a.claim = likely
	}
	if a.claim == "agreement" || r.IntN(8) == 0 {
		a.bidsIn = 0
	}
	return a
}

func (n *bidder) mayPick() bool { return n.Bids.Len()+len(n.GoBids) == 2 && n.Winner == model.Nobody }

func (a *randomAuction) mayMove(n *bidder, arg int8) bool {
	return a.next[n.Phase][arg] >= 0 && !n.HasBid || n.mayPick()
}

func (a *randomAuction) move(n *bidder, self model.Actor, arg int8, send func(model.Actor, int8)) bool {
	if a.earlyReturn && !a.mayMove(n, arg) {
		return false
	}
	if n.mayPick() {
		a.pick(n)
		return true
	}
	if n.Phase == a.bidsIn {
		n.HasBid = true
		a.record(n, self, arg)
		send(1-self, arg)
	}
	n.Phase = a.next[n.Phase][arg]
	return true
}

func (a *randomAuction) receive(n *bidder, e bid) bool {
	if a.earlyReturn && n.Phase == a.refusesIn {
		return false
	}
	a.record(n, e.From, e.Body)
	return true
}

func (a *randomAuction) record(n *bidder, from model.Actor, amount int8) {
	if a.valueMap {
		n.Bids.Put(from, amount)
	} else {
		n.GoBids[from] = amount
	}
}

// pick makes the highest bidder the winner. Unless byID is set, the order of a map breaks a tie.
func (a *randomAuction) pick(n *bidder) {
	all := maps.All(n.GoBids)
	if a.valueMap {
		all = n.Bids.All()
	}
	highest := int8(-1)
	for who, amount := range all {
		if amount > highest || a.byID && amount == highest && who < n.Winner {
			n.Winner, highest = who, amount
		}
	}
}

func (a *randomAuction) model() *model.Model[auction] {
	first := auction{Nodes: [2]bidder{{Winner: model.Nobody}, {Winner: model.Nobody}}, Net: model.Network[int8]{FIFO: a.fifo}}
	m := model.New("auction", first)
	m.Assume("order of n.GoBids in model_test.randomAuction.pick", leftToRepeats)
	nodes, moves, receives := a.addSteps(m)
	if !a.earlyReturn {
		moves.When("MayMove", func(s *auction, i bidderMove) bool { return a.mayMove(&s.Nodes[i.Actor], i.Arg) })
		receives.When("Listens", func(s *auction, e bid) bool { return s.Nodes[e.To].Phase != a.refusesIn })
	}
	if receives.Fair(); a.strong {
		moves.StronglyFair()
	} else {
		moves.Fair()
	}
	if a.resets {
		model.Action(m, "Reset", model.Range[model.Actor](2), func(s *auction, who model.Actor) bool { s.Nodes[who].Phase = 0; return true })
	}
	if a.symmetric {
		model.Symmetric(m, model.Range[model.Actor](2))
	}
	a.addClaim(m, nodes)
	return m
}

func (a *randomAuction) addSteps(m *model.Model[auction]) (nodes *model.Actors[auction, bidder, int8], moves, receives *model.Rule[auction]) {
	net := func(s *auction) *model.Network[int8] { return &s.Net }
	if a.actors {
		nodes = model.NewActors(m, func(s *auction) []bidder { return s.Nodes[:] }, net)
		moves = model.ActorAction(nodes, "Move", []int8{0, 1}, func(n *bidder, arg int8, out *model.Outbox[int8]) bool {
			return a.move(n, out.Self, arg, out.Send)
		})
		return nodes, moves, nodes.Receive("Receive", func(n *bidder, e bid, _ *model.Outbox[int8]) bool { return a.receive(n, e) })
	}
	all := []bidderMove{{Actor: 0, Arg: 0}, {Actor: 0, Arg: 1}, {Actor: 1, Arg: 0}, {Actor: 1, Arg: 1}}
	step := func(s *auction, i bidderMove) bool {
		return a.move(&s.Nodes[i.Actor], i.Actor, i.Arg, func(to model.Actor, amount int8) { s.Net.Send(i.Actor, to, amount) })
	}
	if a.choice {
		moves = model.Choice(m, "Move", func(s *auction) []bidderMove {
			return slices.DeleteFunc(slices.Clone(all), func(i bidderMove) bool { return !a.mayMove(&s.Nodes[i.Actor], i.Arg) })
		}, step)
	} else {
		moves = model.Action(m, "Move", all, step)
	}
	return nil, moves, model.Receive(m, "Receive", net, func(s *auction, e bid) bool { return a.receive(&s.Nodes[e.To], e) })
}

func (a *randomAuction) addClaim(m *model.Model[auction], nodes *model.Actors[auction, bidder, int8]) {
	isWrong := func(before, after bidder) bool {
		return before.Phase != after.Phase && [2]int8{before.Phase, after.Phase} == a.forbidden
	}
	finished := func(s *auction) bool { return s.Nodes[0].Phase == 2 || s.Nodes[1].Phase == 2 }
	switch {
	case a.claim == "agreement":
		m.Invariant("Claim", func(s *auction) bool {
			first, second := s.Nodes[0].Winner, s.Nodes[1].Winner
			return first == second || min(first, second) == model.Nobody
		})
	case a.claim == "progress":
		m.Eventually("Claim", finished)
	case a.claim == "ends":
		m.AtEnd("Claim", finished)
	case a.monitor:
		model.Monitor(nodes, func(s *auction) *bool { return &s.Wrong }, func(wrong *bool, step model.Step[bidder, int8]) {
			*wrong = *wrong || isWrong(step.Before, step.After)
		})
		m.Invariant("Claim", func(s *auction) bool { return !s.Wrong })
	default:
		m.StepInvariant("Claim", func(before, after *auction) bool {
			return !isWrong(before.Nodes[0], after.Nodes[0]) && !isWrong(before.Nodes[1], after.Nodes[1])
		})
	}
}

// check reports whether the claim holds, and whether there is a warning or a refusal about something that a rewrite can change.
func (a *randomAuction) check() (holds, warned bool) {
	r, err := a.model().Check(checker.Options{Workers: 1, ExpectedStates: 100})
	if r == nil { // The model was refused.
		return false, strings.Contains(err.Error(), "invalid symmetry")
	}
	holds = r.Safety.Status != checker.Violated && (r.Liveness == nil || r.Liveness.Status != checker.Violated)
	return holds, slices.ContainsFunc(r.Safety.Warnings, aboutRewrites.MatchString)
}

var aboutRewrites = regexp.MustCompile(`depends on the order|AnyArgument|a monitor sees`)

func TestAdvisedRewrites(t *testing.T) {
	names, tried, changed := slices.Sorted(maps.Keys(rewrites)), map[string]int{}, map[string]int{}
	// With these seeds, each rewrite that can change a verdict does so.
	seeds := map[uint64]bool{9: true, 19: true, 96: true, 410: true, 491: true}
	for seed := range *rewrittenModels {
		seeds[seed] = true
	}
	for seed := range seeds {
		random, name := rand.New(rand.NewPCG(seed, 4)), names[seed%uint64(len(names))]
		var before, after randomAuction
		for applies := false; !applies; {
			before = *newRandomAuction(random, name)
			after = before
			applies = rewrites[name](&after.style) && after != before
		}
		held, warnedBefore := before.check()
		holds, warned := after.check()
		tried[name]++
		if held != holds {
			changed[name]++
			require.True(t, warnedBefore || warned, "seed %d: %s changes the verdict of %+v", seed, name, before)
		}
	}
	require.Len(t, changed, len(rewrites)-1)
	for _, name := range names {
		t.Logf("%s: %d models, %d verdicts changed with a warning", name, tried[name], changed[name])
	}
}
