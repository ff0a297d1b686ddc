package sim

// A process may be paused and resumed, as by SIGSTOP or a virtual machine migration. Its clock keeps running, and
// all inputs from the pause arrive together. A partition may also flap faster than any timeout.

func (c *cluster) nextPause() {
	if c.knobs.pauseEvery > 0 && !c.calm {
		c.after(c.pauseRNG.between(1, 2*c.knobs.pauseEvery), item{kind: pauses, inc: c.healed})
	}
}

// pause pauses a process, the leader's in half of the cases.
func (c *cluster) pause() {
	if c.calm {
		return
	}
	c.nextPause()
	n := c.nodes[c.pauseRNG.below(len(c.nodes))]
	leader := c.leader()
	if leader != nil && c.pauseRNG.chance(500) {
		n = leader
	}
	if !n.up || n.paused > c.now {
		return
	}
	until := c.now + c.pauseRNG.between(millisecond, c.knobs.pauseMax)
	if !c.happens(Pause, n, nil) {
		return
	}
	n.paused = until
	if n == leader {
		c.met(LeaderPaused)
		c.at(n.paused, item{kind: resumes, node: n.index, inc: n.inc})
	}
	c.met(Paused)
}

// resume handles a paused leader that resumes.
func (c *cluster) resume(n *node, inc int32) {
	if l := c.leader(); n.up && n.inc == inc && l != nil && l != n {
		c.met(PausedLeaderReplaced)
	}
}

// waits defers an item whose process is paused.
func (c *cluster) waits(it *item) bool {
	n := c.receiver(it)
	if n == nil || !n.up || n.paused <= c.now {
		return false
	}
	if it.kind == wake {
		if c.now != n.wakeQueued {
			return true // stale
		}
		n.wakeQueued = n.paused
	}
	c.at(n.paused, *it)
	return true
}

// receiver returns the node that handles an item, or nil.
func (c *cluster) receiver(it *item) *node {
	switch it.kind {
	case wake, requestFails, flushes, flushed, snapshots, verifies:
		return c.nodes[it.node]
	case requestArrives:
		return it.flight.conn.to
	case responseArrives, responseArriving:
		return it.flight.conn.from
	case disconnects:
		return it.conn.to
	case clientArrives:
		return it.attempt.node
	}
	return nil
}

// flaps toggles a partition, unless a later partition has replaced it.
func (c *cluster) flaps(cut int32) {
	if c.calm || cut != c.cuts || c.cut == nil {
		return
	}
	c.met(PartitionFlapped)
	blocked := false
	for i := range c.blocked {
		blocked = blocked || c.blocked[i]
	}
	if blocked {
		clear(c.blocked)
	} else {
		copy(c.blocked, c.cut)
	}
	c.after(c.pauseRNG.between(1, 2*c.knobs.flapEvery), item{kind: partitionFlaps, inc: cut})
}
