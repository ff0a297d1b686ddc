package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/timeline"
)

func registrationText(n *node) string {
	if n.fenced {
		return fmt.Sprintf("broker %d is fenced", n.id)
	}
	return fmt.Sprintf("broker %d is unfenced", n.id)
}

// continues reports whether a condition was set at least a number of times, and is due again after the logs end.
func (c *checker) continues(k timeline.Condition, times int) bool {
	return k.Set && k.Count >= times && c.sinceEnd(k.Last) <= 2*time.Second+2*k.Last.Sub(k.Evidence.At)/time.Duration(max(1, k.Count-1))
}

// brokersUnfenced checks that each broker has a session, and keeps it.
func (c *checker) brokersUnfenced() {
	brokers := c.brokers()
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		if n := c.nodes[id]; n.broker && !n.unregistered && !c.serves(n) {
			c.note("Broker %d is fenced, but has no replicas. If it is gone for good, unregister it", id)
		}
	}
	c.checkDuplicates()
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
			c.fails(fmt.Sprintf("broker %d does not run", n.id), n.id)
		case c.leaderless:
			c.unknown("without a leader, no controller keeps the brokers' sessions", later, n.id)
		case (c.continues(n.expired, 3) || n.fenced && n.expired.Set) && c.checkHeartbeat(n):
		case c.continues(n.expired, 3):
			c.failsBecause(diagnosis.BrokerFenced, one(n.id), fmt.Sprintf("broker %d is fenced again and again: its session has expired %s", n.id, count(n.expired.Count, "time")), n.expired.Evidence)
		case starting && !n.answers && (n.fenced || n.registration.File == "") && (c.sinceEnd(n.log.Start.At) < patience || c.opening(n.id)):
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
	c.holds("%s", diagnosis.Nodes(ids(brokers)...))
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

// brokersReachable checks that the probe and the other brokers reach each unfenced broker.
func (c *checker) brokersReachable() {
	brokers := c.brokers()
	if i := slices.IndexFunc(c.live, func(l Response) bool { return l.broker != nil }); i >= 0 && !c.askedBrokers {
		c.unknown("no broker responds at "+c.live[i].Address, "the brokers' logs, or the address of a running broker and -command-config if it uses TLS or SASL")
	}
	if len(brokers) == 0 {
		return
	}
	var unseen []int32
	for _, n := range brokers {
		var failures []evidence
		recent := false
		for _, from := range brokers {
			for _, k := range from.fetchFailures {
				if k.Name != fmt.Sprint(n.id) || c.down[from.id] {
					continue
				}
				if recent = recent || c.sinceEnd(k.Last) < patience/4; c.continues(k, 3) && k.Last.Sub(k.Evidence.At) >= patience {
					failures = append(failures, k.Evidence)
				}
			}
		}
		switch {
		case c.down[n.id]:
			c.fails(fmt.Sprintf("broker %d does not run", n.id), n.id)
		case n.fenced || c.leaderless:
			c.unknown("clients are sent only to brokers that have a session", later, n.id)
		case n.brokerSilent.File != "" || len(failures) > 0:
			f := c.failsBecause(diagnosis.Unreachable, one(n.id), fmt.Sprintf("broker %d is unfenced, but cannot be reached at the address that it advertises", n.id), append(failures, n.brokerSilent)...)
			f.Advice = "Check that advertised.listeners has an address at which clients and other brokers reach this broker's listener, and check the firewall and any proxy."
			if host, port, err := net.SplitHostPort(n.brokerSilent.File); err == nil {
				f.Fill("HOST", host)
				f.Fill("PORT", port)
			}
		case !n.answers && recent: // a fetch that hangs is logged only when it times out
			c.unknown(fmt.Sprintf("the logs end with a failed fetch from broker %d", n.id), later+orBrokers, n.id)
		case !n.answers && n.listenersChanged():
			c.unknown(fmt.Sprintf("the listeners of broker %d have changed, and logs do not show whether clients reach it", n.id), "-bootstrap-server", n.id)
		case !n.answers && (n.log == nil || !n.seenRunning()):
			unseen = append(unseen, n.id)
		}
	}
	if len(unseen) > 0 {
		c.unknown("the input has no complete log or response of "+diagnosis.Nodes(unseen...), logsOf(unseen...)+orBrokers, unseen...)
	}
	if c.askedBrokers {
		c.holds("each responds at its advertised address")
	}
	c.holds("each has started, and none fails to fetch from another. Only -bootstrap-server checks the addresses that clients use")
}

// listenersChanged reports whether a broker was last started with other listeners than before.
func (n *node) listenersChanged() bool {
	changes, _ := n.changes()
	return slices.ContainsFunc(changes, func(change string) bool { return strings.Contains(change, "listeners=") })
}

// disksMatch checks that no log directory has failed, and that the brokers have the partitions of the metadata.
func (c *checker) disksMatch() {
	brokers := c.brokers()
	for _, n := range append(brokers, c.node(-1)) {
		report := func(cause diagnosis.Cause, list []located, format string) {
			if len(list) == 0 {
				return
			}
			var all []evidence
			names := map[string]bool{}
			for _, l := range list {
				if all = append(all, l.evidence); l.name != "" {
					names[l.name] = true
				}
			}
			f := c.failsBecause(cause, one(n.id), fmt.Sprintf(format, diagnosis.Nodes(n.id), some(slices.Sorted(maps.Keys(names)))), all...)
			if s := c.errorBefore(n.id, list[0].evidence); s != nil && cause == diagnosis.FailedDirectory {
				f.Summary, f.Evidence = f.Summary+", after "+abridge(s.Stated()), append(f.Evidence, s.Evidence())
			}
			if filepath.IsAbs(list[0].name) {
				f.Fill("DIR", list[0].name)
			}
		}
		report(diagnosis.FailedDirectory, n.failedDirs, "%s has taken a log directory offline%s")
		report(diagnosis.StrayPartition, n.strays, "%s has partitions that the metadata does not know, and sets them aside as stray%s")
		report(diagnosis.LostPartition, n.lost, "%s has lost messages of partitions for which it counts as in sync%s")
		report(diagnosis.LostPartition, n.damaged, "%s has damaged segments, whose messages consumers cannot read%s")
		for _, l := range n.damagedFollowers {
			c.note("A follower's copy of %s is damaged, and must not become the leader: %s", l.name, l.evidence)
		}
	}
	switch {
	case len(brokers) == 0:
	case c.survey != nil && c.survey.Partitions > 0 && c.unreadSegments == 0:
		c.holds("%s on disk", count(c.survey.Partitions, "partition"))
	case c.survey != nil && c.survey.Partitions > 0:
		c.holds("%s on disk, with %s whose checksums were not read", count(c.survey.Partitions, "partition"), count(c.unreadSegments, "segment"))
	default:
		c.unknown("no input reports a failed directory, but the partitions on disk were not compared", "the brokers' log directories")
	}
}

// errorBefore returns the last exception that a node logged as an error shortly before a line of its log, or nil.
func (c *cluster) errorBefore(id int32, e evidence) *timeline.Symptom {
	for i, s := range slices.Backward(c.logs.Signs) {
		if s.Kind == timeline.Fault && (s.Node == id || s.Node < 0) && s.File == e.File && s.Line < e.Line && e.At.Sub(s.Last) < patience && s.Exception != "" {
			return &c.logs.Signs[i]
		}
	}
	return nil
}

// some lists the first few names after a colon.
func some(names []string) (text string) {
	const most = 4
	for i, name := range names[:min(len(names), most)] {
		text += map[bool]string{true: ": ", false: ", "}[i == 0] + name
	}
	if len(names) > most {
		text += fmt.Sprintf(" and %d more", len(names)-most)
	}
	return text
}

// partitionsWritable checks that each partition has a leader and its replicas in sync.
func (c *checker) partitionsWritable() {
	p := c.partitions
	if p == nil {
		if len(c.brokers()) > 0 {
			c.unknown("logs do not show the partitions' leaders", "a controller's __cluster_metadata-0"+orBrokers)
		}
		return
	}
	report := func(cause diagnosis.Cause, a affected, state string) {
		if a.total == 0 {
			return
		}
		var all []evidence
		for _, topic := range slices.Sorted(maps.Keys(a.topics)) {
			all = append(all, evidence{File: p.source, Text: fmt.Sprintf("%s has %s %s", topic, count(a.topics[topic], "partition"), state)})
		}
		lack := slices.Sorted(maps.Keys(a.lack))
		f := c.failsBecause(cause, lack, fmt.Sprintf("the cluster has %s %s", count(a.total, "partition"), state), all...)
		if cause == diagnosis.Offline && len(lack) > 0 && !slices.ContainsFunc(lack, func(id int32) bool { return c.down[id] || c.node(id).fenced }) {
			f.Advice = "Their brokers are running. Bring back any failed log directory; otherwise no replica is in sync, and only an unclean election, which can lose messages, gives them a leader (docs/doctor.md)."
		}
	}
	report(diagnosis.Offline, p.offline, "without a leader")
	report(diagnosis.MinISR, p.belowMin, "with fewer in-sync replicas than min.insync.replicas")
	for _, id := range slices.Sorted(maps.Keys(p.outOfSync)) {
		c.fails(fmt.Sprintf("broker %d is out of sync for %s", id, count(p.outOfSync[id], "partition")), id)
	}
	if p.total > 0 || len(c.brokers()) > 0 {
		c.holds("%s", count(p.total, "partition"))
	}
}

const offsetsTopic = "__consumer_offsets"

// hasTopic reports whether the metadata or the logs show that an internal topic exists.
func (c *cluster) hasTopic(name string) bool {
	return c.partitions != nil && c.partitions.topics[name] ||
		slices.ContainsFunc(c.logs.Conditions, func(k timeline.Condition) bool { return k.Kind == timeline.TopicMissing && k.Name == name && !k.Set })
}

// internalTopics checks that the topics which brokers create on demand are not refused.
func (c *checker) internalTopics() {
	for _, k := range c.logs.Conditions {
		refused, requested := k.Kind == timeline.TopicMissing && k.Set, k.Kind == timeline.TopicRequested && k.Count >= 3
		lasts := k.Count >= 3 && k.Last.Sub(k.Evidence.At) >= patience/2 && c.sinceEnd(k.Last) < 10*time.Minute
		// Kafka 3 logs no error on the broker. Without a leader, or with a node down, the requests fail for that reason.
		if (refused || requested && !c.leaderless && len(c.down) == 0) && !c.hasTopic(k.Name) && (c.excerpt() || lasts) {
			summary := "the internal topic " + k.Name + " cannot be created"
			if k.Name == offsetsTopic {
				summary += ", so no consumer group works"
			}
			if refused {
				summary += ": " + abridge(k.Evidence.Text)
			} else {
				summary += ": it is requested again and again, as when its replication factor exceeds the number of brokers"
			}
			c.failsBecause(diagnosis.InternalTopic, nil, summary, k.Evidence)
		}
	}
	brokers := c.brokers()
	switch {
	case len(brokers) == 0:
		return
	case c.hasTopic(offsetsTopic):
		c.holds("%s exists", offsetsTopic)
		return
	}
	const key = "offsets.topic.replication.factor"
	for _, n := range brokers {
		value := n.setting(key)
		if value == "" && n.config != nil {
			value = "3"
		}
		switch factor, err := strconv.Atoi(value); {
		case err != nil || c.partitions == nil:
			continue
		case factor <= len(brokers):
			c.holds("%s does not exist yet, and there are enough brokers for it", offsetsTopic)
		case n.log == nil:
			c.failsBecause(diagnosis.InternalTopic, one(n.id), fmt.Sprintf("no consumer group can work: %s needs %d replicas, but the cluster has %s", offsetsTopic, factor, count(len(brokers), "broker")),
				evidence{File: c.partitions.source, Text: fmt.Sprintf("%s does not exist, and broker %d has %s=%d", offsetsTopic, n.id, key, factor)})
		default:
			c.unknown(fmt.Sprintf("no client has asked for %s, but %s=%d exceeds the number of brokers", offsetsTopic, key, factor), "the logs after a consumer group has tried to read")
		}
		return
	}
	c.unknown("the input does not show "+offsetsTopic, "a controller's __cluster_metadata-0 and a broker's configuration"+orBrokers)
}

// migration checks that a migration from ZooKeeper does not wait for nodes. The controller repeats that each minute.
func (c *checker) migration() {
	for _, k := range c.logs.Conditions {
		switch {
		case k.Kind != timeline.MigrationWaits:
		case !k.Set:
			c.holds("it waits for no node")
		case c.sinceEnd(k.Last) < 3*time.Minute:
			c.failsBecause(diagnosis.Migration, nil, "the migration from ZooKeeper waits for nodes that are not configured for it, or do not reach the controllers", k.Evidence)
		default:
			c.unknown("it waited for nodes earlier", "the active controller's log")
		}
	}
}
