package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Unset timeouts are derived from the configured ones, which stay unchanged.
func TestTimes(t *testing.T) {
	kafka := Config{ElectionTimeout: 1000, FetchTimeout: 2000, ElectionBackoffMax: 1000, RequestTimeout: 2000, RetryBackoff: 20, MaxFetchWait: 500}
	for _, of := range []struct{ set, want Config }{
		{Config{}, kafka},
		{Config{ElectionTimeout: 150, FetchTimeout: 400}, Config{ElectionTimeout: 150, FetchTimeout: 400, MaxFetchWait: 100}},
		{Config{RequestTimeout: 300}, Config{RequestTimeout: 300, MaxFetchWait: 75}},
		{Config{FetchTimeout: 60_000, RequestTimeout: 60_000}, Config{FetchTimeout: 60_000, RequestTimeout: 60_000}},
		{Config{MaxFetchWait: 3000}, Config{MaxFetchWait: 3000, FetchTimeout: 12_000, RequestTimeout: 12_000}},
		{Config{MaxFetchWait: 1800}, Config{MaxFetchWait: 1800, FetchTimeout: 7200, RequestTimeout: 7200}},
		{Config{MaxFetchWait: 1800, FetchTimeout: 2000, RequestTimeout: 2000}, Config{MaxFetchWait: 1800}},
		{Config{FetchTimeout: 40}, Config{FetchTimeout: 40, MaxFetchWait: 10, RetryBackoff: 10}},
		{Config{FetchTimeout: 2}, Config{FetchTimeout: 2, MaxFetchWait: 1, RetryBackoff: 1}},
	} {
		want := kafka
		for _, p := range [...][2]*Ticks{
			{&want.ElectionTimeout, &of.want.ElectionTimeout}, {&want.FetchTimeout, &of.want.FetchTimeout},
			{&want.RequestTimeout, &of.want.RequestTimeout}, {&want.RetryBackoff, &of.want.RetryBackoff}, {&want.MaxFetchWait, &of.want.MaxFetchWait},
		} {
			if *p[1] != 0 {
				*p[0] = *p[1]
			}
		}
		require.Equal(t, want, of.set.WithTimes())
		require.NoError(t, of.set.CheckTimes())
	}
}

// The error for inconsistent timeouts has both names and both values.
func TestTimesRefused(t *testing.T) {
	for want, set := range map[string]Config{
		"core: a timeout is negative": {AppendLinger: -1},
		"core: MaxFetchWait is 500 and FetchTimeout 400 (ms): followers would abandon a healthy leader that holds a fetch that long. " +
			"Set MaxFetchWait to at most 360, or to 0 for a suitable default": {FetchTimeout: 400, MaxFetchWait: 500},
		"core: MaxFetchWait is 500 and RequestTimeout 500 (ms): followers would abandon a healthy leader that holds a fetch that long. " +
			"Set MaxFetchWait to at most 450, or to 0 for a suitable default": {RequestTimeout: 500, MaxFetchWait: 500},
		"core: FetchTimeout is 1 ms, which is no longer than the shortest fetch wait: want at least 2": {FetchTimeout: 1},
	} {
		require.EqualError(t, set.CheckTimes(), want)
		_, err := New(set, DiskState{}, 0, new(Effects))
		require.EqualError(t, err, want)
	}
}

// A leader caps a replica's fetch wait at its own MaxFetchWait, because a Kafka replica requests 500 ms regardless
// of its fetch timeout. The cap does not apply to other clients.
func TestLeaderBoundsWaits(t *testing.T) {
	g := newRig(t, DiskState{}, func(c *Config) { c.FetchTimeout, c.Voters = 400, voters(1) })
	for _, of := range []struct {
		from ReplicaID
		wait Ticks
	}{{0, 100}, {2, 100}, {NoReplica, 500}} {
		for g.r.hw != g.r.log.end {
			g.flush()
		}
		require.Nil(t, g.ask(of.from, Message{Kind: Fetch, Epoch: g.r.epoch, Offset: g.r.log.end, LastEpoch: g.r.log.lastEpoch(), HighWatermark: g.r.hw, MaxWait: 500}))
		parked := append(g.r.parked, g.r.observers.parked...)
		require.Len(t, parked, 1)
		require.Equal(t, g.now+of.wait, parked[0].deadline)
		g.r.unpark(g.conn)
	}
}
