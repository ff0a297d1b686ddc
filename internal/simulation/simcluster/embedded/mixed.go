package embedded

// This file makes calls of several kinds at one node, in situations that test the promises about their order and
// results.

import (
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// seriesUnits is long enough for a node to give up a late call, and to repeat it.
const seriesUnits = 2 * attemptUnits

// mixCalls makes calls at one node in a situation that tests a promise about their order, results or local reads.
func (e *Program) mixCalls(r simcluster.Random, n *simcluster.Node) {
	n = e.c.AvoidTraffic(r, n)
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
	c.c.Go(func() { c.perform(c.at, once.begin(applyOnce, c.Command(once.random, 0))) })
}

// overtakeLateCall abandons a command of a series, whose call reaches the leader only after the node has retried the others.
func (c *client) overtakeLateCall(leader *simcluster.Node) {
	series, delay := c.drawSeries(), attemptUnits*c.c.Unit
	for _, o := range series {
		o.Timeout, o.Pause = seriesUnits*c.c.Unit, 0
	}
	late := series[1+c.random.IntN(len(series)-2)]
	late.Timeout = c.c.Unit
	c.at.Computer.DelayPacket(leader.Computer, late.numbered(), delay)
	if r := c.open(c.at); r != nil {
		r.reservedUntil = c.c.Now() + delay // any further batch would make the late call harmless
	}
	c.callInOrder(c.at, series)
}

// readWhileCutOff lets the result of a command overtake its record, cuts the node off, and reads there.
func (c *client) readWhileCutOff(leader *simcluster.Node) {
	series := c.drawSeries()[:1]
	series[0].Timeout, series[0].Method = c.c.Unit/2, c.drawMethod()
	leader.Computer.DelayPacket(c.at.Computer, series[0].numbered(), c.c.Unit)
	c.c.Go(func() {
		c.c.Sleep(c.c.Unit / 3)
		simcluster.Isolate(c.at, max(c.c.Outage(c.random), c.c.Outage(c.random)))
	})
	c.callInOrder(c.at, series)
}

// drawSeries returns some submissions, and perhaps an Apply, which must be executed in that order. Some are soon abandoned.
func (c *client) drawSeries() (series []*operation) {
	r, long := c.random, seriesUnits*c.c.Unit
	for range 3 + r.IntN(3) {
		series = append(series, c.ledger.begin(c.id, Request{
			Method: Submit, Input: c.Command(r, 0),
			Timeout: simcluster.Pick(r, 0, c.c.Hardware.Flush, c.c.Unit/2, c.c.Unit, long, long, long, long),
			Pause:   simcluster.Pick(r, 0, 0, 0, r.UpTo(c.c.Hardware.Latency)),
		}))
	}
	series[len(series)-1].Method = simcluster.Pick(r, Apply, Submit)
	return series
}

// callInOrder makes the calls of a series from one goroutine, and then a local read.
func (c *client) callInOrder(n *simcluster.Node, series []*operation) {
	c.perform(n, series...)
	c.read(n, QueryStale, NoDeadline)
}
