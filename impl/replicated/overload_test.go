package replicated_test

import (
	"context"
	"errors"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/virtual"
	"github.com/stretchr/testify/require"
)

// busy reports whether a future has already failed with ErrBusy.
func busy(f *replicated.Future) bool {
	select {
	case <-f.Done():
		_, err := f.Result()
		return errors.Is(err, replicated.ErrBusy) && !errors.Is(err, replicated.ErrUnknown)
	default:
		return false
	}
}

func TestSubmitIsBoundedInBytes(t *testing.T) {
	t.Parallel()
	ctx, m := testContext(t), new(faulty)
	n := open(t, replicated.Config{Bootstrap: true, Machine: m})
	_, release := m.hang(t, "Apply")
	command := zeros(1 << 20)
	var accepted []*replicated.Future
	for range 100 {
		if f := n.Submit(ctx, command); !busy(f) {
			accepted = append(accepted, f)
		}
	}
	require.Len(t, accepted, 32)
	release()
	for _, f := range accepted {
		must(f.Result())
	}
	must(n.Submit(ctx, command).Result())
	_, err := n.Submit(ctx, zeros(40<<20)).Result()
	require.ErrorIs(t, err, replicated.ErrTooLarge)
}

// A follower learns that the leader's machine is slow. It refuses excess calls of Submit, and proposes no command
// whose caller has given up.
func TestLagIsBounded(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		ctx := testContext(t)
		slow := new(faulty).on("Apply", func() error { time.Sleep(50 * time.Millisecond); return nil })
		leader := open(t, replicated.Config{Bootstrap: true, Machine: slow})
		n := open(t, replicated.Config{ID: 1, Join: []string{leader.cfg.Addr}, Observer: true})
		must(n.Apply(ctx, []byte("0")))
		slow.hook.Store(nil)
		_, release := slow.hang(t, "Apply")

		calling, cancel := context.WithCancel(ctx)
		var accepted []*replicated.Future
		for range 1000 {
			if f := n.Submit(calling, []byte("1")); !busy(f) {
				accepted = append(accepted, f)
			}
		}
		require.LessOrEqual(t, len(accepted), 100, "5 s of work")
		require.Eventually(t, func() bool { return string(must(n.QueryStale(nil))) != "0" }, time.Minute, time.Millisecond)
		cancel()
		unknown := 0
		for _, f := range accepted {
			_, err := f.Result()
			require.ErrorIs(t, err, context.Canceled)
			if errors.Is(err, replicated.ErrUnknown) {
				unknown++
			}
		}
		release()
		require.Less(t, unknown, len(accepted))
		require.LessOrEqual(t, must(strconv.Atoi(string(must(n.Apply(ctx, []byte("0")))))), unknown)
	})
}

// BenchmarkOverload calls three nodes at three times their machines' capacity, for b.N commands of 256 KiB.
func BenchmarkOverload(b *testing.B) {
	for _, how := range []string{"Apply", "Submit"} {
		b.Run(how, func(b *testing.B) {
			const cost = 10 * time.Millisecond
			var all []*replicated.Node
			var took, applied atomic.Int64
			var join []string
			for id := range 3 {
				cfg := complete(b, replicated.Config{ID: id, Bootstrap: id == 0, Join: join, Machine: new(faulty).on("Apply", func() error {
					began := time.Now()
					time.Sleep(cost)
					took.Add(int64(time.Since(began)))
					applied.Add(1)
					return nil
				})})
				cfg.Tune, join = nil, []string{cfg.Addr}
				all = append(all, must(replicated.Open(b.Context(), cfg)))
				defer all[id].Close()
			}
			var succeeded atomic.Int64
			var calls sync.WaitGroup
			var memory runtime.MemStats
			command, began, peak := zeros(256<<10), time.Now(), uint64(0)
			for i := range b.N {
				time.Sleep(time.Until(began.Add(time.Duration(i) * cost / 3)))
				calls.Go(func() {
					ctx, cancel := context.WithTimeout(b.Context(), time.Second)
					defer cancel()
					var err error
					if how == "Apply" {
						_, err = all[i%3].Apply(ctx, command)
					} else {
						_, err = all[i%3].Submit(ctx, command).Result()
					}
					if err == nil {
						succeeded.Add(1)
					}
				})
				if i%100 == 0 {
					runtime.ReadMemStats(&memory)
					peak = max(peak, memory.Sys-memory.HeapReleased)
				}
			}
			calls.Wait()
			b.ReportMetric(100*float64(succeeded.Load())*float64(took.Load())/float64(applied.Load())/float64(time.Since(began)), "%capacity")
			b.ReportMetric(float64(peak>>20), "MiB")
		})
	}
}
