package core

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// plainLink plays two followers without pipelining, and writers, on a virtual clock.
type plainLink struct {
	*rig
	trips     map[ConnID]Ticks // by follower
	due       map[Ticks][]Input
	proposed  map[ClientID]Ticks
	latencies []Ticks
	// again makes each writer write again this long after its commit; 0: never.
	again Ticks
}

func newPlainLink(t *testing.T, trip2, trip3 Ticks) *plainLink {
	l := &plainLink{
		rig: newRig(t, file(0, NoReplica, NoReplica), nil).lead(), trips: map[ConnID]Ticks{2: trip2, 3: trip3},
		due: map[Ticks][]Input{}, proposed: map[ClientID]Ticks{},
	}
	l.fetchAt(l.now+1, 2, 0, UnknownOffset)
	l.fetchAt(l.now+1, 3, 0, UnknownOffset)
	return l
}

func (l *plainLink) fetchAt(at Ticks, from ConnID, offset, hw Offset) {
	m := &Message{Kind: Fetch, To: NoKey, Epoch: l.state().Epoch, Offset: offset, HighWatermark: hw, MaxWait: 500, MaxBytes: 1 << 20}
	if m.From.ID = ReplicaID(from); offset > 0 {
		m.LastEpoch = m.Epoch
	}
	l.due[at] = append(l.due[at], Input{Kind: InputRequest, Conn: from, Message: m})
}

func (l *plainLink) writeAt(at Ticks) {
	id := ClientID(len(l.proposed) + 1)
	l.proposed[id] = at
	l.due[at] = append(l.due[at], Input{Kind: InputAppend, Client: id, Records: [][]byte{{1}}})
}

// median runs for the given time, and returns the median latency of the commits.
func (l *plainLink) median(ticks Ticks) Ticks {
	for range ticks {
		if l.now++; l.now >= l.out.Wake {
			l.apply(Input{})
		}
		for _, in := range l.due[l.now] {
			l.apply(in)
		}
	}
	require.Equal(l.t, Leader, l.state().Role)
	slices.Sort(l.latencies)
	return l.latencies[len(l.latencies)/2]
}

func (l *plainLink) apply(in Input) {
	flush := false
	for _, o := range l.step(in) {
		switch o.Kind {
		case OpFlush:
			flush = true
		case OpSendResponse:
			acked := l.r.lead.voters[o.Conn-1].end
			l.fetchAt(l.now+l.trips[o.Conn], o.Conn, max(o.ReadTo, acked), o.Message.HighWatermark)
		case OpComplete:
			require.Equal(l.t, None, o.Result.Error)
			if l.latencies = append(l.latencies, l.now-l.proposed[o.Client]); l.again > 0 {
				l.writeAt(l.now + l.again)
			}
		}
	}
	if flush {
		l.apply(Input{Kind: InputFlushed, Flush: l.r.log.lastFlush, End: l.r.log.end})
	}
}

// If the leader answered every fetch at once, random writes would take 1.5 round trips, and repeating writers 2.
func TestLatencyWithoutPipelining(t *testing.T) {
	const run = 20_000
	random := func(l *plainLink, gap float64) Ticks {
		r := rand.New(rand.NewPCG(1, 2))
		for at := 1.0; at < run; at += r.ExpFloat64() * gap {
			l.writeAt(l.now + Ticks(at))
		}
		return l.median(run)
	}
	require.LessOrEqual(t, random(newPlainLink(t, 100, 100), 1000), Ticks(100), "rare writes")
	require.LessOrEqual(t, random(newPlainLink(t, 100, 100), 15), Ticks(135), "frequent writes")
	require.LessOrEqual(t, random(newPlainLink(t, 100, 100), 0.5), Ticks(135), "steady load")
	require.LessOrEqual(t, random(newPlainLink(t, 200, 20), 300), Ticks(20), "the near follower never waits for the far one")

	l := newPlainLink(t, 100, 100)
	l.again = 3
	for range 16 {
		l.writeAt(l.now + 1)
	}
	require.LessOrEqual(t, l.median(run), Ticks(105), "writers that wait for each commit")
}
