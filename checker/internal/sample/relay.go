package sample

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
)

// Relay is a small test System that uses every feature of the interface; it is not a real protocol. Processes ping
// each other and count responses, messages are lost and duplicated, and a process may forget its state.
type Relay struct {
	Conn      bool // one message in flight for each pair
	Immediate bool // a ping and its answer are one step
	InFlight  int
	MaxSeq    uint8
	Budgets   [4]uint8 // limits: forget, lose, double
	Processes int
	// mutations
	CountTwice bool // a bug: an unexpected response is counted too
	Panics     bool
}

type RelayR struct {
	ID, Seq, Waiting, Phase uint8
	Heard                   [3]uint8
	Spare                   uint8
}

type RelayM struct{ Kind, Src, Dst, Seq uint8 }

type RelayG struct {
	Highest [3]uint8
	Answers uint8
}

const (
	relayPing contract.ActionID = iota
	relayBoth
	relayForget
	relayHandlePing
	relayIgnorePing
	relayHandlePong
	relayLose
	relayDouble
)

const (
	relaySeqSeen contract.Props = 1 << iota
	relayNotBothWait
	relayAnswersBounded
	relayAnswered
	_
	relayLagging
)

const (
	KindPing uint8 = iota + 1
	KindPong
)

func (y *Relay) Info() *contract.Info {
	return &contract.Info{
		Name:    "relay",
		Actions: []string{"Ping", "PingBoth", "Forget", "HandlePing", "IgnorePing", "HandlePong", "Lose", "Double"},
		Properties: []contract.Property{
			{Name: "SeqSeen", Kind: contract.Invariant, Doc: "no process is ahead of what the ghosts saw"},
			{Name: "NotAllWait", Kind: contract.Invariant, Doc: "two processes do not have the last number both", Restates: "HandlePong"},
			{Name: "AnswersBounded", Kind: contract.Always, Doc: "no more answers than are asked for"},
			{Name: "Answered", Kind: contract.Sometimes},
			{Name: "Impossible", Kind: contract.Sometimes},
			{Name: "Lagging", Kind: contract.Invariant, Doc: "the first to ask is the first to be answered"},
		},
		Budgets: []contract.BudgetInfo{{}, {Name: "forget", Limit: y.Budgets[1]}, {Name: "lose", Limit: y.Budgets[2]}, {Name: "double", Limit: y.Budgets[3]}},
		Words:   map[string][]string{"phase": {"idle", "asking"}},
		Bounds:  []string{"seq"}, Processes: []string{"A", "B", "C"}[:y.Processes], MaxInFlight: y.InFlight,
	}
}

func (y *Relay) Init(yield func([]RelayR, []RelayM, RelayG)) {
	var list []RelayR
	for i := range y.Processes {
		list = append(list, RelayR{ID: uint8(i)})
	}
	yield(list, nil, RelayG{})
	list[0].Phase = 1
	yield(list, []RelayM{{KindPing, 0, 1, 7}}, RelayG{})
}

func (y *Relay) Local(r *RelayR, b contract.Budget, out *contract.Steps[RelayR, RelayM]) {
	if y.Panics && r.Seq == 1 {
		panic("the model does not fit")
	}
	if b > 0 && y.Budgets[b] == 0 {
		panic("asked for a budget that the model does not have")
	}
	switch b {
	case 0:
		if r.Waiting != 0 {
			return
		}
		if r.Seq == y.MaxSeq {
			out.Stopped(0)
			return
		}
		for j := range uint8(y.Processes) {
			if j == r.ID {
				continue
			}
			e := out.Add()
			e.Instance = contract.Instance{Action: relayPing, Args: uint32(j)}
			e.Next = *r
			e.Next.Waiting = j + 1
			e.Sends[0], e.SendN = RelayM{KindPing, r.ID, j, r.Seq}, 1
		}
		if y.Processes == 3 && r.Phase == 0 {
			e := out.Add()
			e.Instance = contract.Instance{Action: relayBoth}
			e.Next = *r
			e.Next.Phase = 2
			for j := range uint8(3) {
				if j != r.ID {
					e.Sends[e.SendN] = RelayM{KindPing, r.ID, j, 9}
					e.SendN++
				}
			}
		}
	case 1:
		if r.Waiting != 0 || r.Heard != [3]uint8{} {
			e := out.Add()
			e.Instance = contract.Instance{Action: relayForget}
			e.Next = RelayR{ID: r.ID, Seq: r.Seq, Phase: r.Phase}
			e.Observe = true
		}
	}
}

func (y *Relay) Deliver(r *RelayR, m *RelayM, out *contract.Steps[RelayR, RelayM]) {
	switch m.Kind {
	case KindPing:
		e := out.Add()
		e.Instance = contract.Instance{Action: relayHandlePing, Args: uint32(m.Src)}
		e.Next = *r
		e.Next.Heard[m.Src] = max(r.Heard[m.Src], m.Seq)
		e.Sends[0], e.SendN = RelayM{KindPong, m.Dst, m.Src, m.Seq}, 1
		e = out.Add()
		e.Instance = contract.Instance{Action: relayIgnorePing, Args: uint32(m.Src)}
		e.Next = *r
		e.Keep = m.Seq == 7 && !y.Immediate
	case KindPong:
		if r.Waiting == m.Src+1 && r.Seq == m.Seq || y.CountTwice {
			e := out.Add()
			e.Instance = contract.Instance{Action: relayHandlePong, Args: uint32(m.Src)}
			e.Next = *r
			e.Next.Waiting = 0
			e.Next.Seq = min(r.Seq+1, y.MaxSeq)
			e.Observe = true
			e.Reached = relayAnswered
		}
	}
}

func (y *Relay) Network(m *RelayM, out *contract.Fates[RelayM]) {
	out.List = append(out.List,
		contract.Fate[RelayM]{Instance: contract.Instance{Action: relayLose}, Budget: 2},
		contract.Fate[RelayM]{Instance: contract.Instance{Action: relayDouble}, Budget: 3, Becomes: [2]RelayM{*m, *m}, N: 2})
}

func (y *Relay) Route(m *RelayM) contract.Route {
	r := contract.Route{Dst: m.Dst, Immediate: y.Immediate && m.Seq != 7}
	if y.Conn {
		r.Conn = uint16(1 + m.Src*3 + m.Dst)
		if m.Kind == KindPong {
			r.Conn = uint16(1 + m.Dst*3 + m.Src)
		}
	}
	return r
}

func (y *Relay) Observe(g *RelayG, v *contract.View[RelayR]) contract.Props {
	a := v.P[v.Actor]
	g.Highest[a.ID] = max(g.Highest[a.ID], a.Seq)
	if a.Seq == v.Old.Seq {
		if a.Waiting == v.Old.Waiting {
			return relayAnswersBounded // an unexpected pong
		}
		return 0
	}
	g.Answers++
	total := 0
	for _, p := range v.P[:v.N] {
		total += int(p.Seq)
	}
	if int(g.Answers) > total {
		return relayAnswersBounded
	}
	return 0
}

func (y *Relay) CheckOne(r *RelayR, g *RelayG) contract.Props {
	if r.Seq > g.Highest[r.ID] {
		return relaySeqSeen
	}
	if r.Phase == 1 && r.Seq == 0 && g.Answers >= 1 { // only the steps of other processes can make this true
		return relayLagging
	}
	return 0
}

func (y *Relay) CheckPair(a, b *RelayR) contract.Props {
	if a.Seq == y.MaxSeq && b.Seq == y.MaxSeq && a.Phase == 1 {
		return relayNotBothWait
	}
	return 0
}

func (y *Relay) DescribeProcess(r *RelayR) []contract.Field {
	return []contract.Field{{Path: "seq", Value: fmt.Sprint(r.Seq)}, {Path: "waiting", Value: fmt.Sprint(r.Waiting)}, {Path: "heard", Value: fmt.Sprint(r.Heard)}}
}

func (y *Relay) DescribeMessage(m *RelayM) string {
	return fmt.Sprintf("%s %c->%c %d", []string{"", "ping", "pong"}[m.Kind], 'A'+m.Src, 'A'+m.Dst, m.Seq)
}

func (y *Relay) DescribeGhost(g *RelayG) []contract.Field {
	return []contract.Field{{Path: "highest", Value: fmt.Sprint(g.Highest)}}
}

func (y *Relay) Env(processes []*RelayR, network []*RelayM, g *RelayG) map[string]any {
	env := map[string]any{"inFlight": len(network), "answers": int(g.Answers), "phase": "idle"}
	for _, r := range processes {
		if r.Waiting > 0 {
			env["phase"] = "asking"
		}
	}
	for _, r := range processes {
		env[string(rune('A'+r.ID))] = map[string]any{"seq": int(r.Seq), "waiting": int(r.Waiting)}
	}
	return env
}

func SimulatedRelay() *Relay {
	return &Relay{Processes: 3, Conn: true, InFlight: 2, MaxSeq: 2, Budgets: [4]uint8{0, 1, 1, 1}}
}
