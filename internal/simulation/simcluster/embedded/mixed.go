package embedded

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// seriesUnits is long enough for a node to give up a late call, and to repeat it.
const seriesUnits = 2 * attemptUnits

// mixCalls makes calls at one node in a situation that tests a promise about their order, results or local reads.
func (e *Program) mixCalls(r simcluster.Random, n *simcluster.Node) {
	c, leader := e.clientAt(n, r), e.c.Node(e.Leader())
	switch {
	case leader == nil || leader == n || r.OneIn(5):
		c.mixUnderOverload()
	case r.OneIn(2):
		e.c.Go(func() { c.overtakeLateCall(leader) })
	default:
		e.c.Go(func() { c.readWhileCutOff(leader) })
	}
}

func (e *Program) clientAt(n *simcluster.Node, r simcluster.Random) *client {
	return &client{Program: e, id: e.Clients, random: r.Fork(), at: n}
}

// mixUnderOverload makes calls of all kinds at once, while all machines are slow.
func (c *client) mixUnderOverload() {
	slowUntil := c.c.Now() + c.c.Outage(c.random)
	for _, r := range c.replicas {
		r.machine.slowUntil = slowUntil
	}
	once, other := c.clientAt(c.at, c.random), c.clientAt(c.at, c.random)
	c.c.Go(func() { c.callInOrder(c.at, c.drawSeries()) })
	c.c.Go(func() { other.operate() })
	c.c.Go(func() {
		o := c.ledger.begin(once.id, c.nextCommand(once.random))
		once.applyOnce(o, o.numbered()) // the ledger has the outcome
	})
}

// overtakeLateCall abandons a command of a series, whose call reaches the leader only after the node has retried the others.
func (c *client) overtakeLateCall(leader *simcluster.Node) {
	series, delay := c.drawSeries(), attemptUnits*c.c.Unit
	for i := range series {
		series[i].patience, series[i].pause = seriesUnits*c.c.Unit, 0
	}
	late := &series[1+c.random.IntN(len(series)-2)]
	late.patience = c.c.Unit
	c.at.Computer.DelayPacket(leader.Computer, late.numbered(), delay)
	c.replicas[c.at].reservedUntil = c.c.Now() + delay // any further batch would make the late call harmless
	c.callInOrder(c.at, series)
}

// readWhileCutOff lets the result of a command overtake its record, cuts the node off, and reads there.
func (c *client) readWhileCutOff(leader *simcluster.Node) {
	series := c.drawSeries()[:1]
	series[0].patience, series[0].blocks = c.c.Unit/2, c.random.OneIn(2)
	leader.Computer.DelayPacket(c.at.Computer, series[0].numbered(), c.c.Unit)
	c.c.Go(func() {
		c.c.Sleep(c.c.Unit / 3)
		c.c.Partition([]*simcluster.Node{c.at}, max(c.c.Outage(c.random), c.c.Outage(c.random)))
	})
	c.callInOrder(c.at, series)
}

// orderedCall is a call in a series.
type orderedCall struct {
	*operation
	patience time.Duration // 0: its context has already ended
	pause    time.Duration // before it
	blocks   bool          // it is an Apply, not a Submit
}

// drawSeries returns some submissions, and perhaps an Apply, which must be executed in that order. Some are soon abandoned.
func (c *client) drawSeries() (series []orderedCall) {
	r, long := c.random, seriesUnits*c.c.Unit
	for range 3 + r.IntN(3) {
		o := c.ledger.begin(c.id, c.nextCommand(r))
		for _, earlier := range series {
			earlier.later = append(earlier.later, o)
		}
		series = append(series, orderedCall{
			operation: o,
			patience:  simcluster.Pick(r, 0, c.c.Hardware.Flush, c.c.Unit/2, c.c.Unit, long, long, long, long),
			pause:     simcluster.Pick(r, 0, 0, 0, r.UpTo(c.c.Hardware.Latency)),
		})
	}
	series[len(series)-1].blocks = r.OneIn(2)
	return series
}

// callInOrder makes the calls of a series from one goroutine, and then a local read.
func (c *client) callInOrder(n *simcluster.Node, series []orderedCall) {
	results, errs := make([][]byte, len(series)), make([]error, len(series))
	err := c.call(n, seriesUnits, func(ctx context.Context, r *replica) error {
		var pending sync.WaitGroup
		for i, call := range series {
			time.Sleep(call.pause)
			ctx, cancel := context.WithTimeout(ctx, call.patience)
			defer cancel()
			if call.blocks {
				results[i], errs[i] = r.Apply(ctx, call.numbered())
				continue
			}
			future := r.Submit(ctx, call.numbered())
			pending.Go(func() { results[i], errs[i] = future.Result() })
		}
		pending.Wait()
		return nil
	})
	for i, call := range series {
		outcome := errors.Join(err, errs[i])
		if outcome == nil {
			c.acknowledged(n, call.operation, results[i])
		}
		call.refused = call.patience == 0 || outcome != nil && !errors.Is(outcome, replicated.ErrUnknown)
	}
	c.queryStale(n)
}
