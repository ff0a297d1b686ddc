package gallery

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

// protocol is a model, with its bug and its expected state counts for some values of one constant.
type protocol struct {
	name, constant string
	states         map[int]int
	bug, violates  string
	check          func(c *model.Config) (*model.Result, error)
}

func checkOf[S any](build func(*model.Config) *model.Model[S]) func(*model.Config) (*model.Result, error) {
	return func(c *model.Config) (*model.Result, error) { return build(c).Check(checker.Options{Workers: 1}) }
}

// The expected counts come from running TLC on the TLA+ examples, and Stateright for the register. That of the payment
// was counted by hand. Each bug is checked with the smallest value of the constant.
var protocols = []protocol{
	{"alternatingbit", "capacity", map[int]int{2: 240}, "no-wait", "NothingSkipped", checkOf(AlternatingBit)},
	{"bakery", "inductive", map[int]int{0: 2303, 1: 655_200}, "ignore-flag", "Inductive", checkOf(bakery)},
	{"btree", "keys", map[int]int{3: 21_364, 4: 374_727}, "swap-halves", "Ordered", checkOf(BTree)},
	{"changroberts", "nodes", map[int]int{3: 137}, "forward-all", "OneWinner", checkOf(ChangRoberts)},
	{"coffeecan", "beans", map[int]int{100: 5150, 1000: 501_500}, "return-black", "KeepsParity", checkOf(coffeeCan)},
	{"ewd840", "nodes", map[int]int{3: 302, 6: 36_990}, "stay-white", "Sound", checkOf(EWD840)},
	{"ewd998", "nodes", map[int]int{2: 6876, 3: 1_520_618}, "stay-white", "Sound", checkOf(EWD998)},
	{"lamportmutex", "clocks", map[int]int{3: 10_209, 6: 724_274}, "ignore-ties", "Exclusive", checkOf(LamportMutex)},
	{"multipaxos", "commands", map[int]int{1: 2628, 2: 343_796}, "answer-late", "Linearizable", checkOf(multiPaxos)},
	{"nano", "hashes", map[int]int{3: 3003, 4: 530_587}, "wrong-key", "Signed", checkOf(nano)},
	{"paxos", "ballots", map[int]int{2: 3921, 3: 185_369}, "ignore-votes", "Agreement", checkOf(Paxos)},
	{"payment", "", map[int]int{0: 13}, "refund-each-try", "NoLoss", checkOf(Payment)},
	{"peterson", "", map[int]int{0: 42}, "take-turn", "Exclusive", checkOf(Peterson)},
	{"readerswriters", "actors", map[int]int{3: 21_527}, "ignore-readers", "Exclusive", checkOf(ReadersWriters)},
	{"register", "clients", map[int]int{2: 16_668, 3: 1_194_428}, "ignore-promises", "Linearizable", checkOf(PaxosRegister)},
	{"tokenring", "nodes", map[int]int{4: 256, 6: 46_656}, "two-values", "OneToken", checkOf(TokenRing)},
	{"twophase", "participants", map[int]int{3: 288, 7: 296_448, 8: 1_745_408, 9: 10_340_352}, "skip-vote", "Consistent", checkOf(TwoPhase)},
}

func TestRaft(t *testing.T) {
	modeltest.Check(t, Raft(model.Configure(map[string]int{"messages": 2}, "")))
	_, err := Raft(model.Configure(nil, "vote-twice")).Check(checker.Options{})
	require.ErrorContains(t, err, "violates OneLeader")
}

// BenchmarkRaft checks some sizes without and with symmetry.
func BenchmarkRaft(b *testing.B) {
	for _, size := range []struct{ servers, terms, messages int }{{3, 2, 7}, {4, 1, 7}, {5, 1, 4}} {
		for symmetric := range 2 {
			constants := map[string]int{"servers": size.servers, "terms": size.terms, "messages": size.messages, "symmetric": symmetric}
			b.Run(fmt.Sprint("servers=", size.servers, "/symmetric=", symmetric), func(b *testing.B) {
				for b.Loop() {
					r, err := Raft(model.Configure(constants, "")).Check(checker.Options{Workers: 1})
					require.NoError(b, err)
					b.ReportMetric(float64(r.Safety.Distinct), "states")
				}
			})
		}
	}
}

// BenchmarkSymmetry checks nodes that count and may greet one other node, with as many phases as keep the size similar.
func BenchmarkSymmetry(b *testing.B) {
	type node struct {
		Phase   int
		Greeted model.Set[model.Actor]
	}
	type state struct {
		Nodes   []node `model:"by=Actor"`
		Network model.Network[bool]
	}
	for _, size := range [][2]int{{3, 36}, {4, 12}, {5, 7}, {6, 4}, {7, 3}, {8, 3}} {
		for symmetric := range 2 {
			b.Run(fmt.Sprint("nodes=", size[0], "/symmetric=", symmetric), func(b *testing.B) {
				for b.Loop() {
					m, all := model.New("greetings", state{Nodes: make([]node, size[0])}).Strict(), model.Range[model.Actor](size[0])
					m.Assume("sampled symmetry", "no function compares two actors by their order")
					nodes := model.NewActors(m, func(s *state) []node { return s.Nodes }, func(s *state) *model.Network[bool] { return &s.Network })
					nodes.Action("Count", func(n *node, _ *model.Outbox[bool]) bool { n.Phase++; return n.Phase < size[1] })
					model.ActorAction(nodes, "Greet", all, func(n *node, to model.Actor, out *model.Outbox[bool]) bool {
						out.Send(to, true)
						return n.Phase == 0 && to != out.Self
					})
					nodes.Receive("Receive", func(n *node, e model.Envelope[bool], _ *model.Outbox[bool]) bool { return n.Greeted.Add(e.From) })
					m.Bound("OneGreeting", func(s *state) bool {
						return s.Network.Len()+model.Count(s.Nodes, func(n node) bool { return n.Greeted.Len() > 0 }) <= 1
					})
					m.Invariant("Counts", func(s *state) bool { return model.Count(s.Nodes, func(n node) bool { return n.Phase >= size[1] }) == 0 })
					if symmetric > 0 {
						model.Symmetric(m, all)
					}
					r, err := m.Check(checker.Options{Workers: 1})
					require.NoError(b, err)
					b.ReportMetric(float64(r.Safety.Distinct), "states")
				}
			})
		}
	}
}

func (p protocol) configure(n int, bug string) *model.Config {
	if p.constant == "" {
		return model.Configure(nil, bug)
	}
	return model.Configure(map[string]int{p.constant: n}, bug)
}

// BenchmarkGallery checks each model at its second size. The time includes checks-s, for the checks of the model itself.
func BenchmarkGallery(b *testing.B) {
	for _, p := range protocols {
		sizes := slices.Sorted(maps.Keys(p.states))
		n := sizes[min(1, len(sizes)-1)]
		b.Run(p.name, func(b *testing.B) {
			for b.Loop() {
				r, err := p.check(p.configure(n, ""))
				require.NoError(b, err, "%s", r)
				require.EqualValues(b, p.states[n], r.Safety.Distinct)
				b.ReportMetric(float64(r.Safety.Distinct), "states")
				b.ReportMetric(r.Safety.CheckSeconds, "checks-s")
			}
		})
	}
}

var large = flag.Bool("large", false, "also check the models with more than 25,000 states")

func TestGallery(t *testing.T) {
	for _, p := range protocols {
		sizes := slices.Sorted(maps.Keys(p.states))
		for _, n := range sizes {
			if p.states[n] > 25_000 && !*large {
				continue
			}
			t.Run(fmt.Sprint(p.name, "/", n), func(t *testing.T) {
				r, err := p.check(p.configure(n, ""))
				require.NoError(t, err, "%s", r)
				require.EqualValues(t, p.states[n], r.Safety.Distinct)
			})
		}
		t.Run(p.name+"/"+p.bug, func(t *testing.T) {
			_, err := p.check(p.configure(sizes[0], p.bug))
			require.ErrorContains(t, err, "violates "+p.violates)
		})
	}
}
