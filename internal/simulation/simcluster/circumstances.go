package simcluster

import (
	"cmp"
	"context"
	"hash/fnv"
	"time"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A circumstance is a property of a whole run that production has and a plain test lacks. Only runs with
// [Config].Production have any. Each is drawn from the seed and its own name, so a new one changes no other choice.

// Source returns the choices of the seed for a name.
func (c *Cluster) Source(name string) Random {
	h := fnv.New64()
	h.Write([]byte(name))
	return NewRandom(c.Seed ^ h.Sum64())
}

// Has reports whether the run has a circumstance, as one of some runs do. Call it once for each name.
func (c *Cluster) Has(name string, oneRunIn int) bool {
	has := c.Production && c.Source(name).OneIn(oneRunIn)
	if has {
		c.Counts["circumstance: "+name]++
		c.Logf("circumstance: %s", name)
	}
	return has
}

// drawCircumstances draws those that apply to every program.
func (c *Cluster) drawCircumstances() {
	if c.Has("proxies", 3) {
		c.Network.Proxy = true
	}
	if c.Has("long handshakes", 4) {
		c.Network.HandshakeTrips = 4 // two for TLS, and two for SCRAM
	}
	if c.Has("idle connections end", 4) {
		c.Network.IdleLimit = 3 * c.Unit
	}
	c.restartsAtOnce = c.Has("restarts at once", 6)
	c.reusesAddresses = c.Has("addresses are reused", 3)
	if c.reusesAddresses {
		c.World.ReuseAddresses()
	}
}

// productionFaults returns the faults of the services around a cluster.
func (c *Cluster) productionFaults() []Action {
	const nameServerUnits = 15 // it takes a person to repair one
	ofNameServer := func(name string, f simhost.Fault) Action {
		return Action{Name: name, OneRunIn: 6, Do: func(r Random, n *Node) {
			d := min(r.UpTo(nameServerUnits*c.Unit), c.untilCalm())
			c.Disturb(d)
			Everywhere(Inject(f))(n, d)
		}}
	}
	return []Action{
		ofNameServer("name-server-down", simhost.FailingNames),
		ofNameServer("name-server-slow", simhost.SlowNames),
		ofNameServer("name-server-stale", simhost.StaleNames),
		{Name: "out-of-memory", OneRunIn: 2, Do: func(r Random, n *Node) { // a leader needs the most
			Kill(cmp.Or(c.Node(c.program.Leader()), n), c.Outage(r))
		}},
		{Name: "proxy-restart", OneRunIn: 2, Allowed: func(*Node) bool { return c.Network.Proxy }, Do: func(r Random, n *Node) {
			Incoming(simhost.Refuse)(n, min(r.UpTo(c.Unit/4), c.untilCalm()))
		}},
		c.rollingMove(),
		c.moveVanished(),
	}
}

// StartTwice returns the step in which a start script runs although its node serves. The second process must fail.
func (c *Cluster) StartTwice(script func(*Node, *simhost.Process) error) Action {
	return Action{Name: "start-twice", Step: true, OneRunIn: 3, Allowed: (*Node).isServing, Do: func(_ Random, n *Node) {
		const patienceUnits = 3
		first, second, began := n.Process, c.Start(n.Computer), c.Now()
		defer second.Kill()
		defer context.AfterFunc(first.Context, second.Kill)() // or else it would rightly take the place of the first
		defer time.AfterFunc(patienceUnits*c.Unit, second.Kill).Stop()
		err := script(n, second)
		took := c.Now() - began
		switch {
		case err != nil && !second.Dead():
			c.Counts["checked: second process of a node"]++
		case !first.Dead() && !n.Computer.BlockedWithin(took) && !n.Computer.IsSlow(took):
			c.Failf("lost", "a second process of node %d has not failed: %v", n.ID, err)
		}
	}}
}
