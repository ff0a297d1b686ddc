package explore

import (
	"iter"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
)

// symmetricRelay is a relay whose properties do not distinguish processes.
type symmetricRelay struct {
	sample.Relay
	groups [][]uint8
	pinger bool   // add an initial state for each ping from one process to another
	forget string // the name of a field that the Permute methods skip
}

func (y *symmetricRelay) Info() *contract.Info {
	info := y.Relay.Info()
	info.Properties[5].Asymmetric = y.pinger
	return info
}

func (y *symmetricRelay) Init(yield func([]sample.RelayR, []sample.RelayM, sample.RelayG)) {
	var list []sample.RelayR
	for i := range y.Processes {
		list = append(list, sample.RelayR{ID: uint8(i)})
	}
	yield(list, nil, sample.RelayG{})
	if !y.pinger {
		return
	}
	for i := range y.Processes {
		for j := range y.Processes {
			if i != j {
				yield(list, []sample.RelayM{{Kind: sample.KindPing, Src: uint8(i), Dst: uint8(j), Seq: 7}}, sample.RelayG{})
			}
		}
	}
}

func (y *symmetricRelay) CheckPair(a, b *sample.RelayR) contract.Props {
	return y.Relay.CheckPair(a, b) | y.Relay.CheckPair(b, a)
}

func (y *symmetricRelay) Interchangeable() [][]uint8 { return y.groups }

func (y *symmetricRelay) PermuteProcess(p contract.Perm, r *sample.RelayR) sample.RelayR {
	q := *r
	q.ID = p[r.ID]
	if r.Waiting != 0 && y.forget != "waiting" {
		q.Waiting = p[r.Waiting-1] + 1
	}
	if y.forget != "heard" {
		for i := range y.Processes {
			q.Heard[p[i]] = r.Heard[i]
		}
	}
	return q
}

func (y *symmetricRelay) PermuteMessage(p contract.Perm, m *sample.RelayM) sample.RelayM {
	if y.forget == "source" {
		return sample.RelayM{Kind: m.Kind, Src: m.Src, Dst: p[m.Dst], Seq: m.Seq}
	}
	return sample.RelayM{Kind: m.Kind, Src: p[m.Src], Dst: p[m.Dst], Seq: m.Seq}
}

func (y *symmetricRelay) PermuteGhost(p contract.Perm, g *sample.RelayG) sample.RelayG {
	q := *g
	if y.forget != "ghost" {
		for i := range y.Processes {
			q.Highest[p[i]] = g.Highest[i]
		}
	}
	return q
}

// SymmetricRelays returns small Systems that declare symmetry.
func SymmetricRelays() iter.Seq2[string, contract.System[sample.RelayR, sample.RelayM, sample.RelayG]] {
	all := [][]uint8{{0, 1, 2}}
	return func(yield func(string, contract.System[sample.RelayR, sample.RelayM, sample.RelayG]) bool) {
		_ = yield("two", &symmetricRelay{groups: [][]uint8{{1, 0}}, Processes: 2, InFlight: 2, MaxSeq: 2, Budgets: [4]uint8{0, 1, 1, 1}}) &&
			yield("three", &symmetricRelay{groups: all, Processes: 3, InFlight: 2, MaxSeq: 1}) &&
			yield("pinged", &symmetricRelay{groups: all, pinger: true, Processes: 3, InFlight: 1, MaxSeq: 1, Budgets: [4]uint8{0, 0, 1, 0}}) &&
			yield("some", &symmetricRelay{groups: [][]uint8{{0}, {1, 2}}, Processes: 3, Conn: true, InFlight: 2, MaxSeq: 1}) &&
			yield("none", &symmetricRelay{Processes: 3, InFlight: 1, MaxSeq: 1, Budgets: [4]uint8{0, 0, 1, 1}}) &&
			yield("mutated", &symmetricRelay{groups: [][]uint8{{0, 1}}, Processes: 2, CountTwice: true, InFlight: 2, MaxSeq: 1, Budgets: [4]uint8{0, 1, 0, 0}})
	}
}
