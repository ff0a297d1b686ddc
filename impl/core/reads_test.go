package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// readsOver gives a leader one read every 5 ms for three seconds. The other voters answer after their round trips. It
// returns the latency of each read that was served, and the most requests in flight to one voter.
func readsOver(t *testing.T, window int, trips ...Ticks) (took []Ticks, inFlight int) {
	g := newRig(t, DiskState{}, func(c *Config) {
		c.Voters, c.FetchWindow, c.FetchTimeout = voters(1, 2, 3, 4, 5)[:1+len(trips)], window, 60_000
	})
	due, open := map[Ticks][]Op{}, map[ReplicaID]int{}
	collect := func() {
		for _, o := range g.out.Ops {
			switch o.Kind {
			case OpSendRequest:
				at := g.now + trips[o.Peer-2]
				due[at] = append(due[at], o)
				if o.Message.Read > 0 {
					open[o.Peer]++
					inFlight = max(inFlight, open[o.Peer])
				}
			case OpComplete:
				require.Equal(t, Result{Offset: 1}, o.Result)
				took = append(took, g.now-Ticks(o.Client))
			}
		}
	}
	advance := func() {
		if g.now++; g.now >= g.out.Wake {
			g.step(Input{})
			collect()
		}
		for _, o := range due[g.now] {
			if o.Message.Read > 0 {
				open[o.Peer]--
			}
			g.answer(&o, Message{Epoch: o.Message.Epoch, Leader: NoReplica, Granted: true})
			collect()
		}
	}
	for g.state().Role != Leader {
		advance()
	}
	g.flush()
	for i := range trips {
		g.ask(ReplicaID(i+2), Message{Kind: Fetch, Epoch: g.state().Epoch, Offset: 1, LastEpoch: g.state().Epoch})
	}
	for ms := range 3000 {
		if advance(); ms%5 == 0 {
			g.step(Input{Kind: InputRead, Client: ClientID(g.now)})
			collect()
		}
	}
	require.Greater(t, len(took), 500)
	return took, inFlight
}

// A read takes the round trip to the nearest majority, however far the other voters are.
func TestReadsOverlap(t *testing.T) {
	const trip = Ticks(200)
	took, inFlight := readsOver(t, MaxFetchWindow, 10, trip, 300, 900)
	for _, latency := range took[len(took)/2:] {
		require.GreaterOrEqual(t, latency, trip)
		require.LessOrEqual(t, latency, trip*9/8)
	}
	require.Equal(t, maxRounds, inFlight)
}

func TestOneReadRoundAtATime(t *testing.T) {
	_, inFlight := readsOver(t, MaxFetchWindow, 1, 200)
	require.Equal(t, 1, inFlight, "a majority is near")
	_, inFlight = readsOver(t, 0, 200, 200)
	require.Equal(t, 1, inFlight, "pipelining is off")
}
