package replicated_test

import (
	"context"
	"errors"
	"io"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/snapshot"
)

// The counter's results show the order in which the commands have run.
func TestSubmitKeepsItsOrderAcrossLeaders(t *testing.T) {
	for _, at := range []int{1, 2} {
		onDamageable(t, 3, nil, func(c *damageable) {
			var futures []*replicated.Future
			for i := range 300 {
				futures = append(futures, c.nodes[at].Submit(c.within(time.Minute), []byte("1")))
				switch time.Sleep(300 * time.Microsecond); i {
				case 100:
					go c.nodes[3].TransferLeadership(c.within(time.Minute), 3)
				case 200:
					c.kill(3)
				}
			}
			last := must(c.nodes[at].Apply(c.within(time.Minute), []byte("1")))
			require.Equal(c.t, "301", string(last), "Apply follows them")
			for i, f := range futures {
				require.Equal(c.t, strconv.Itoa(i+1), string(must(f.Result())))
			}
		})
	}
}

func TestLaterCommandsRunAfterOneHasFailed(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		c.close(1, 3)
		time.Sleep(time.Minute) // node 2 then knows no leader
		first := c.nodes[2].Submit(c.within(time.Second), []byte("1"))
		second := c.nodes[2].Submit(c.within(time.Hour), []byte("10"))
		_, err := first.Result()
		require.Error(c.t, err)
		require.NotErrorIs(c.t, err, replicated.ErrUnknown)
		require.NoError(c.t, c.open(time.Minute, 1))
		require.Equal(c.t, "10", string(must(second.Result())))
	})
}

func TestContextEndsOnlyItsOwnCommands(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		c.close(1, 3)
		time.Sleep(time.Minute) // node 2 then knows no leader
		short, long := c.within(time.Second), c.within(time.Hour)
		contexts := []context.Context{short, short, long, long, short, context.Background(), short, long}
		var futures []*replicated.Future
		for _, ctx := range contexts {
			futures = append(futures, c.nodes[2].Submit(ctx, []byte("1")))
		}
		<-futures[0].Done()
		futures, contexts = append(futures, c.nodes[2].Submit(short, []byte("1"))), append(contexts, short)
		require.NoError(c.t, c.open(time.Minute, 1))
		for i, f := range futures {
			_, err := f.Result()
			require.ErrorIs(c.t, err, contexts[i].Err(), "command %d", i)
			<-f.Done()
		}
		require.Equal(c.t, "4", string(must(c.nodes[2].Query(long, nil))))
	})
}

// slowCounter takes time for its calls.
type slowCounter struct {
	counter
	applyTime, queryTime time.Duration
	padding              int
}

func (m *slowCounter) Apply(command []byte) []byte {
	time.Sleep(m.applyTime)
	return m.counter.Apply(command)
}

func (m *slowCounter) Query(query []byte) []byte {
	if len(query) == 0 {
		return m.counter.Query(nil)
	}
	time.Sleep(m.queryTime)
	return nil
}

func (m *slowCounter) Snapshot() (func(io.Writer) error, error) {
	padding := m.padding * int(min(m.sum, 1)) // the first state is part of the log, and stays small
	write, err := m.counter.Snapshot()
	return func(w io.Writer) error {
		if err := write(w); err != nil {
			return err
		}
		_, err := w.Write(make([]byte, padding))
		return err
	}, err
}

type concurrentCounter struct{ slowCounter }

func (*concurrentCounter) QueriesRunBesideApply() {}

// withMachines gives each node a machine of a kind.
func withMachines(machine func(id int) replicated.StateMachine) func(*damageable) {
	return func(c *damageable) {
		c.tune = func(cfg *replicated.Config) { cfg.Machine = machine(cfg.ID) }
	}
}

func TestNodeSeesItsOwnWrites(t *testing.T) {
	for _, lag := range []time.Duration{0, 10 * time.Millisecond, time.Second} { // the last one is longer than Apply waits
		slowFollower := withMachines(func(id int) replicated.StateMachine {
			return &slowCounter{applyTime: time.Duration(id-1) * lag}
		})
		onDamageable(t, 2, slowFollower, func(c *damageable) {
			for i := range 4 {
				result := must(c.nodes[2].Apply(c.within(time.Minute), []byte("1")))
				if i%2 == 1 {
					result = must(c.nodes[2].Submit(c.within(time.Minute), []byte("1")).Result())
				}
				for answer, err := c.nodes[2].QueryStale(nil); ; answer, err = c.nodes[2].QueryStale(nil) {
					if !errors.Is(err, replicated.ErrBusy) {
						require.Equal(c.t, string(result), string(answer))
						break
					}
				}
			}
		})
	}
}

func TestConcurrentMachineAppliesDuringAQuery(t *testing.T) {
	machines := withMachines(func(int) replicated.StateMachine {
		return &concurrentCounter{slowCounter{queryTime: 50 * time.Millisecond}}
	})
	onDamageable(t, 1, machines, func(c *damageable) {
		var answered atomic.Bool
		go func() {
			c.nodes[1].QueryStale([]byte("scan"))
			answered.Store(true)
		}()
		time.Sleep(time.Millisecond)
		c.add(1, 2)
		require.False(c.t, answered.Load())
		time.Sleep(time.Second)
	})
}

func TestVoterFetchesWhatItMissedBehindALargeSnapshot(t *testing.T) {
	const size = 1 << 20
	prepare := func(c *damageable) {
		c.tune = func(cfg *replicated.Config) {
			tune := cfg.Tune
			cfg.Machine, cfg.Tune = &slowCounter{padding: size}, func(cfg *node.Config) {
				tune(cfg)
				cfg.Retention = snapshot.Retention{MaxBytes: size, MaxMs: -1}
			}
		}
	}
	onDamageable(t, 3, prepare, func(c *damageable) {
		c.add(1, 1)
		c.close(3)
		c.add(1, 10)
		time.Sleep(time.Minute)
		for _, id := range []int{1, 2} {
			require.NoError(c.t, c.nodes[id].Snapshot(c.within(time.Minute)))
		}
		time.Sleep(2 * time.Minute)
		require.NoError(c.t, c.open(time.Minute, 3))
		c.requireCurrent(3)
		require.NotContains(c.t, must(c.disk(3).List(dataLogDir)), "log-start", "it has installed no snapshot")
	})
}
