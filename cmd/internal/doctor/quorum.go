package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/timeline"
)

// patience is how long a state must last if it also occurs while nodes start or elect a leader.
const patience = 8 * time.Second

// nodesUp checks that each node runs. An idle node logs nothing, so the end of a log alone proves nothing: another
// node or the probe must have missed it.
func (c *checker) nodesUp() {
	var unseen, stopped, brief []int32
	members := c.members()
	for _, n := range members {
		switch missed, since := c.missed(n); {
		case n.answers || n.fetches && !n.fenced:
		case n.log != nil && n.log.Failed:
			c.down[n.id] = true
			c.fails(diagnosis.Nodes(n.id)+" has exited", n.id)
		case n.log != nil && n.log.Stopped && (len(missed) > 0 || c.othersContinue(n)):
			c.isDown(n, "was shut down, and has not started again", append([]evidence{n.log.Last}, missed...)...)
		case n.log != nil && n.log.Stopped:
			stopped = append(stopped, n.id)
		case c.opening(n.id), len(missed) > 0 && since.IsZero() && n.log != nil && n.log.Start.File != "" && !n.log.Ready && !n.log.Kraftd:
			c.unknown(fmt.Sprintf("node %d does not respond, but may still be starting", n.id), later, n.id)
		case len(missed) > 0 && n.log != nil && (since.IsZero() || n.log.Last.At.Before(since)) && (c.live != nil || !n.log.Last.At.IsZero()):
			c.isDown(n, "was killed or is frozen: it no longer responds, and its log ends without a shutdown or an error", append([]evidence{n.log.Last}, missed...)...)
		case n.log == nil && (n.controllerSilent.File != "" || n.brokerSilent.File != "") && (n.fenced || n.behind.File != "" || c.leaderless && c.votes(n)):
			c.isDown(n, "is not running, or is cut off: neither the other nodes nor the probe reach it", missed...)
		case n.log == nil && (!n.broker || n.registration.File == "" || n.fenced):
			unseen = append(unseen, n.id)
		case n.log != nil && !n.seenRunning():
			brief = append(brief, n.id)
		}
		c.checkKills(n)
	}
	switch {
	case len(stopped) > 0:
		c.unknown("the log of "+diagnosis.Nodes(stopped...)+" ends with a shutdown on request", "the logs since the next start"+orControllers, stopped...)
	case len(unseen) > 0:
		c.unknown("the input has no log of "+diagnosis.Nodes(unseen...), logsOf(unseen...)+orControllers, unseen...)
	case len(brief) > 0:
		c.unknown("the log of "+diagnosis.Nodes(brief...)+" is too short to show a completed start or a running node", logsOf(brief...)+orControllers, brief...)
	case len(members) == 0:
		c.unknown("the input shows no node", controllerLogs+orControllers)
	case len(members) == 1 && !members[0].answers && !members[0].fetches:
		c.checkSoleNode(members[0])
	}
	c.holds("%s", diagnosis.Nodes(ids(members)...))
}

// opening reports whether a voter is missed only because it is starting: it has not opened its listener, and still logs.
func (c *checker) opening(id int32) bool {
	n := c.nodes[id]
	if n == nil || n.log == nil || !c.votes(n) || n.log.Start.At.IsZero() || n.log.Ready || n.log.Failed || n.log.Stopped || len(n.log.Listens) > 0 {
		return false
	}
	missed, _ := c.missed(n)
	return len(missed) > 0 && c.sinceEnd(n.log.Last.At) < patience && c.sinceEnd(n.log.Start.At) < 5*time.Minute
}

// seenRunning reports whether a node's log shows that it started and took a role, or covers more than a moment.
func (n *node) seenRunning() bool {
	return n.log.Ready || n.log.Start.File != "" && n.log.Role != "" && n.log.Start.Line != n.log.Last.Line || n.log.Span >= patience
}

// checkSoleNode checks the only node of a cluster, which no other node would miss. While it runs, it extends its metadata
// log twice a second, so only a recent record shows that it has not been killed since its last line.
func (c *checker) checkSoleNode(n *node) {
	if c.copies == nil {
		c.holds("node %d, until its log ends. No other node would log it if it was killed later; -bootstrap-controller checks that", n.id)
	} else if ended := time.UnixMilli(c.copies.Ended); time.Since(ended) > patience && !c.down[n.id] {
		c.unknown(fmt.Sprintf("node %d is the only node, and nothing shows that it still ran after its last record, at %s UTC", n.id, ended.UTC().Format(time.DateTime)),
			"-bootstrap-controller or -bootstrap-server")
	}
}

func ids(nodes []*node) (all []int32) {
	for _, n := range nodes {
		all = append(all, n.id)
	}
	return all
}

func (c *checker) isDown(n *node, how string, all ...evidence) {
	c.down[n.id] = true
	c.failsBecause(diagnosis.NodeDown, one(n.id), diagnosis.Nodes(n.id)+" "+how, all...)
}

// missed returns the evidence that others miss a node. A node that runs has logged something after the returned time,
// which is zero if only the probe misses it.
func (c *checker) missed(n *node) (all []evidence, since time.Time) {
	const slack = 2 * time.Second
	if n.fenced && n.expired.Set {
		all, since = append(all, n.expired.Evidence), n.expired.Last.Add(-slack)
	}
	for _, s := range c.symptoms(func(s *timeline.Symptom) bool { return s.Kind == timeline.Unreachable && s.Peer == n.id && c.lasts(s) }) {
		if all = append(all, s.Evidence()); since.IsZero() {
			since = s.At.Add(slack)
		}
	}
	// A node that runs, but does not fetch from the leader, logs each attempt that fails.
	if quiet := c.logs.To.Add(-patience - slack); !since.IsZero() && n.behind.File != "" && since.Before(quiet) && (n.log == nil || !n.log.Kraftd) {
		since = quiet
	}
	// A broker that keeps its session runs, even if its listener is cut off.
	if n.controllerSilent.File != "" || n.brokerSilent.File != "" && (n.fenced || !c.asked && c.votes(n)) {
		all = append(all, n.controllerSilent, n.brokerSilent, n.behind)
	}
	return all, since
}

// lasts reports whether a node's attempts to reach a peer have failed for longer than a start or an election takes, and
// fail until its log ends.
func (c *checker) lasts(s *timeline.Symptom) bool {
	end := c.logs.To
	if n := c.nodes[s.Node]; n != nil && n.log != nil {
		if end = n.log.Last.At; n.log.Kraftd { // it logs the failure once
			return c.sinceEnd(s.At) >= patience
		}
	}
	all := c.failures[[2]int32{s.Node, s.Peer}]
	span := all.Last.Sub(all.At)
	return all.Count > 1 && span >= patience && end.Sub(all.Last) <= 3*time.Second+span*3/2/time.Duration(all.Count-1)
}

// stormPassed reports whether the last leader has stayed much longer than the ones before it.
func (c *checker) stormPassed() bool {
	const changes = 3
	won := last(slices.DeleteFunc(slices.Clone(c.logs.Elections), func(e timeline.Election) bool { return e.Leader < 0 }), changes+1)
	if len(won) <= changes || c.leader < 0 {
		return false
	}
	return c.sinceEnd(won[changes].Led) > patience+won[changes].Led.Sub(won[0].Led)*2/changes
}

// othersContinue reports whether the other nodes still ran when a node was shut down.
func (c *checker) othersContinue(n *node) bool {
	return c.asked || c.leader >= 0 && c.leader != n.id && slices.ContainsFunc(c.members(), func(o *node) bool {
		return o.id == c.leader && o.log != nil && !o.log.Stopped && !o.log.Failed
	})
}

// checkKills reports a node that is killed again and again.
func (c *checker) checkKills(n *node) {
	const most, within = 3, 15 * time.Minute
	var kills []evidence
	for i := range c.logs.Signs {
		if s := &c.logs.Signs[i]; s.Kind == timeline.Killed && s.Node == n.id && c.sinceEnd(s.At) < within {
			kills = append(kills, s.Evidence())
		}
	}
	if len(kills) >= most && !n.answers && c.sinceEnd(kills[len(kills)-1].At) < within/3 {
		c.failsBecause(diagnosis.NodeDown, one(n.id), fmt.Sprintf("node %d was killed %d times without a shutdown or an error, as by a memory limit or a liveness probe", n.id, len(kills)), kills...)
	}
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
	switch {
	case !c.asked && len(down) > 0 && 2*(len(c.voters)-len(down)) <= len(c.voters):
		c.leader, c.leaderless = -1, true
		c.fails("there is no leader")
		if i := slices.IndexFunc(c.report.Findings, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.NodeDown }); i >= 0 {
			c.add(diagnosis.LostMajority, down, fmt.Sprintf("there is no leader, because the quorum of %s has no majority without %s", count(len(c.voters), "voter"), diagnosis.Nodes(down...)),
				c.report.Findings[i].Evidence...)
		}
	case c.leader >= 0 && c.down[c.leader]:
		c.unknown(fmt.Sprintf("the last leader, node %d, does not run", c.leader), controllerLogs+orControllers)
	case c.leader >= 0:
		c.holds("node %d, in epoch %d", c.leader, c.epoch)
	case len(c.live) > 0 && !slices.ContainsFunc(c.live, func(l Response) bool { return l.answered }):
		c.unknown("none of the queried nodes describes the cluster", controllerLogs)
	case !c.leaderless:
		c.unknown("the input does not show whether the quorum has a leader", controllerLogs+orControllers)
	case slices.ContainsFunc(c.live, func(l Response) bool { return l.answered }):
		c.fails("none of the queried nodes is the leader")
	case len(c.logs.Leaderless) > 0 && last(c.logs.Leaderless, 1)[0].Long() >= patience:
		c.fails("there is no leader at the end of the logs")
	default:
		c.unknown("there is no leader at the end of the logs, but the nodes were shut down or an election is in progress", controllerLogs+orControllers)
	}
}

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
		case n.fetches:
		case n.replaced:
			c.failsBecause(diagnosis.DirectoryID, one(id), diagnosis.Nodes(id)+" "+diagnosis.DirectoryID.Problem(), n.behind)
		case c.down[id]:
			c.fails(fmt.Sprintf("voter %d does not run", id), id)
		case c.opening(id):
			unsettled = append(unsettled, id)
		case n.behind.File != "":
			c.failsBecause(diagnosis.Unreachable, one(id), fmt.Sprintf("voter %d does not fetch from the leader, node %d", id, c.leader), n.behind, n.controllerSilent)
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
	c.holds("%s", diagnosis.Nodes(c.voters...))
}

// adrift reports whether a voter has been without a leader for long. One that returns to its leader after a pre-vote
// logs no fetch, but would time out again if it could not fetch.
func (c *checker) adrift(s *timeline.NodeState) bool {
	settled := s.Role == "Follower" && c.sinceEnd(s.Transition.At) >= patience
	return s.Adrift.File != "" && s.Last.At.Sub(s.Adrift.At) >= patience && !settled
}

// membership compares the cluster ids, directory ids and voter sets of all inputs.
func (c *checker) membership() {
	c.compareIDs()
	c.compareConfigurations()
	if len(c.voters) == 0 {
		c.unknown("the input does not show the voters", controllerLogs+orControllers)
	}
	// Nodes that were each formatted as the only voter lead a quorum each, and log nothing about it.
	for _, n := range c.members() {
		servers := strings.FieldsFunc(strings.Trim(n.setting("controller.quorum.bootstrap.servers"), "[]"), func(r rune) bool { return r == ',' })
		controllers := slices.DeleteFunc(c.members(), func(o *node) bool { return !c.votes(o) && (o.log == nil || !o.log.Controller) })
		if len(c.voters) == 1 && len(servers) > len(controllers) && !c.asked {
			c.unknown(fmt.Sprintf("node %d lists %d controllers as bootstrap servers, but the quorum has one voter", n.id, len(servers)), "the logs of the other controllers"+orControllers)
		}
	}
	c.holds("the voters are %s", diagnosis.Nodes(c.voters...))
}

// checkEpochs reports a leader that was elected in an epoch which another running node had already passed, and
// voters that have begun again in epoch 0 if there is no leader.
func (c *checker) checkEpochs() {
	for _, n := range c.members() {
		if c.leaderless && c.votes(n) && n.log != nil && n.log.Emptied.File != "" && c.sinceEnd(n.log.Emptied.At) >= patience {
			c.failsBecause(diagnosis.LostRecords, one(n.id), fmt.Sprintf("the metadata log of node %d was emptied, and there has been no leader since", n.id), n.log.Emptied)
		}
	}
	leader := c.nodes[c.logs.Leader]
	if leader == nil || leader.log == nil || leader.log.Role != "Leader" {
		return
	}
	led := leader.log.Transition
	for _, n := range c.members() {
		if n.log != nil && n.log.Role == "Follower" && n.log.Epoch > leader.log.Epoch && led.At.Sub(n.log.Transition.At) > patience && n.log.Last.At.Sub(led.At) > patience && n.log.Leader == leader.id {
			c.failsBecause(diagnosis.LostRecords, one(leader.id), fmt.Sprintf("the metadata log of node %d was emptied or restored: it leads epoch %d, but node %d has followed it in epoch %d",
				leader.id, leader.log.Epoch, n.id, n.log.Epoch), n.log.Transition, led)
			return
		}
	}
}
