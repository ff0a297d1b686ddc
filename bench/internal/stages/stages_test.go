package stages

import (
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/bench/internal/workload"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

type hookedMachine struct {
	workload.Counter
	hook func()
}

func (m *hookedMachine) Apply([]byte) []byte {
	m.hook()
	return nil
}

func ownStack() (functions []string) {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	for frame, more := frames.Next(); more; frame, more = frames.Next() {
		functions = append(functions, frame.Function)
	}
	return functions
}

// measure runs one writer on a virtual clock, with a delay in each stage. It returns the stages, and the median latency.
func measure(t *testing.T, delays Times) (Times, time.Duration) {
	world := simhost.NewWorld(1, simhost.Hardware{Flush: delays[Flush], Latency: delays[Fetch] / 2, Window: 1 << 20})
	t.Cleanup(func() { time.Sleep(time.Minute) }) // for the nodes' other goroutines
	var started atomic.Bool
	delay := func(s Stage, d time.Duration) func() {
		checkLabel := sync.OnceFunc(func() { assert.Equal(t, s.String(), stageOf(ownStack()), "the label in a profile") })
		return func() {
			if started.Load() {
				checkLabel()
				time.Sleep(d)
			}
		}
	}
	var r Recorder
	var nodes []*replicated.Node
	for id := range 3 {
		name := fmt.Sprintf("node%d.test", id)
		p := world.NewComputer(name).Start()
		t.Cleanup(p.Kill)
		cfg := replicated.Config{
			ID: id, Dir: "/data", Addr: name + ":1", Bootstrap: id == 0, Logger: slog.New(slog.DiscardHandler),
			Machine: &hookedMachine{hook: delay(Apply, delays[Apply])},
			Tune: func(cfg *node.Config) {
				cfg.Host, cfg.FS = p.Host, segmentFS{p.Host.FS, delay(Write, delays[Write]/2)} // two writes are on the path
			},
		}
		if id > 0 {
			cfg.Join = []string{"node0.test:1"}
		}
		r.Watch(&cfg)
		n, err := replicated.Open(p.Context, cfg)
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, n.Close()) })
		nodes = append(nodes, n)
	}
	started.Store(true)
	latencies := make([]time.Duration, 50)
	for i := range latencies {
		time.Sleep(100 * time.Millisecond) // so that the slower follower is ready too
		began := time.Now()
		require.NoError(t, r.Call(nodes[0], make([]byte, 100), func(command []byte) error {
			time.Sleep(delays[Queue])
			_, err := nodes[0].Apply(t.Context(), command)
			return err
		}))
		latencies[i] = time.Since(began)
	}
	times, err := r.Typical()
	require.NoError(t, err)
	slices.Sort(latencies)
	return times, latencies[len(latencies)/2]
}

func TestPlantedDelayShowsInItsStage(t *testing.T) {
	const usual, planted = 200 * time.Microsecond, 20 * time.Millisecond
	for slow := range Count {
		t.Run(slow.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				delays := Times{Fetch: usual, Flush: usual}
				delays[slow] = planted
				times, latency := measure(t, delays)
				t.Log(times, latency)
				assert.InEpsilon(t, latency, times.Sum(), 0.15)
				for s := range Count {
					// The simulated hardware varies by half, and the quicker follower counts.
					assert.InDelta(t, delays[s], times[s], float64(delays[s]/4+2*usual), s.String())
				}
			})
		})
	}
}
