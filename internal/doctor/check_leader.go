package doctor

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/doctor/diagnosis"
)

var _ = register(check{
	order: 20, name: "leader", statement: "the quorum has one leader, and no election storm is seen", required: true,
	run:    (*checker).oneLeader,
	causes: []diagnosis.Cause{diagnosis.LostMajority, diagnosis.ElectionStorm, diagnosis.NoVoters, diagnosis.SplitBrain, diagnosis.RemovalDeadlock, diagnosis.AddedVoterRefuses},
})

// quorumSource says how the roles in the quorum are known.
func (c *cluster) quorumSource() string {
	if c.asked {
		return "by the leader's response"
	}
	return "at the end of the logs"
}

// shutDown returns those of some nodes whose logs end with a shutdown on request.
func (c *cluster) shutDown(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool {
		log := c.node(id).log
		return log == nil || !log.Stopped || log.Failed
	})
}

// oneLeader checks that there is exactly one leader.
func (c *checker) oneLeader() {
	down := slices.DeleteFunc(slices.Clone(c.voters), func(id int32) bool { return !c.down[id] })
	var leaders []*Response
	for i := range c.live {
		if l := &c.live[i]; l.quorum != nil {
			leaders = append(leaders, l)
		}
	}
	for _, l := range leaders {
		if first := leaders[0]; !slices.ContainsFunc(l.quorum.CurrentVoters, func(v replicaState) bool { return v.ReplicaID == first.quorum.LeaderID }) {
			c.failsBecause(diagnosis.VotersDiffer, []int32{first.quorum.LeaderID, l.quorum.LeaderID}, "two nodes lead separate quorums", first.evidence(), l.evidence())
			return
		}
	}
	noMajority, majorityLost := diagnosis.MajorityLost(c.voters, down)
	hasLasted := len(c.logs.Leaderless) > 0 && last(c.logs.Leaderless, 1)[0].Long() >= patience
	restarting := slices.DeleteFunc(slices.Clone(c.voters), func(id int32) bool { return !c.down[id] && !c.justStopped(c.node(id)) })
	_, awaitsRestarts := diagnosis.MajorityLost(c.voters, restarting)
	switch {
	case majorityLost && !c.asked:
		c.leader, c.leaderless = -1, true
		c.fails("there is no leader")
		if i := slices.IndexFunc(c.report.Findings, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.NodeDown }); i >= 0 {
			f := c.add(diagnosis.LostMajority, down, noMajority, c.report.Findings[i].Evidence...)
			if slices.Equal(down, c.shutDown(down)) {
				f.Summary = "there is no leader because of the shutdown of " + diagnosis.Nodes(down...)
				f.Advice = "Start the stopped voters, with their data."
			}
		}
	case c.leader >= 0 && c.down[c.leader]:
		c.unknown(fmt.Sprintf("the last leader, node %d, does not run", c.leader), controllerLogs+orControllers)
	case c.leader >= 0:
		c.holds("node %d, in epoch %d, %s", c.leader, c.epoch, c.quorumSource())
	case len(c.live) > 0 && !slices.ContainsFunc(c.live, func(l Response) bool { return l.answered }):
		c.unknown("none of the queried nodes describes the cluster", controllerLogs)
	case !c.leaderless:
		c.unknown("the input does not show whether the quorum has a leader", controllerLogs+orControllers)
	case awaitsRestarts:
		c.unknown("there is no leader, and too many voters have just been shut down", later)
	case slices.ContainsFunc(c.live, func(l Response) bool { return l.answered }):
		c.fails("none of the queried nodes is the leader")
	case hasLasted && len(c.shutDown(c.voters)) == len(c.voters) && len(c.voters) > 0:
		c.fails("there was no leader even before the voters were shut down")
	case hasLasted:
		c.fails("there is no leader at the end of the logs")
	default:
		c.unknown("there is no leader at the end of the logs, but the nodes were shut down or an election is in progress", controllerLogs+orControllers)
	}
}
