package doctor

// This file checks that each voter leads, or fetches from the leader.

import (
	"fmt"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var _ = register(check{
	order: 30, name: "voters-follow", statement: "every voter follows the leader", required: true,
	run: (*checker).votersFollow,
	causes: []diagnosis.Cause{diagnosis.Authentication, diagnosis.Authorization, diagnosis.AddressMoved, diagnosis.UnknownHost,
		diagnosis.CannotConnect, diagnosis.Unreachable, diagnosis.SnapshotErrorLost, diagnosis.SnapshotNotAhead, diagnosis.ObserverAhead},
})

// votersFollow checks that each voter leads, or fetches from the leader. It needs a word from or about every voter,
// since a voter that the input leaves out may follow another leader.
func (c *checker) votersFollow() {
	if c.leader < 0 || len(c.voters) == 0 {
		c.unknown("the input does not show the voters and their leader", controllerLogs+orControllers)
		return
	}
	var unseen, unsettled []int32
	for _, id := range c.voters {
		switch n := c.node(id); {
		case n.standsBy() && c.failing[id]:
			c.fails(fmt.Sprintf("voter %d has not joined the quorum", id), id)
		case n.standsBy():
			c.unknown(fmt.Sprintf("the replica of voter %d does not run at the moment", id), later, id)
		case n.fetches:
		case n.replaced:
			c.failsBecause(diagnosis.DirectoryID, one(id), diagnosis.Nodes(id)+" "+diagnosis.DirectoryID.Problem(), n.behind)
		case c.down[id]:
			c.fails(fmt.Sprintf("voter %d is down", id), id)
		case c.opening(n), c.restarting[id] && n.behind.File != "":
			unsettled = append(unsettled, id)
		case n.behind.File != "":
			summary := fmt.Sprintf("voter %d does not fetch from the leader, node %d", id, c.leader)
			f := c.failsBecause(diagnosis.Unreachable, one(id), summary, n.behind, n.controllerSilent, n.closesLogin)
			if n.closesLogin.File != "" {
				f.Advice = "Its address accepts a connection, and closes it during the login. A kraftd does so with SCRAM while it waits " +
					"for its cluster id, a repair or disk space: read its log or /readyz, or ask it with PLAIN. A proxy does so for a stopped node."
			}
		case n.log == nil || n.log.Role == "":
			unseen = append(unseen, id)
		case c.adrift(n.log):
			c.fails(fmt.Sprintf("voter %d does not follow the leader, node %d", id, c.leader), id)
		case n.log.Leader != c.leader || n.log.Epoch != c.epoch || n.log.Role != "Leader" && n.log.Role != "Follower":
			unsettled = append(unsettled, id)
		}
	}
	if len(unseen) > 0 {
		c.unknown("the input does not show the role of "+diagnosis.Nodes(unseen...), logsOf(unseen...)+orControllers, unseen...)
	} else if len(unsettled) > 0 {
		c.unknown(fmt.Sprintf("the log of %s ends without following node %d in epoch %d", diagnosis.Nodes(unsettled...), c.leader, c.epoch), later+orControllers, unsettled...)
	}
	c.holds("%s, %s", diagnosis.Nodes(c.voters...), c.quorumSource())
}

// adrift reports whether a voter has been without a leader for long. One that returns to its leader after a pre-vote
// logs no fetch, but would time out again if it could not fetch.
func (c *checker) adrift(s *timeline.NodeState) bool {
	settled := s.Role == "Follower" && c.sinceEnd(s.Transition.At) >= patience
	return s.Adrift.File != "" && s.Last.At.Sub(s.Adrift.At) >= patience && !settled
}
