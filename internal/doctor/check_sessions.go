package doctor

// This file checks that each broker has a session, and keeps it.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 70, name: "brokers-unfenced", statement: "every broker in use is registered and unfenced", required: true,
	run:    (*checker).brokersUnfenced,
	causes: []diagnosis.Cause{diagnosis.DuplicateBroker},
})

// brokersUnfenced checks that each broker has a session, and keeps it.
func (c *checker) brokersUnfenced() {
	brokers := c.brokers()
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		if n := c.nodes[id]; n.broker && !n.unregistered && !c.serves(n) {
			c.note("Broker %d is fenced, but has no replicas. If it is gone for good, unregister it", id)
		}
	}
	c.checkDuplicates()
	c.checkRemovals()
	if len(brokers) == 0 {
		return
	}
	leader := c.nodes[c.leader]
	// Only the active controller knows that a session has expired.
	decided := c.askedBrokers || c.partitions != nil || leader != nil && leader.log != nil && leader.log.Controller
	var unseen []int32
	for _, n := range brokers {
		starting := n.log != nil && n.log.Start.File != "" && !n.log.Ready && !c.down[n.id]
		switch {
		case c.down[n.id]:
			c.fails(fmt.Sprintf("broker %d is down", n.id), n.id)
		case c.restarting[n.id] && (n.log == nil || n.log.Stopped):
			c.unknown(fmt.Sprintf("broker %d is starting or stopping", n.id), later, n.id)
		case c.leaderless:
			c.unknown("without a leader, no controller keeps the brokers' sessions", later, n.id)
		case (c.continues(n.expired, 3) || n.fenced && n.expired.Set) && c.checkHeartbeat(n):
		case c.continues(n.expired, 3):
			c.failsBecause(diagnosis.BrokerFenced, one(n.id), fmt.Sprintf("broker %d is fenced again and again: its session has expired %s", n.id, count(n.expired.Count, "time")), n.expired.Evidence)
		case starting && !n.answers && (n.fenced || n.registration.File == "") && (c.sinceEnd(n.log.Start.At) < patience || c.restarting[n.id]):
			c.unknown(fmt.Sprintf("broker %d is still starting", n.id), later, n.id)
		case starting && (n.fenced || n.registration.File == ""):
			c.fails(fmt.Sprintf("broker %d has not finished starting", n.id), n.id)
		case n.fenced && n.answers && n.behind.File != "":
			c.failsBecause(diagnosis.Unreachable, one(n.id), fmt.Sprintf("broker %d runs, but is fenced and does not reach the leader, node %d", n.id, c.leader), n.registration, n.behind)
		case n.fenced && (n.log == nil || !n.log.Stopped):
			c.failsBecause(diagnosis.BrokerFenced, one(n.id), registrationText(n), n.registration, n.expired.Evidence)
		case n.fenced || n.registration.File == "" || !decided:
			unseen = append(unseen, n.id)
		}
	}
	if len(unseen) > 0 {
		c.unknown("the input does not show the session of "+diagnosis.Nodes(unseen...), "the active controller's controller.log or __cluster_metadata-0"+orBrokers, unseen...)
	}
	source := "at the end of the logs or files"
	if c.askedBrokers {
		source = "by a broker's response"
	}
	c.holds("%s, %s", diagnosis.Nodes(ids(brokers)...), source)
}

// checkRemovals reports a broker that was unregistered, but still runs or has replicas.
func (c *checker) checkRemovals() {
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		n := c.nodes[id]
		runs := n.fetches && !c.votes(n) || n.log != nil && n.log.Broker && n.log.Ready && !n.log.Stopped && !n.log.Failed
		switch {
		case !n.unregistered:
		case c.partitions != nil && c.partitions.replicas[id] > 0:
			replicas := count(c.partitions.replicas[id], "replica")
			c.failsBecause(diagnosis.Unregistered, one(id), fmt.Sprintf("broker %d is not registered, but has %s", id, replicas),
				n.removal, evidence{File: c.partitions.source, Text: fmt.Sprintf("%s on broker %d, which has no registration", replicas, id)})
		case c.partitions != nil || c.loggedPartitions == nil || c.loggedPartitions.replicas[id] == 0:
		case runs:
			c.failsBecause(diagnosis.Unregistered, one(id), fmt.Sprintf("broker %d was unregistered while it ran and had replicas", id), n.removal)
		default: // the logs may lack the reassignment that removed them
			c.unknown(fmt.Sprintf("broker %d was unregistered, and the logs last show replicas on it", id), "a controller's __cluster_metadata-0"+orBrokers, id)
		}
	}
}

// checkHeartbeat reports whether a broker's session must expire between its heartbeats. If so, it adds a finding for the
// broker or, if that has no more than the default interval, for the leader, whose timeout counts.
func (c *checker) checkHeartbeat(n *node) bool {
	const intervalKey, sessionKey, defaultInterval, defaultSession = "broker.heartbeat.interval.ms", "broker.session.timeout.ms", 2000, "9000"
	keeper := n
	if leader := c.nodes[c.leader]; leader != nil && (leader.config != nil || leader.setting(sessionKey) != "") {
		keeper = leader
	}
	interval, _ := strconv.Atoi(n.setting(intervalKey))
	timeout, err := strconv.Atoi(cmp.Or(keeper.setting(sessionKey), defaultSession))
	if err != nil || interval < timeout {
		return false
	}
	summary := fmt.Sprintf("broker %d is fenced between its heartbeats: %s is %d, and %s is %d", n.id, intervalKey, interval, sessionKey, timeout)
	c.fails(summary, n.id)
	if interval <= defaultInterval {
		c.add(diagnosis.Configuration, one(keeper.id), summary, n.expired.Evidence).Fill("SETTING", sessionKey)
	} else {
		c.add(diagnosis.Configuration, one(n.id), summary, n.expired.Evidence).Fill("SETTING", intervalKey)
	}
	return true
}

// checkDuplicates reports assignments that show a second process with a broker's id.
func (c *checker) checkDuplicates() {
	if c.copies == nil {
		return
	}
	for _, f := range c.copies.ForeignDirectories {
		if c.copies.LeaderlessNow > 0 || c.copies.Ended-f.LastTime < (10*time.Minute).Milliseconds() {
			c.failsBecause(diagnosis.DuplicateBroker, one(f.Broker), fmt.Sprintf("two processes use the broker id %d", f.Broker), c.inMetadata("%s", f.Text()))
		} else {
			c.note("Earlier, %s", f.Text())
		}
	}
}
