package sim

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/internal/catchup"
	"github.com/quorate/quorate/impl/snapshot"
)

// With [Config].SlowLinks, records and snapshots take time to cross a link. Clients write at up to
// half its rate, batches and chunks may outlast every timeout, a snapshot takes longer to send than
// the next one takes to make, and retention keeps only the latest. The last replica starts late and
// empty. Once faults stop, all replicas must catch up while the clients go on writing.

// caughtUpWithin is the bound, in rounds, for catching up.
const caughtUpWithin = 3

// slowLinks holds the parameters for limited bandwidth.
type slowLinks struct {
	rate     int64 // bytes per millisecond; 0: unlimited
	thinkMin Time  // minimum pause between a client's operations
	transfer Time  // extra time added to each round
	// Tests turn these parts of a node off, to see that the simulator notices.
	noArriving, noInTransit, noRetain bool
}

// drawSlowLinks picks the bandwidth parameters. It uses its own random stream, so that the seed's other choices do
// not change.
func (k *knobs) drawSlowLinks(c Config) {
	r := &rng{state: mix(c.Seed ^ 0x736c6f77)}
	k.rate = pick(r, int64(10), 20)
	timeout := max(k.core.FetchTimeout, k.core.RequestTimeout)
	k.valueBytes = int(k.rate) * pick(r, 100, 2*int(timeout))
	k.core.MaxBatchBytes = 0 // the drawn limit was for smaller values
	k.thinkMin = 2 * Time(k.clients) * k.transit(k.valueBytes+200)
	k.thinkMax, k.readPermille = k.thinkMin+k.thinkMin/4, 100
	k.snapshotEvery, k.clean = pick(r, int64(1), 2), 1000
	k.snapshotPad = 8 * k.valueBytes / len(padding)
	k.core.MaxFetchBytes, k.core.MaxSnapshotBytes = pick(r, int32(4000), 8<<20), pick(r, int32(4000), 8<<20)
	k.transfer = k.duration + k.thinkMax + k.transit(30*k.valueBytes)
}

// transit returns how long bytes take to cross a link.
func (k *knobs) transit(bytes int) Time {
	if k.rate == 0 {
		return 0
	}
	return Time(int64(bytes) * int64(millisecond) / k.rate)
}

// transmit schedules the next part of a response: a report that it is arriving, or its end.
func (c *cluster) transmit(f *flight, after Time) {
	part := min(f.left, Time(min(c.knobs.core.FetchTimeout, c.knobs.core.RequestTimeout))*millisecond/4)
	f.left -= part
	if f.left > 0 {
		c.after(after+part, item{kind: responseArriving, flight: f})
	} else {
		c.after(after+part, item{kind: responseArrives, flight: f})
	}
}

func (c *cluster) responseArriving(it *item) error {
	f := it.flight
	if !c.awaited(f) {
		return nil
	}
	c.transmit(f, 0)
	if c.knobs.noArriving {
		return nil
	}
	return f.conn.from.input(&core.Input{Kind: core.InputResponseArriving, Peer: f.conn.to.id, Correlation: f.correlation}, driver.Link{})
}

// track passes an input to the node's catch-up tracker, as a real node does.
func (n *node) track(in *core.Input) {
	switch {
	case n.c.knobs.rate == 0:
	case in.Kind == core.InputRequest:
		n.catchUp.Request(n.ticks(n.c.now), in.Conn, in.Message)
	case in.Kind == core.InputDisconnected:
		n.catchUp.Disconnected(n.c.conns[in.Conn].from.id, in.Conn)
	case in.Kind == core.InputResponse && !n.c.knobs.noInTransit:
		in.Size = n.catchUp.InTransit(in.Peer)
	}
}

// retain returns the snapshot at which the log should start: the latest one that replicas allow.
func (n *node) retain(ids []snapshot.ID) snapshot.ID {
	var needs []catchup.Need
	if n.core.State().Role == core.Leader && !n.c.knobs.noRetain {
		needs = n.catchUp.Needs(n.ticks(n.c.now))
	}
	d := catchup.Retain(n.driver.Log(), ids, ids[len(ids)-1], needs, catchup.DefaultBudget(0, 0))
	n.machine.postponed = d.HeldFor != core.NoReplica
	return d.Start
}

// catchUp checks that each replica reaches the leader's high watermark by fetching the log.
func (c *cluster) catchUp() error {
	reached := make([]bool, len(c.nodes))
	left := len(reached)
	return c.within(2, caughtUpWithin, "CatchUp", "a replica has not caught up", func() bool {
		leader := c.leader()
		for i, n := range c.nodes {
			if reached[i] || leader == nil || !n.up {
				continue
			}
			s, hw := n.core.State(), leader.core.State().HighWatermark
			if hw > 0 && s.LogEnd >= hw && n.last != nil && n.last.Log != nil && len(n.last.Log.Appended) > 0 || n == leader {
				reached[i] = true
				left--
			}
		}
		return left == 0
	})
}
