package model_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
)

type (
	gossip struct {
		Kind  string
		Value int8
	}
	gossiper struct {
		Value int8
		Wrote bool
	}
	gossipers struct {
		Nodes [2]gossiper `model:"by=Actor"`
		Net   model.Network[gossip]
	}
)

// newGossip has nodes that each write a value once, and merge what they receive.
func newGossip(merge func(own, got int8) int8, networks ...model.Network[gossip]) *model.Model[gossipers] {
	var initial []gossipers
	for _, net := range networks {
		initial = append(initial, gossipers{Net: net})
	}
	m := model.New("gossip", initial...)
	nodes := model.NewActors(m, func(s *gossipers) []gossiper { return s.Nodes[:] }, func(s *gossipers) *model.Network[gossip] { return &s.Net })
	model.ActorAction(nodes, "Write", []int8{1, 2}, func(n *gossiper, value int8, out *model.Outbox[gossip]) bool {
		isFirst := n.Value == 0 && !n.Wrote
		*n = gossiper{value, true}
		out.Broadcast(gossip{"update", value})
		return isFirst
	})
	nodes.On("update", func(n *gossiper, e model.Envelope[gossip], _ *model.Outbox[gossip]) bool {
		n.Value = merge(n.Value, e.Body.Value)
		return true
	})
	return m
}

var keeping = model.Network[gossip]{Duplicating: true}

func highestWins(own, got int8) int8 { return max(own, got) }

func firstWins(own, got int8) int8 {
	if own == 0 {
		return got
	}
	return own
}

func (s *gossipers) agree() bool     { return s.Nodes[0].Value == s.Nodes[1].Value }
func (s *gossipers) isQuiet() bool   { return s.Net.Len() == 0 }
func (s *gossipers) converged() bool { return !s.isQuiet() || s.agree() }

func (s *gossipers) has(matches func(gossip) bool) bool {
	return slices.ContainsFunc(slices.Collect(s.Net.All()), func(e model.Envelope[gossip]) bool { return matches(e.Body) })
}

func (s *gossipers) hasUpdate() bool { return s.has(func(g gossip) bool { return g.Kind == "update" }) }

// convergenceClaims are ways to say that the nodes agree once nothing is in flight.
var convergenceClaims = []func(*model.Model[gossipers]){
	func(m *model.Model[gossipers]) { m.Invariant("Claim", (*gossipers).converged) },
	func(m *model.Model[gossipers]) { m.AtEnd("Claim", (*gossipers).converged) },
	func(m *model.Model[gossipers]) { m.LeadsTo("Claim", (*gossipers).isQuiet, (*gossipers).agree) },
	func(m *model.Model[gossipers]) {
		m.StepInvariant("Claim", func(_, after *gossipers) bool { return after.converged() })
	},
	func(m *model.Model[gossipers]) {
		m.Invariant("Claim", func(s *gossipers) bool { return s.agree() || s.hasUpdate() })
	},
	func(m *model.Model[gossipers]) {
		m.Invariant("Claim", func(s *gossipers) bool { return s.converged() && !s.has(func(g gossip) bool { return g.Value == 0 }) })
	},
}

// TestDuplicatesHideNoViolation gives random models one more fault, which must not turn a violation into a plain pass.
func TestDuplicatesHideNoViolation(t *testing.T) {
	hidden := 0
	for seed := range 10 * *rewrittenModels {
		random := rand.New(rand.NewPCG(seed, 5))
		var merged [3][3]int8
		for i := range 9 {
			merged[i/3][i%3] = int8(random.IntN(3))
		}
		check := func(net model.Network[gossip]) (*model.Result, bool) {
			m := newGossip(func(own, got int8) int8 { return merged[own][got] }, net)
			convergenceClaims[int(seed)%len(convergenceClaims)](m)
			r, err := m.Check(oneWorker)
			return r, err != nil && strings.Contains(err.Error(), "violates")
		}
		_, wasViolated := check(model.Network[gossip]{})
		if r, isViolated := check(keeping); wasViolated && !isViolated {
			hidden++
			require.Contains(t, strings.Join(r.Safety.Warnings, "\n"), "kept messages in Claim", "seed %d", seed)
		}
	}
	require.Greater(t, hidden, 30)
}

func TestKeptMessages(t *testing.T) {
	m := newGossip(firstWins, keeping)
	m.Invariant("ByKind", func(s *gossipers) bool { return s.hasUpdate() || s.agree() })
	assert.Contains(t, warns(t, m), "ByKind depends on the network becoming empty")

	m = newGossip(highestWins, keeping)
	m.Reachable("Agree", (*gossipers).agree)
	m.Bound("few", func(s *gossipers) bool { return s.Net.Len() < 2 })
	assert.Contains(t, warns(t, m), "kept messages in few")

	m = newGossip(highestWins, keeping, model.Network[gossip]{})
	m.Invariant("Converged", (*gossipers).converged)
	passes(t, m)
}

func TestNetworkAsHistory(t *testing.T) {
	const stays = "delivered messages stay"
	m := newGossip(highestWins, keeping)
	m.Bound("small", func(s *gossipers) bool { return !s.has(func(g gossip) bool { return g.Value > 1 }) })
	m.Invariant("Announced", func(s *gossipers) bool { return s.Nodes[0].Value == 0 || s.hasUpdate() })
	m.Invariant("WasSent", func(s *gossipers) bool {
		return s.Nodes[0].Value == 0 || s.has(func(g gossip) bool { return g.Value == s.Nodes[0].Value })
	})
	m.Invariant("Counted", func(s *gossipers) bool {
		return s.Net.Len() == model.Count(s.Nodes[:], func(n gossiper) bool { return n.Wrote })
	})
	m.Invariant("NotEmpty", func(s *gossipers) bool { return !s.Nodes[0].Wrote || !s.isQuiet() })
	m.Invariant("Two", func(s *gossipers) bool { return !s.Nodes[0].Wrote || !s.Nodes[1].Wrote || s.Net.Len() >= 2 })
	m.Invariant("FromFirst", func(s *gossipers) bool {
		return !s.Nodes[0].Wrote || slices.ContainsFunc(slices.Collect(s.Net.All()), func(e model.Envelope[gossip]) bool { return e.From == 0 })
	})
	m.StepInvariant("Grows", func(before, after *gossipers) bool { return after.Net.Len() >= before.Net.Len() })
	assert.Contains(t, passes(t, m), stays)

	m = newGossip(highestWins, keeping)
	m.Reachable("Agree", (*gossipers).agree)
	assert.NotContains(t, passes(t, m), stays)
}

func TestLimitThatIsNotReached(t *testing.T) {
	for _, opt := range []checker.Options{{MaxDistinct: 1000}, {MaxDepth: 100}} {
		m := newGossip(firstWins, model.Network[gossip]{})
		m.LeadsTo("Claim", (*gossipers).isQuiet, (*gossipers).agree)
		_, err := m.Check(opt)
		assert.ErrorContains(t, err, "violates Claim")
	}
}
