package embedded

import (
	"bytes"
	"context"
	"io"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// caller plays a node that calls its machine. Its methods run without the cluster's lock.
type caller struct {
	*machine
	replica *replica
}

// command returns a new command that takes a second.
func (c caller) command() (numbered []byte) {
	c.e.c.Locked(func() { numbered = c.e.ledger.begin(0, Request{Method: Apply, Cost: time.Second}).numbered() })
	return numbered
}

// during calls f in the middle of another call, which takes a second.
func during(call, f func()) {
	go call()
	time.Sleep(time.Second / 2)
	f()
	time.Sleep(time.Second)
}

func (c caller) apply()     { c.Apply(c.command()) }
func (c caller) slowQuery() { c.Query(c.command()) }
func (c caller) query()     { c.Query(positionOnly) }
func (c caller) digest()    { c.StateDigest() }
func (c caller) close()     { c.e.c.Locked(c.closed) }

func (c caller) view() func() {
	write, _ := c.Snapshot()
	return func() { write(io.Discard) }
}

// failureOf returns the failure of a run in which a script calls a machine, or "".
func failureOf(e *Program, script func(caller)) string {
	run := simcluster.RunScript(simcluster.Config{Unit: time.Second}, nil, func(c *simcluster.Cluster) {
		e.Attach(c)
		n := c.AddUnsupervised(&simcluster.Node{ID: 1})
		m := e.newMachine(n, c.Start(n.Computer), e.newDatabase())
		c.Call(0, func(context.Context) error {
			script(caller{m, &replica{member: n, machine: m}})
			return nil
		})
	})
	if run.Failure == nil {
		return ""
	}
	return run.Failure.Error()
}

func TestEachPromiseToAMachineCanFail(t *testing.T) {
	for want, script := range map[string]func(caller){
		"calls Query while Apply runs":       func(c caller) { during(c.apply, c.query) },
		"calls Apply while Query runs":       func(c caller) { during(c.slowQuery, c.apply) },
		"calls StateDigest while Apply runs": func(c caller) { during(c.apply, c.digest) },
		"node 1 runs Apply, although Close":  func(c caller) { during(c.apply, c.close) },
		"node 1 runs Query, although Close":  func(c caller) { during(c.slowQuery, c.close) },
		"runs Apply, although Close has returned": func(c caller) {
			c.close()
			c.apply()
		},
		"has not called the function that Snapshot returned": func(c caller) {
			c.view()
			time.Sleep(time.Minute)
		},
		"calls the function that Snapshot returned again": func(c caller) {
			write := c.view()
			write()
			write()
		},
		"has changed the bytes of a command": func(c caller) {
			command := c.command()
			c.Apply(command)
			command[0]++
			c.close()
		},
		"after a failed Open, node 1 executes command 0 again": func(c caller) {
			command := c.command()
			c.Apply(command)
			c.isReused = true
			c.Apply(command)
		},
		"a call of Lags at node 1 has returned 1s after its deadline": func(c caller) {
			defer c.replica.watch(context.Background(), "Lags", time.Second).release()
			time.Sleep(2 * time.Second)
		},
		"has used its context after it had returned": func(c caller) {
			ctx := c.replica.watch(context.Background(), "Lags", time.Second)
			ctx.release()
			ctx.Done()
		},
	} {
		assert.Contains(t, failureOf(&Program{Workload: Checksums(InMemory)}, script), want)
	}
}

func TestEachPromiseToADiskMachineCanFail(t *testing.T) {
	for want, script := range map[string]func(caller){
		"calls Apply, which":   func(c caller) { c.forNode().Apply(c.command()) },
		"calls ApplyAt, which": func(c caller) { c.forNode().(replicated.DiskMachine).ApplyAt(1, c.command()) },
		"a batch of 6291464 bytes": func(c caller) {
			c.applyAt(1, append(c.command(), make([]byte, 6<<20)...))
		},
		"although it has neither led nor taken a backup": func(c caller) {
			c.applyAt(1, c.command()) // the first state may be copied
			c.view()()
			time.Sleep(time.Minute)
		},
		"back from command 1 to 0": func(c caller) {
			c.applyAt(1, c.command())
			c.Restore(bytes.NewReader(withNumber(0, []byte("{}"))))
		},
	} {
		assert.Contains(t, failureOf(&Program{Workload: Checksums(InBatches)}, script), want)
	}
}

func TestOnlyCommandsRunBesideConcurrentQueries(t *testing.T) {
	concurrently := func(script func(caller)) string {
		return failureOf(&Program{Workload: Checksums(InMemory), Concurrent: true}, script)
	}
	assert.Empty(t, concurrently(func(c caller) {
		during(c.apply, c.query)
		during(c.slowQuery, c.apply)
		during(c.apply, c.view())
		c.close()
	}))
	assert.Contains(t, concurrently(func(c caller) { during(c.slowQuery, c.digest) }), "calls StateDigest while Query runs")
	assert.Contains(t, concurrently(func(c caller) {
		c.forNode().(replicated.ConcurrentMachine).QueriesRunBesideApply()
	}), "calls QueriesRunBesideApply")
}

func TestResultRunsBesideConcurrentQueriesOnly(t *testing.T) {
	failure := func(isConcurrent bool) string {
		return failureOf(&Program{Workload: Checksums(InBatches), Concurrent: isConcurrent}, func(c caller) {
			during(c.slowQuery, func() { _, _ = c.forNode().(replicated.DiskMachine).Result(1) }) // no result is stored
		})
	}
	assert.Empty(t, failure(true))
	assert.Contains(t, failure(false), "calls Result while Query runs")
}

// A node may lead, and send a snapshot, before its application can ask who leads.
func TestLeadershipDuringOpenIsNoted(t *testing.T) {
	e := &Program{Workload: Checksums(OnDisk)}
	assert.Empty(t, failureOf(e, func(c caller) {
		cfg := e.config(c.node, c.machine)
		cfg.Bootstrap = true
		c.process.Run(func() {
			opened, err := replicated.Open(context.Background(), cfg)
			if assert.NoError(t, err) {
				c.view()()
				time.Sleep(time.Minute)
				assert.NoError(t, opened.Close())
			}
		})
	}))
}

func TestWritesOfADatabaseWaitForViews(t *testing.T) {
	e := &Program{Workload: Checksums(InBatches), transactionTime: time.Millisecond}
	var took time.Duration
	assert.Empty(t, failureOf(e, func(c caller) {
		c.hasLed.Store(true)
		began := time.Now()
		time.AfterFunc(3*time.Second, c.view())
		for range 10 * growsEvery {
			c.beginTransaction()
		}
		took = time.Since(began)
	}))
	assert.InDelta(t, 3, took.Seconds(), 0.2)
}

// A new method of a node must be added to the calls of the simulation.
func TestEveryMethodIsCalled(t *testing.T) {
	called := append(slices.Collect(maps.Keys(methods)), "Apply", "ApplyOnce", "ApplyAsLeader", "Submit", "Query", "QueryStale", "Close", "Leave")
	for m := range reflect.TypeFor[*replicated.Node]().Methods() {
		assert.Contains(t, called, m.Name)
	}
}
