package sim

// This file draws the random faults of a run, and applies them to nodes and disks.

import (
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
)

// numFaults is how many knobs are injected faults.
const numFaults = int(Resign) + 1

func (c *cluster) nextFault() {
	if c.knobs.faultEvery > 0 {
		c.after(c.faultRNG.between(1, 2*c.knobs.faultEvery), item{kind: faultStrikes, inc: c.healed})
	}
}

// injectFault injects one random fault.
func (c *cluster) injectFault() error {
	if c.calm {
		return nil
	}
	c.nextFault()
	total := 0
	for _, w := range c.knobs.weights {
		total += w
	}
	// Each fault has its own random stream, so that skipping it does not change the others.
	r := rng{state: c.faultRNG.next()}
	at := r.below(total)
	for fault, w := range c.knobs.weights {
		if at < w {
			return c.fault(Knob(fault), &r)
		}
		at -= w
	}
	return nil
}

func (c *cluster) fault(fault Knob, r *rng) error {
	n, l := c.nodes[r.below(len(c.nodes))], c.leader()
	switch fault {
	case CrashLeader, Resign:
		n = l
	case CrashInStep, Partition, OneWay, Isolate:
		if r.chance(500) && l != nil {
			n = l
		}
	}
	if n == nil || !c.happens(fault, n, nil) {
		return nil
	}
	switch fault {
	case CrashOne, CrashLeader:
		return c.kill(n, r)
	case CrashInStep:
		c.armFault(n, fs.Crash, r)
	case Storage:
		kind := pick(r, fs.Error, fs.TornWrite, fs.DiskFull)
		if kind == fs.DiskFull && r.chance(c.knobs.fullDisk) && n.up && n.crashCountdown == 0 && n.fullUntil == 0 {
			n.fullUntil = c.now + r.between(1, c.knobs.fullMax)
			n.arm()
			break
		}
		c.armFault(n, kind, r)
	case FlipBit:
		c.flip(n, r)
	case CrashAll:
		for _, n := range c.nodes {
			if err := c.kill(n, r); err != nil {
				return err
			}
		}
	case Partition, OneWay, Isolate:
		c.partition(fault, n, r)
	case ResetConnections:
		for _, cn := range n.conns {
			if cn != nil && r.chance(500) {
				c.resetConn(cn)
			}
		}
	case Resign:
		c.stats.Resignations++
		if c.cfg.Pipeline && r.chance(700) {
			c.lastAttempt++
			c.transfers[c.lastAttempt] = true
			return l.input(&core.Input{Kind: core.InputTransferLeadership, Client: c.lastAttempt, Peer: c.nodes[r.below(len(c.nodes))].id}, driver.Link{})
		}
		return l.input(&core.Input{Kind: core.InputResign}, driver.Link{})
	}
	return nil
}

// kill crashes a node between two steps.
func (c *cluster) kill(n *node, r *rng) error {
	if !n.up {
		return nil
	}
	c.stepNode = n.index
	n.killed = r.chance(300)
	return n.crash()
}

// armFault makes a node crash, or its disk fail, during one of its next operations.
func (c *cluster) armFault(n *node, kind fs.Fault, r *rng) {
	if !n.up || n.crashCountdown > 0 || n.fullUntil > 0 {
		return
	}
	n.crashCountdown, n.faultKind, n.killed = 1+r.below(30), kind, r.chance(300)
	n.arm()
}

// flip flips a bit in one of a node's next reads. The log must detect the corruption and stop the replica. The disk
// itself stays intact.
func (c *cluster) flip(n *node, r *rng) {
	if !n.up {
		return
	}
	left := 1 + r.below(5)
	n.disk.FailRead(func(int, string) fs.Fault {
		left--
		if left != 0 {
			return fs.None
		}
		n.faultFired, n.faultKind, n.killed = true, fs.BitFlip, true
		return fs.BitFlip
	})
}

// leader is the running leader with the highest epoch, nil if there is none.
func (c *cluster) leader() *node {
	var found *node
	var epoch core.Epoch
	for _, n := range c.nodes {
		if !n.up {
			continue
		}
		if s := n.core.State(); s.Role == core.Leader && (found == nil || s.Epoch > epoch) {
			found, epoch = n, s.Epoch
		}
	}
	return found
}

// partition temporarily blocks some links. A later partition replaces it.
func (c *cluster) partition(fault Knob, victim *node, r *rng) {
	c.heal()
	c.stats.Partitions++
	side := make([]bool, len(c.nodes))
	for i := range side {
		side[i] = r.chance(500)
	}
	in, out := r.chance(700), r.chance(700)
	for i := range c.nodes {
		for j := range c.nodes {
			blocked := false
			switch fault {
			case Partition:
				blocked = side[i] != side[j]
			case OneWay:
				blocked = side[i] && !side[j]
			case Isolate:
				blocked = i != j && (in && j == victim.index || out && i == victim.index)
			}
			c.blocked[i*len(c.nodes)+j] = blocked
		}
	}
	c.cuts++
	c.after(r.between(10*millisecond, 4*second), item{kind: partitionHeals, inc: c.cuts})
	if c.pauseRNG.chance(c.knobs.flap) && c.happens(Flap, victim, nil) {
		c.cut = slices.Clone(c.blocked)
		c.after(c.pauseRNG.between(1, 2*c.knobs.flapEvery), item{kind: partitionFlaps, inc: c.cuts})
	}
}

func (c *cluster) heal() {
	clear(c.blocked)
	c.cut = nil
}
