//go:build unix

package bench

import (
	"cmp"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/bench/internal/workload"
	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/history"
	"github.com/quorate/quorate/traces/judge"
)

// Each of these inputs has two sizes, a factor of ten apart. Similar rates show that the cost is linear.

// storeLoad describes the looping clients of a correct store. A call takes about 1,000 units of time.
type storeLoad struct {
	name               string
	ops, clients, keys int
	values             int     // 0 if each write has its own, and otherwise some are compare-and-sets
	timeouts           float64 // their share of the calls
	tick               int64   // of the recorded clock
}

// history returns the calls in the order of their returns.
func (l storeLoad) history() *history.Objects {
	type call struct {
		linear.ObjectOp
		effect int64
	}
	r, calls, free := rand.New(rand.NewPCG(1, 1)), make([]call, l.ops), make([]int64, l.clients)
	for i := range calls {
		client, took := i%l.clients, 3+int64(1000*r.ExpFloat64())
		c := &calls[i]
		c.Client, c.Key, c.Call, c.Return = int32(client), fmt.Sprint(r.IntN(l.keys)), free[client], free[client]+took
		if c.effect = c.Call + 1 + r.Int64N(took-1); r.Float64() < l.timeouts {
			c.Outcome, c.Return = linear.Unknown, c.Return+20_000
		}
		free[client] = c.Return + 1
	}
	slices.SortFunc(calls, func(a, b call) int { return cmp.Compare(a.effect, b.effect) })
	state := map[string]string{}
	for i := range calls {
		c := &calls[i]
		old, in := state[c.Key], &linear.KeyValueOp{Kind: linear.Put, Value: fmt.Sprint(i % cmp.Or(l.values, l.ops))}
		switch {
		case r.IntN(2) == 0:
			*in, c.Reads = linear.KeyValueOp{Kind: linear.Get, Value: old, There: old != ""}, true
		case l.values > 0 && r.IntN(2) == 0:
			in.Kind, in.Old = linear.CompareAndSet, fmt.Sprint(r.IntN(l.values))
			in.There = in.Old == old
		}
		if c.Input = in; in.Kind == linear.Put || in.Kind == linear.CompareAndSet && in.There {
			state[c.Key] = in.Value
		}
	}
	slices.SortFunc(calls, func(a, b call) int { return cmp.Compare(a.Return, b.Return) })
	h := &history.Objects{Object: history.KeyValue}
	for _, c := range calls {
		c.Call, c.Return = c.Call/l.tick, c.Return/l.tick
		h.Ops = append(h.Ops, c.ObjectOp)
	}
	return h
}

// BenchmarkStoreHistory checks histories of a correct store: with many timeouts, with one key, and with a coarse clock.
func BenchmarkStoreHistory(b *testing.B) {
	for _, load := range []storeLoad{
		{name: "timeouts", ops: 200_000, clients: 16, keys: 100, timeouts: 0.1, tick: 500},
		{name: "one-key", ops: 100_002, clients: 1, keys: 1, tick: 1},
		{name: "coarse", ops: 2000, clients: 16, keys: 10, values: 5, tick: 10_000},
	} {
		for _, load.ops = range []int{load.ops, 10 * load.ops} {
			b.Run(fmt.Sprint(load.name, "/ops=", load.ops), func(b *testing.B) {
				h, began := load.history(), processorTime(b)
				for b.Loop() {
					res, err := h.Check(linear.Limits{Time: -1}, "")
					require.NoError(b, err)
					must(b, res.Verdict == linear.Linearizable, "%v: %s", res.Verdict, res.Reason)
				}
				b.ReportMetric(float64(b.N*load.ops)/(processorTime(b)-began).Seconds(), "ops/cpu-s")
			})
		}
	}
}

// BenchmarkValidateRestarts checks the recording of three nodes that keep many snapshots, and whose leader is often restarted.
func BenchmarkValidateRestarts(b *testing.B) {
	for _, restarts := range []int{40, 400} {
		b.Run(fmt.Sprint("restarts=", restarts), func(b *testing.B) {
			dir, events := recordRestarts(b, restarts), int64(0)
			began := processorTime(b)
			for b.Loop() {
				events += checkRecording(b, dir, traces.Options{}).Traces.Stats.Events
			}
			b.ReportMetric(float64(events)/(processorTime(b)-began).Seconds(), "events/cpu-s")
		})
	}
}

func recordRestarts(b *testing.B, restarts int) (dir string) {
	dir, data := b.TempDir(), b.TempDir()
	addrs := []string{loopback.Addr(b), loopback.Addr(b), loopback.Addr(b)}
	nodes := make([]*replicated.Node, len(addrs))
	open := func(id int) (err error) {
		nodes[id], err = replicated.Open(b.Context(), replicated.Config{
			ID: id, Dir: filepath.Join(data, fmt.Sprint(id)), Addr: addrs[id], Join: addrs, Bootstrap: true,
			Machine: new(workload.Counter), SnapshotBytes: 16 << 10, Logger: slog.New(slog.DiscardHandler),
			Tune: func(c *node.Config) {
				c.Trace, c.TraceKey = filepath.Join(dir, fmt.Sprint("node-", id, event.BinaryExt)), []byte("the key of all nodes in this benchmark")
			},
		})
		return err
	}
	var opening sync.WaitGroup
	for id := range nodes {
		opening.Go(func() { assert.NoError(b, open(id)) })
	}
	opening.Wait()
	require.NotContains(b, nodes, (*replicated.Node)(nil))
	for range restarts {
		for range 150 {
			_, err := nodes[0].Apply(b.Context(), make([]byte, 100))
			require.NoError(b, err)
		}
		leader := max(0, nodes[0].Status().Leader)
		require.NoError(b, nodes[leader].Close())
		require.NoError(b, open(leader))
	}
	for _, n := range nodes {
		require.NoError(b, n.Close())
	}
	return dir
}

// BenchmarkShrink does what quorate trace shrink does with long traces, whose last event is wrong.
func BenchmarkShrink(b *testing.B) {
	for _, steps := range []int64{20_000, 200_000} {
		b.Run(fmt.Sprint("steps=", steps), func(b *testing.B) {
			var byNode [voters][]event.Event
			cfg := sim.Config{Seed: 5, Voters: voters, Observers: -1, NoFaults: true, Duration: 1 << 40, Steps: steps}
			_, err := sim.Run(cfg, sim.Sinks{Event: func(e *event.Event) error {
				byNode[e.Node.ID-1] = append(byNode[e.Node.ID-1], *e)
				return nil
			}})
			require.NoError(b, err)
			setup, err := cfg.Setup()
			require.NoError(b, err)
			byNode[0][len(byNode[0])-1].State.Epoch++
			var inputs []traces.Input
			for i, events := range byNode {
				inputs = append(inputs, traces.Events(fmt.Sprint("node-", i+1), events))
			}
			run := &traces.Run{Voters: []int32{1, 2, 3}, PreVote: traces.PreVote{All: setup.PreVote}}
			events, began := 0, processorTime(b)
			for b.Loop() {
				past, err := traces.Shrink(inputs, traces.Options{Run: run}, 4, 1000, nil)
				require.NoError(b, err)
				dir := b.TempDir()
				isRejected, err := past.AsRecording(dir, run)
				must(b, isRejected && err == nil, "the recording is not rejected: %v", err)
				small, err := judge.Shrink(traces.Stream{Paths: []string{dir}}, b.TempDir(), traces.Options{}, 1000, nil)
				require.NoError(b, err)
				must(b, small.Left < 100, "%d events are left", small.Left)
				events += past.Before
			}
			b.ReportMetric(float64(events)/(processorTime(b)-began).Seconds(), "events/cpu-s")
		})
	}
}
