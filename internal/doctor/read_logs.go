package doctor

// This file fills the model from the logs of the nodes, which package timeline has parsed: each node's last state and
// settings, its failures to connect, and the conditions of the brokers.

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/kafka/records"
)

// readLogs fills the model from the logs.
func (r *Report) readLogs(b *bundle.Bundle) {
	logs, err := timeline.ReadFiles(b)
	if err != nil {
		r.Unread = append(r.Unread, strings.Split(err.Error(), "\n")...)
	}
	r.Logs, r.Timeline = logs.Logs, last(inTimeOrder(logs.Events()), maxEvents)
	for _, name := range logs.Unread {
		hasError := func(e timeline.Complaint) bool {
			return e.File == name && (e.IsError() || e.Statement().Weight > timeline.NoCause)
		}
		if slices.ContainsFunc(logs.Complaints, hasError) { // the output of a start script
			r.Logs = append(r.Logs, name)
		} else {
			r.Unread = append(r.Unread, name+": contains no recognizable log entry, configuration or metadata")
		}
	}
	r.Ignored = max(0, len(b.Files)-len(r.Logs)-len(r.Unread))

	c := r.cluster
	c.logs, c.leader, c.voters = logs, logs.Leader, logs.Voters
	c.leaderless = logs.Leader < 0 && len(logs.Leaderless) > 0
	for id, s := range logs.States {
		for _, settings := range []map[string]string{s.Settings, s.Worked} { // Kafka hides only what it knows as a password
			for key, value := range settings {
				settings[key] = publicValue(key, value)
			}
		}
		n := c.node(id)
		n.log, n.broker, n.standby = s, s.Broker, s.Waits
		n.addAddresses(func(key string) string { return strings.Trim(s.Settings[key], "[]") })
		if s.Leader == c.leader {
			c.epoch = max(c.epoch, s.Epoch)
		}
		if !s.Broker {
			n.controllerAt = append(n.controllerAt, s.Listens...)
		}
	}
	if s := logs.States[c.leader]; s != nil && s.Role == "Leader" {
		c.epoch = s.Epoch
	}
	c.addReplayed()
	c.addDisconnections()
	c.addFailedLinks()
	c.addBrokerConditions()
}

// addFailedLinks sums up, for each node and peer, the failures to connect that the node has logged.
func (c *cluster) addFailedLinks() {
	c.failures = map[[2]int32]timeline.Symptom{}
	for _, s := range c.symptoms(func(s *timeline.Symptom) bool { return s.Kind == timeline.Unreachable }) {
		key := [2]int32{s.Node, s.Peer}
		all, known := c.failures[key]
		if !known {
			all.At = s.At
		}
		all.Count += s.Count
		if s.Last.After(all.Last) {
			all.Last = s.Last
		}
		c.failures[key] = all
	}
}

// addBrokerConditions gives each broker the conditions that the logs report about it.
func (c *cluster) addBrokerConditions() {
	for _, k := range c.logs.Conditions {
		if k.Kind == timeline.Disconnected || k.Kind == timeline.TopicMissing || k.Kind == timeline.TopicRequested || k.Kind == timeline.MigrationWaits {
			continue // these do not show that the node is a broker
		}
		n := c.node(k.Node)
		n.broker = true
		switch k.Kind {
		case timeline.Fenced:
			n.registration, n.fenced = k.Evidence, k.Set
			n.registration.Text = registrationText(n)
		case timeline.Unregistered:
			n.unregistered, n.removal = k.Set, k.Evidence
		case timeline.SessionExpired:
			n.expired = k
		case timeline.FetchFails:
			n.fetchFailures = append(n.fetchFailures, k)
		case timeline.FailedDirectory:
			n.failedDirs = append(n.failedDirs, located{k.Name, k.Evidence})
		case timeline.Stray, timeline.Unnamed:
			n.strays = append(n.strays, located{k.Name, k.Evidence})
		case timeline.Emptied:
			n.lost = append(n.lost, located{k.Name, k.Evidence})
		}
	}
}

// addReplayed fills the model from the metadata that the leader has logged.
func (c *cluster) addReplayed() {
	leader := c.logs.States[c.leader]
	if leader == nil || leader.Replayed.Assignments == nil {
		return
	}
	m := leader.Replayed
	for id, a := range m.Advertised {
		c.node(id).advertised, c.node(id).advertisedBy = a.Addresses, a.Evidence
	}
	for s, e := range m.Settings {
		c.addLimit(s.Kind == "TOPIC", s.Resource, s.Key, e.Text, e)
	}
	slices.SortFunc(c.limits, func(a, b limit) int { return cmp.Compare(a.source.Line, b.source.Line) })
	c.loggedPartitions = newPartitions(leader.Last.File)
	for _, topic := range m.Assignments {
		for number, a := range topic {
			c.loggedPartitions.add(a.Topic, &records.PartitionRecord{
				PartitionID: number, Replicas: a.Replicas, Isr: a.Replicas, AddingReplicas: a.Adding, RemovingReplicas: a.Removing,
			}, 0)
		}
	}
}

// addLimit records a setting of a topic or a broker, if it limits the size of messages.
func (c *cluster) addLimit(ofTopic bool, resource, key, value string, source evidence) {
	l := limit{broker: -1, value: value, source: source}
	if id, err := strconv.ParseInt(resource, 10, 32); ofTopic {
		l.topic = resource
	} else if err == nil {
		l.broker = int32(id)
	}
	if key == timeline.TopicMessageLimit || key == timeline.BrokerMessageLimit {
		c.limits = append(c.limits, l)
	}
}

// addDisconnections adds a symptom for each connection that is closed again and again. Kafka logs no warning if a proxy
// accepts the connection, or if the peer speaks another protocol.
func (c *cluster) addDisconnections() {
	for _, k := range c.logs.Conditions {
		n := c.nodes[k.Node]
		repeats := k.Count >= 5 && k.Last.Sub(k.Evidence.At) >= patience
		if k.Kind != timeline.Disconnected || !repeats || n == nil || n.log == nil {
			continue
		}
		if hasStopped := n.log.Last.At.Sub(k.Last) > patience/2; hasStopped && !n.log.Failed {
			continue
		}
		id, _ := strconv.ParseInt(k.Name, 10, 32)
		peer := int32(max(id, -1)) // bootstrap servers have lower ids
		known := func(s timeline.Symptom) bool {
			return s.Node == k.Node && s.Peer == peer && s.Last.After(k.Last.Add(-patience/2))
		}
		if peer != k.Node && (peer >= 0 || n.log.Adrift.File != "") && !slices.ContainsFunc(c.logs.Signs, known) {
			c.logs.Signs = append(c.logs.Signs, timeline.Symptom{
				At: k.Evidence.At, Last: k.Last, Node: k.Node, Peer: peer, Kind: timeline.Unreachable, Ongoing: true, Count: k.Count, File: k.Evidence.File, Line: k.Evidence.Line,
				Text: "each connection is closed, as by a proxy or by a listener with another security protocol",
			})
		}
	}
}

// inTimeOrder sorts events, if all have a time. An election is otherwise listed where its epoch began.
func inTimeOrder(events []timeline.Event) []timeline.Event {
	if !slices.ContainsFunc(events, func(e timeline.Event) bool { return e.At.IsZero() }) {
		slices.SortStableFunc(events, func(a, b timeline.Event) int { return a.At.Compare(b.At) })
	}
	return events
}

func last[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }
