package embedded

// This file checks commands that are valid only in one epoch, as a scheduler that runs at the leader submits them.

import (
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// decisions is the number of commands of one scheduler.
const decisions = 8

// schedule begins a scheduler. It reads the epoch at a leader, takes time to decide, and writes for that epoch. Its node may be
// deposed meanwhile, or lead again.
func (e *Program) schedule(r simcluster.Random, _ *simcluster.Node) {
	c := e.c
	scheduler := &client{Program: e, id: e.Clients, random: r.Fork()}
	c.Go(func() {
		for i := 0; i < decisions && !c.Calm(); i++ {
			scheduler.decide()
		}
	})
}

func (c *client) decide() {
	leader, unit := c.Leader(), c.c.Unit
	if leader < 0 {
		c.c.Sleep(unit)
		return
	}
	n := c.c.Node(leader)
	r, epoch := c.open(n), c.Status(n).Epoch
	c.c.Sleep(simcluster.Pick(c.random, 0, c.random.UpTo(unit), c.random.UpTo(4*unit)))
	if c.open(n) != r { // the scheduler has ended with its process
		return
	}
	o := c.begin(applyAsLeader, c.Command(c.random, 0))
	o.epoch = epoch
	if c.perform(n, o) == nil {
		c.c.Counts["checked: write for one epoch"]++
	}
}

// checkEpoch follows the first execution of a command. One for an epoch must not follow any of a later leader.
func (l *ledger) checkEpoch(o *operation) {
	later := l.ofLatestEpoch
	if later == nil || later.era != o.era || l.recovering {
		l.ofLatestEpoch = o
		return
	}
	if o.Method == applyAsLeader && o.epoch < later.epoch {
		l.c.Failf("diverged", "command %d for epoch %d was executed after command %d of epoch %d or later", o.id, o.epoch, later.id, later.epoch)
	}
	if o.epoch > later.epoch {
		l.ofLatestEpoch = o
	}
}
