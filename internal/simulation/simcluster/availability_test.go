package simcluster

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// idleProgram has nodes that only wait for their end. Their calls fail while failsAt reports so.
type idleProgram struct {
	Program
	c       *Cluster
	failsAt func(entrance int) bool
}

func (p *idleProgram) Serve(n *Node, process *simhost.Process) error {
	p.c.Serving(n, process)
	p.c.awaitExit(process)
	return nil
}

func (p *idleProgram) Call(entrance int, _ CallKind, _ time.Duration) error {
	if p.failsAt(entrance) {
		return errors.New("no leader")
	}
	return nil
}

func (*idleProgram) Entrances() []int           { return []int{1, 2, 3} }
func (*idleProgram) IsSlow() bool               { return false }
func (*idleProgram) Trouble(*Node) string       { return "a reported trouble" }
func (*idleProgram) CommandTime() time.Duration { return 0 }

// runIdle runs a script on three such nodes, once they have served for a while.
func runIdle(script func(*Cluster, *idleProgram)) *Cluster {
	p := &idleProgram{failsAt: func(int) bool { return false }}
	cfg := Config{Unit: 2 * time.Second, FixedHardware: &simhost.Hardware{Latency: time.Millisecond, Flush: time.Millisecond}}
	return RunScript(cfg, p.Serve, func(c *Cluster) {
		c.program, p.c = p, c
		for id := range 3 {
			c.Launch(c.AddUnsupervised(&Node{ID: id + 1, Voter: true}))
		}
		c.Go(func() { c.watchOutages(new(bool)) })
		c.Sleep(5100 * time.Millisecond) // between two looks of the check
		script(c, p)
	})
}

func TestOutagesAreBounded(t *testing.T) {
	const long = time.Minute
	firstTwo := func(f Fault) Fault {
		return func(n *Node, d time.Duration) {
			f(n, d)
			f(n.Others()[0], d)
		}
	}
	for name, test := range map[string]struct {
		fault  Fault
		outage time.Duration
		want   string
	}{
		"a timeout after a power failure":      {PowerOff, 5 * time.Second, ""},
		"too long after a power failure":       {PowerOff, 7 * time.Second, "unavailable: no write for 6.25s,"},
		"too long without a fault":             {func(*Node, time.Duration) {}, 9 * time.Second, "unavailable: no write"},
		"an election after an exit":            {Kill, 300 * time.Millisecond, ""},
		"a timeout after an exit":              {Kill, 2 * time.Second, "after a follower's exit"},
		"a majority is down":                   {firstTwo(Kill), 20 * time.Second, ""},
		"no two voters reach each other":       {firstTwo(Isolate), 20 * time.Second, ""},
		"two voters reach each other":          {Isolate, 20 * time.Second, "unavailable: no write"},
		"a slow leader may keep its followers": {Inject(simhost.SlowDisk), 20 * time.Second, ""},
	} {
		run := runIdle(func(c *Cluster, p *idleProgram) {
			ends := c.Now() + test.outage
			p.failsAt = func(int) bool { return c.Now() < ends }
			test.fault(c.Nodes[0], long)
			c.Sleep(long / 2)
		})
		if test.want == "" {
			assert.Nil(t, run.Failure, name)
		} else if assert.NotNil(t, run.Failure, name) {
			assert.ErrorContains(t, run.Failure, test.want, name)
		}
	}
}

func TestFailingNamesExcuseAnOutageOnlySoonAfterAMove(t *testing.T) {
	namesFailAfter := func(units time.Duration) *Cluster {
		return runIdle(func(c *Cluster, p *idleProgram) {
			c.Sleep(c.Unit)
			c.Nodes[0].Computer.Move(c.Nodes[0].Name, 0)
			c.Sleep(units * c.Unit)
			ends := c.Now() + 10*c.Unit
			p.failsAt = func(int) bool { return c.Now() < ends }
			Everywhere(Inject(simhost.FailingNames))(c.Nodes[0], 10*c.Unit)
			c.Sleep(15 * c.Unit)
		})
	}
	assert.Nil(t, namesFailAfter(4).Failure)
	require.ErrorContains(t, namesFailAfter(6).Failure, "while names fail")
}

func TestEachNodeMustServeItsCallers(t *testing.T) {
	failUntil := func(d time.Duration) *Cluster {
		return runIdle(func(c *Cluster, p *idleProgram) {
			ends := c.Now() + d
			p.failsAt = func(entrance int) bool { return entrance == 2 && c.Now() < ends }
			c.checkCallers()
		})
	}
	require.Nil(t, failUntil(20*time.Second).Failure)
	require.ErrorContains(t, failUntil(time.Minute).Failure, "starved: after the faults, 4 of 4 steady calls at entrance 2 fail")
}

func TestSecondProcessMustFail(t *testing.T) {
	startTwice := func(script func(*Cluster, *simhost.Process) error) *Cluster {
		return runIdle(func(c *Cluster, _ *idleProgram) {
			c.StartTwice(func(_ *Node, p *simhost.Process) error { return script(c, p) }).Do(c.Random, c.Nodes[0])
		})
	}
	assert.Nil(t, startTwice(func(*Cluster, *simhost.Process) error { return errors.New("it is locked") }).Failure)
	require.ErrorContains(t, startTwice(func(c *Cluster, p *simhost.Process) error {
		c.awaitExit(p)
		return context.Canceled
	}).Failure, "a second process of node 1 has not failed")
}
