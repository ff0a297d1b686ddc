package gallery

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
)

// These are models of the TLA+ examples as actors, with the constants and the counts that are published there.
var published = []struct {
	name   string
	states int
	check  func(*model.Config) (*model.Result, error)
}{
	{"SlushSmall", 274_678, checkOf(slush)},
	{"EWD998PCal", 321_370, checkOf(safra)},
	{"MCLamportMutex", 724_274, checkOf(mutexOfActors)},
	{"PaxosCommit", 1_321_761, checkOf(paxosCommit)},
}

func BenchmarkPublished(b *testing.B) {
	for _, p := range published {
		b.Run(p.name, func(b *testing.B) {
			for b.Loop() {
				r, err := p.check(nil)
				require.NoError(b, err, "%s", r)
				require.EqualValues(b, p.states, r.Safety.Distinct)
				b.ReportMetric(float64(r.Safety.Distinct), "states")
			}
		})
	}
}

func TestMutexOfActors(t *testing.T) {
	r, err := mutexOfActors(model.Configure(map[string]int{"clocks": 3}, "")).Check(checker.Options{})
	require.NoError(t, err)
	require.EqualValues(t, 10_209, r.Safety.Distinct) // as in TLC
}

func mutexOfActors(c *model.Config) *model.Model[Mutex] {
	type outbox = model.Outbox[Note]
	clocks := c.Int("clocks", 6)
	m := model.New("lamportmutex", Mutex{[3]Process{{Clock: 1}, {Clock: 1}, {Clock: 1}}, model.Network[Note]{FIFO: true}}).Strict()
	a := model.NewActors(m, func(s *Mutex) []Process { return s.Processes[:] }, func(s *Mutex) *model.Network[Note] { return &s.Network })
	a.Action("Request", func(p *Process, out *outbox) bool {
		p.Acks[out.Self] = true
		out.Broadcast(Note{Time: p.Clock})
		return change(&p.Requests[out.Self], 0, p.Clock)
	})
	a.Receive("Receive", func(p *Process, e model.Envelope[Note], out *outbox) bool {
		if e.Body.Ack {
			p.Acks[e.From] = true
		} else if p.Requests[e.From] = e.Body.Time; !e.Body.Release {
			p.Clock = max(p.Clock, e.Body.Time) + 1
			out.Send(e.From, Note{Ack: true})
		}
		return true
	})
	a.Action("Enter", func(p *Process, out *outbox) bool {
		own := p.Requests[out.Self]
		for other, time := range p.Requests {
			if time != 0 && (time < own || time == own && other < int(out.Self)) {
				return false
			}
		}
		return p.Acks == [3]bool{true, true, true} && change(&p.Inside, false, true)
	})
	a.Action("Leave", func(p *Process, out *outbox) bool {
		p.Requests[out.Self], p.Acks = 0, [3]bool{}
		out.Broadcast(Note{Release: true})
		return change(&p.Inside, true, false)
	})
	m.Bound("clocks", func(s *Mutex) bool {
		return !slices.ContainsFunc(s.Processes[:], func(p Process) bool { return int(p.Clock) > clocks })
	})
	m.Invariant("Exclusive", func(s *Mutex) bool { return model.Count(s.Processes[:], func(p Process) bool { return p.Inside }) <= 1 })
	m.Invariant("BoundedNetwork", func(s *Mutex) bool {
		var queued [3][3]int
		for e := range s.Network.All() {
			if queued[e.From][e.To]++; queued[e.From][e.To] > 3 {
				return false
			}
		}
		return true
	})
	return m
}

type (
	ringNode struct {
		Active, Black bool
		Counter       int
	}
	ringMessage struct {
		Token, Black bool
		Sum          int
	}
	ringState struct {
		Nodes   [3]ringNode `model:"by=Actor"`
		Network model.Network[ringMessage]
	}
)

func safra(*model.Config) *model.Model[ringState] {
	type outbox = model.Outbox[ringMessage]
	var initial []ringState
	for _, active := range model.Tuples([]bool{false, true}, 3) {
		var s ringState
		for i := range s.Nodes {
			s.Nodes[i] = ringNode{Active: active[i], Black: true}
		}
		s.Network.Send(1, 0, ringMessage{Token: true, Black: true})
		initial = append(initial, s)
	}
	m := model.New("safra", initial...).Strict()
	a := model.NewActors(m, func(s *ringState) []ringNode { return s.Nodes[:] }, func(s *ringState) *model.Network[ringMessage] { return &s.Network })
	model.ActorAction(a, "Send", model.Range[model.Actor](3), func(n *ringNode, to model.Actor, out *outbox) bool {
		n.Counter++
		out.SendAnonymously(to, ringMessage{})
		return n.Active && to != out.Self
	})
	a.Action("Deactivate", func(n *ringNode, _ *outbox) bool {
		n.Active = false
		return true
	})
	a.Receive("Receive", func(n *ringNode, e model.Envelope[ringMessage], out *outbox) bool {
		token := ringMessage{true, n.Black || e.Body.Black, e.Body.Sum + n.Counter}
		switch n.Black = !e.Body.Token; {
		case !e.Body.Token:
			n.Active, n.Counter = true, n.Counter-1
			return true
		case out.Self == 0:
			out.Send(2, ringMessage{Token: true})
			return token.Black || token.Sum != 0
		}
		out.Send(out.Self-1, token)
		return !n.Active
	}).Waits()
	m.Bound("counters", func(s *ringState) bool {
		return !slices.ContainsFunc(s.Nodes[:], func(n ringNode) bool { return n.Counter >= 3 })
	})
	m.Invariant("Counted", func(s *ringState) bool {
		return s.Nodes[0].Counter+s.Nodes[1].Counter+s.Nodes[2].Counter == s.Network.Len()-1
	})
	return m
}

type (
	// slushNode runs two processes. Its sample is always the two other nodes.
	slushNode struct {
		Color, Responder, Sampler string
		Sampled                   bool
	}
	slushMessage struct {
		Reply bool
		Color string
	}
	slushState struct {
		Nodes   [3]slushNode `model:"by=Actor"`
		Client  string
		Network model.Network[slushMessage]
	}
)

// slush needs ordinary actions for the steps that look at the whole network, or at all nodes.
func slush(*model.Config) *model.Model[slushState] {
	type outbox = model.Outbox[slushMessage]
	type envelope = model.Envelope[slushMessage]
	start, all := slushNode{Responder: "loop", Sampler: "colorless"}, model.Range[model.Actor](3)
	m := model.New("slush", slushState{Nodes: [3]slushNode{start, start, start}, Client: "loop"}).Strict()
	a := model.NewActors(m, func(s *slushState) []slushNode { return s.Nodes[:] }, func(s *slushState) *model.Network[slushMessage] { return &s.Network })
	over := func(s *slushState) bool {
		return s.Network.Len() == 0 && model.Count(s.Nodes[:], func(n slushNode) bool { return n.Sampler == "done" }) == len(all)
	}
	waiting := func(s *slushState, to model.Actor, reply bool) (colors []string) {
		for e := range s.Network.All() {
			if e.To == to && e.Body.Reply == reply {
				colors = append(colors, e.Body.Color)
			}
		}
		return colors
	}
	model.Action(m, "Await", all, func(s *slushState, self model.Actor) bool {
		n := &s.Nodes[self]
		if over(s) {
			return n.Responder == "loop" && change(&n.Responder, "loop", "done") || change(&n.Responder, "wait", "loop")
		}
		if n.Responder == "wait" {
			n.Responder = "respond"
			return len(waiting(s, self, false)) > 0
		}
		return change(&n.Responder, "loop", "wait")
	})
	a.Receive("Respond", func(n *slushNode, e envelope, out *outbox) bool {
		if n.Color == "" {
			n.Color = e.Body.Color
		}
		out.Send(e.From, slushMessage{true, n.Color})
		return !e.Body.Reply && change(&n.Responder, "respond", "loop")
	}).Waits()
	a.Action("Sample", func(n *slushNode, out *outbox) bool {
		next := map[string]string{"colorless": "loop", "loop": "query", "query": "tally", "finish": "done"}[n.Sampler]
		if next == "query" && n.Sampled {
			next = "finish"
		} else if next == "tally" {
			out.Broadcast(slushMessage{false, n.Color})
		}
		n.Sampler = next
		return next != "" && n.Color != ""
	})
	model.Action(m, "Tally", all, func(s *slushState, self model.Actor) bool {
		n, colors := &s.Nodes[self], waiting(s, self, true)
		if len(colors) < 2 {
			return false
		}
		if colors[0] == colors[1] {
			n.Color = colors[0]
		}
		s.Network.Drop(func(e envelope) bool { return e.To == self && e.Body.Reply })
		n.Sampled = true
		return change(&n.Sampler, "tally", "loop")
	})
	m.Action("Client", func(s *slushState) bool {
		if slices.ContainsFunc(s.Nodes[:], func(n slushNode) bool { return n.Color == "" }) {
			return change(&s.Client, "loop", "assign")
		}
		return change(&s.Client, "loop", "done")
	})
	model.Action(m, "Assign", model.Pairs(all, []string{"red", "blue"}), func(s *slushState, p model.Pair[model.Actor, string]) bool {
		if n := &s.Nodes[p.A]; n.Color == "" {
			n.Color = p.B
		}
		return change(&s.Client, "assign", "loop")
	})
	m.Invariant("Colors", func(s *slushState) bool {
		return !slices.ContainsFunc(s.Nodes[:], func(n slushNode) bool { return n.Color != "" && n.Color != "red" && n.Color != "blue" })
	})
	return m
}

type (
	commitVote struct {
		Promised, Ballot int
		Value            Phase // working for none
	}
	// commitNode is a resource manager, an acceptor with a vote for each manager, or the leader.
	commitNode struct {
		Phase Phase
		Votes [2]commitVote
	}
	commitMessage struct {
		Kind     string
		Instance int
		Vote     commitVote
	}
	commitState struct {
		Nodes   [6]commitNode `model:"by=Actor"`
		Network model.Network[commitMessage]
	}
)

// paxosCommit never removes a message. Its leader has no state, and reads all messages in ordinary actions.
func paxosCommit(*model.Config) *model.Model[commitState] {
	type outbox = model.Outbox[commitMessage]
	const leader = 5
	managers, acceptors := []model.Actor{0, 1}, []model.Actor{2, 3, 4}
	m := model.New("paxoscommit", commitState{Network: model.Network[commitMessage]{Duplicating: true}}).Strict()
	m.Assume("unhandled 1b", "Phase2a reads it in the network")
	m.Assume("unhandled 2b", "Decide reads it in the network")
	a := model.NewActors(m, func(s *commitState) []commitNode { return s.Nodes[:] }, func(s *commitState) *model.Network[commitMessage] { return &s.Network })
	toAcceptors := func(out *outbox, message commitMessage) {
		for _, to := range acceptors {
			out.Send(to, message)
		}
	}
	model.ActorAction(a, "Choose", []Phase{prepared, aborted}, func(n *commitNode, value Phase, out *outbox) bool {
		toAcceptors(out, commitMessage{"2a", int(out.Self), commitVote{Value: value}})
		return slices.Contains(managers, out.Self) && change(&n.Phase, working, value)
	})
	model.ActorAction(a, "Phase1a", []int{0, 1}, func(_ *commitNode, instance int, out *outbox) bool {
		toAcceptors(out, commitMessage{Kind: "1a", Instance: instance})
		return out.Self == leader
	})
	a.Receive("Receive", func(n *commitNode, e model.Envelope[commitMessage], out *outbox) bool {
		switch got, vote := e.Body, &n.Votes[e.Body.Instance]; {
		case got.Kind == "decision":
			n.Phase = got.Vote.Value
		case got.Kind == "1a" && vote.Promised == 0:
			vote.Promised = 1
			out.Send(leader, commitMessage{"1b", got.Instance, *vote})
		case got.Kind == "2a" && vote.Promised <= got.Vote.Ballot:
			*vote = commitVote{got.Vote.Ballot, got.Vote.Ballot, got.Vote.Value}
			out.Send(leader, commitMessage{"2b", got.Instance, *vote})
		default:
			return false
		}
		return true
	})
	model.Action(m, "Phase2a", model.Pairs([]int{0, 1}, acceptors), func(s *commitState, p model.Pair[int, model.Actor]) bool {
		instance, absent := p.A, p.B
		promises, value := 0, aborted
		for e := range s.Network.All() {
			switch got := e.Body; {
			case got.Instance != instance:
			case got.Kind == "2a" && e.From == leader:
				return false
			case got.Kind == "1b" && e.From != absent:
				if promises++; got.Vote.Value != working {
					value = got.Vote.Value
				}
			}
		}
		if promises < 2 {
			return false
		}
		s.Network.Broadcast(leader, acceptors, commitMessage{"2a", instance, commitVote{Ballot: 1, Value: value}})
		return true
	})
	model.Action(m, "Decide", []Phase{committed, aborted}, func(s *commitState, decision Phase) bool {
		var votes [2][aborted + 1][2]int // by instance, value and ballot
		for e := range s.Network.All() {
			if got := e.Body; got.Kind == "2b" {
				votes[got.Instance][got.Vote.Value][got.Vote.Ballot]++
			}
		}
		chosen := func(instance int, value Phase) bool { return slices.Max(votes[instance][value][:]) >= 2 }
		if decision == committed && !(chosen(0, prepared) && chosen(1, prepared)) || decision == aborted && !chosen(0, aborted) && !chosen(1, aborted) {
			return false
		}
		s.Network.Broadcast(leader, managers, commitMessage{Kind: "decision", Vote: commitVote{Value: decision}})
		return true
	})
	m.Invariant("Consistent", func(s *commitState) bool {
		a, b := s.Nodes[0].Phase, s.Nodes[1].Phase
		return min(a, b) != committed || max(a, b) != aborted
	})
	return m
}
