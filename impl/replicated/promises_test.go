package replicated_test

import (
	"context"
	"fmt"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// These tests check the promises of docs/embedding.md about writes, on a virtual clock.

func costing(d time.Duration) func(*damageable) {
	return withMachines(func(int) replicated.StateMachine { return &slowCounter{applyTime: d} })
}

// warmUp opens a node's sessions, and lets it measure the machine.
func (c *damageable) warmUp(id int) *replicated.Node {
	n := c.nodes[id]
	must(n.Apply(c.within(time.Minute), []byte("0")))
	must(n.Submit(c.within(time.Minute), []byte("0")).Result())
	return n
}

func TestFailedSubmitNeverRunsAfterALaterCommand(t *testing.T) {
	late, one := []byte("1000000"), []byte("1")
	// Each returns the result of its last command.
	for name, write := range map[string]func(n *replicated.Node, short, long context.Context) []byte{
		"between submissions": func(n *replicated.Node, short, long context.Context) []byte {
			n.Submit(long, one)
			time.Sleep(time.Microsecond) // the others then share the next batch
			n.Submit(long, one)
			n.Submit(short, late)
			return must(n.Submit(long, one).Result())
		},
		"before an Apply": func(n *replicated.Node, short, long context.Context) []byte {
			<-n.Submit(short, late).Done()
			return must(n.Apply(long, one))
		},
		"before an Apply that has no room in the stream": func(n *replicated.Node, short, long context.Context) []byte {
			for range 30 {
				n.Submit(short, late)
			}
			return must(n.Apply(long, one))
		},
	} {
		t.Run(name, func(t *testing.T) {
			onDamageable(t, 3, costing(5*time.Millisecond), func(c *damageable) {
				n := c.warmUp(2)
				c.computers[2].DelayPacket(c.computers[1], late, 10*time.Second)
				last := write(n, c.within(time.Second), c.within(time.Minute))
				time.Sleep(15 * time.Second)
				require.Equal(c.t, string(last), string(must(n.Query(c.within(time.Minute), nil))))
			})
		})
	}
}

func TestCutOffFollowerReadsWhatItHasReturned(t *testing.T) {
	for cut := time.Duration(0); cut < 20*time.Millisecond; cut += 4 * time.Millisecond {
		onDamageable(t, 3, nil, func(c *damageable) {
			n, ctx := c.warmUp(2), c.within(time.Second)
			c.computers[1].DelayPacket(c.computers[2], []byte("0000001"), time.Second) // the record, but not the result
			time.AfterFunc(cut, func() { c.computers[1].Cut(c.computers[2], time.Minute) })
			result, err := n.Apply(ctx, []byte("0000001"))
			if answer := must(n.QueryStale(nil)); err == nil {
				require.Equal(c.t, result, answer)
			} else {
				require.ErrorIs(c.t, err, replicated.ErrUnknown)
			}
		})
	}
}

func TestEndedContextSendsNothing(t *testing.T) {
	onDamageable(t, 2, nil, func(c *damageable) {
		ended, long := c.within(0), c.within(time.Minute)
		for _, n := range c.nodes {
			for range 50 {
				n.Submit(long, []byte("0"))
				_, submitted := n.Submit(ended, []byte("1")).Result()
				_, applied := n.Apply(ended, []byte("1"))
				for _, err := range []error{submitted, applied} {
					require.ErrorIs(c.t, err, context.DeadlineExceeded)
					require.NotErrorIs(c.t, err, replicated.ErrUnknown)
				}
			}
			require.Equal(c.t, "0", string(must(n.Apply(long, []byte("0")))))
		}
	})
}

func heapBytes() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestFailedCommandsLeaveMemoryDuringAnOutage(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		n := c.warmUp(1)
		c.kill(2, 3)
		command, before := zeros(1<<20), 0
		var futures []*replicated.Future
		for i := range 100 {
			switch i {
			case 20:
				before = heapBytes() // the simulated disk now has a window of them
			case 50:
				n.Submit(c.within(time.Hour), zeros(1)) // the later ones stay behind it
			}
			futures = append(futures, n.Submit(c.within(time.Millisecond), command))
			_, err := n.Apply(c.within(2*time.Millisecond), command)
			require.Error(c.t, err)
		}
		require.Less(c.t, heapBytes()-before, 8<<20)
		runtime.KeepAlive(futures)
	})
}

// Each kind of call alone offers more than the machine can do.
func TestCallsShareAnOverloadedMachine(t *testing.T) {
	const cost, capacity = 10 * time.Millisecond, 400 // in the second half of a run
	type load struct {
		kind string
		node int
	}
	for _, loads := range [][]load{
		{{"Apply", 1}},
		{{"Apply", 1}, {"Submit", 1}},
		{{"ApplyOnce", 2}, {"Submit", 2}},
		{{"Apply", 1}, {"ApplyOnce", 1}, {"Submit", 1}},
		{{"Submit", 1}, {"Submit", 2}, {"Submit", 3}},
	} {
		t.Run(fmt.Sprint(loads), func(t *testing.T) {
			onDamageable(t, 3, costing(cost), func(c *damageable) {
				// They are opened first, or else the calls of ApplyOnce would arrive in bunches.
				sessions := make(chan replicated.Session, 4*capacity)
				var calls sync.WaitGroup
				for range cap(sessions) {
					calls.Go(func() { sessions <- must(c.nodes[1].NewSession(c.within(time.Minute))) })
				}
				calls.Wait()
				write := func(l load) (err error) {
					switch n := c.nodes[l.node]; l.kind {
					case "Apply":
						_, err = n.Apply(c.within(time.Second), zeros(1))
					case "Submit":
						_, err = n.Submit(c.within(time.Second), zeros(1)).Result()
					default:
						_, err = n.ApplyOnce(c.within(time.Second), <-sessions, 1, zeros(1))
					}
					return err
				}
				c.warmUp(1).Submit(c.within(time.Second), zeros(1)) // it must not draw all later calls into the stream
				succeeded := make([]atomic.Int64, len(loads))
				for tick := range 2 * capacity {
					for i := range 2 * len(loads) {
						calls.Go(func() {
							if write(loads[i/2]) == nil && tick >= capacity {
								succeeded[i/2].Add(1)
							}
						})
					}
					time.Sleep(cost)
				}
				calls.Wait()
				total := 0
				for i, l := range loads {
					count := int(succeeded[i].Load())
					c.t.Log(l.kind, count)
					require.Greater(c.t, count, capacity/len(loads)/3, l.kind)
					total += count
				}
				require.Greater(c.t, total, capacity*8/10)
			})
		})
	}
}

func TestFollowerWhoseLogIsStuckHoldsCommandsBack(t *testing.T) {
	for name, write := range map[string]func(*replicated.Node, context.Context, []byte) ([]byte, error){
		"Apply": (*replicated.Node).Apply,
		"Submit": func(n *replicated.Node, ctx context.Context, command []byte) ([]byte, error) {
			return n.Submit(ctx, command).Result()
		},
	} {
		t.Run(name, func(t *testing.T) {
			onDamageable(t, 3, nil, func(c *damageable) {
				n, one := c.warmUp(2), fmt.Appendf(nil, "%0900000d", 1)
				c.computers[2].Inject(simhost.FullDisk, 10*time.Second)
				_, err := write(n, c.within(time.Second), one)
				require.ErrorIs(c.t, err, replicated.ErrUnknown)
				_, err = write(n, c.within(time.Second), one)
				require.ErrorIs(c.t, err, context.DeadlineExceeded)
				require.NotErrorIs(c.t, err, replicated.ErrUnknown)
				require.Contains(c.t, n.Status().Trouble, "holds back commands")
				require.Equal(c.t, "2", string(must(write(n, c.within(time.Minute), one))))
				require.NotContains(c.t, n.Status().Trouble, "holds back commands")
			})
		})
	}
}

// sleeper is a machine that sleeps for as many microseconds as a command says.
type sleeper struct{ stateless }

func (sleeper) Apply(command []byte) []byte {
	time.Sleep(time.Duration(must(strconv.Atoi(string(command)))) * time.Microsecond)
	return nil
}

func TestCostlySubmissionsAfterCheapOnesStopNoOtherNode(t *testing.T) {
	onDamageable(t, 3, withMachines(func(int) replicated.StateMachine { return sleeper{} }), func(c *damageable) {
		for _, extra := range []int{0, 0, 1000} {
			ctx := c.within(3 * time.Second)
			var futures []*replicated.Future
			for i := range 9000 {
				futures = append(futures, c.nodes[1].Submit(ctx, fmt.Append(nil, 1+extra*min(i/1000, 1)))) // the first thousand are cheap
			}
			for _, f := range futures {
				<-f.Done()
			}
		}
		_, err := c.nodes[2].Apply(c.within(time.Second/2), []byte("1"))
		require.NoError(c.t, err)
	})
}
