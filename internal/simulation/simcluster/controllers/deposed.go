package controllers

// This file checks that a deposed leader forgets a write that it could not commit.

import (
	"fmt"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// LeaderDeposed counts the leaders that were replaced while they ran, and had an uncommitted write.
const LeaderDeposed = "checked: deposed leader with an uncommitted write"

// deposeLeader isolates the leader with a write that it cannot commit. The recorded digests then show whether its state keeps
// that write. Random faults seldom show this, since a restart, a snapshot or the next write soon replaces such a value.
func (k *Program) deposeLeader() {
	const outageUnits = 3 // for a fetch timeout and an election
	c := k.c
	var before quorum
	c.Until("find the leader", func() (err error) {
		before, err = k.describe()
		return err
	})
	leader, outage := c.Node(int(before.LeaderID)), outageUnits*c.Unit
	healed := c.Now() + outage
	c.Logf("isolating node %d with a write", leader.ID)
	simcluster.Isolate(leader, outage)
	write := WriteRegister("written-once", fmt.Sprint(lowestValue))
	if _, err := k.Send(leader.Addr(), write); err == nil {
		c.Failf("lost", "node %d has acknowledged a write, although it could reach no other voter", leader.ID)
	}
	c.Sleep(healed - c.Now())
	c.Settle()
	if k.leader != leader.ID {
		c.Counts[LeaderDeposed]++
	}
}
