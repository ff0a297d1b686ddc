package timeline

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// A broker requests an internal topic with the replication factor that it started with, so its restart may end its
// refusals. The builder therefore keeps these conditions for each requester, and merges those that remain at the end.

// isOfTopic reports whether the kind is about the creation of an internal topic.
func (k ConditionKind) isOfTopic() bool { return k == TopicMissing || k == TopicRequested }

// topicRequester returns the broker that logs its request for an internal topic, or the refusal. For any other line, it
// returns -1.
func topicRequester(kind ConditionKind, set bool, l *logline.Entry) int32 {
	ofController := strings.HasPrefix(l.Text, "CreateTopics")
	if kind.isOfTopic() && set && !ofController {
		return l.Node
	}
	return -1
}

// startedBetween reports whether the last start of a node that has been read lies after from, and not after to.
func (t *Builder) startedBetween(node int32, from, to int64) bool {
	n := t.nodes[node]
	return n != nil && from < n.started && n.started <= to
}

// lateRefusal is how long after the creation of a topic a broker may still log a refusal. It is the default of Kafka's
// request.timeout.ms, and also allows for clocks that differ.
const lateRefusal = int64(30 * time.Second)

// requestsEnded reports whether the creation of a topic, or a restart, has ended the requests or refusals of a condition.
func (t *Builder) requestsEnded(key conditionKey, c *condition) bool {
	if !c.set {
		return false
	}
	creation := t.conditions[conditionKey{kind: TopicMissing, node: -1, name: key.name}]
	isCreated := creation != nil && !creation.set
	if key.kind == TopicMissing && isCreated && c.last < creation.last+lateRefusal {
		return true
	}
	if key.node < 0 {
		return t.requestersRestarted(key.name, c.last)
	}
	return t.restarted(key.node, c.last)
}

// requestersRestarted reports whether each broker that has requested a topic has restarted since. One of them must have
// asked until the controller's last refusal, which may otherwise be of a broker whose log is missing.
func (t *Builder) requestersRestarted(topic string, lastRefusal int64) bool {
	explainsLastRefusal := false
	for key, c := range t.conditions {
		if isRequester := key.kind.isOfTopic() && key.name == topic && key.node >= 0; !isRequester {
			continue
		}
		if !t.restarted(key.node, c.last) {
			return false
		}
		askedUntilThen := c.last > lastRefusal-lateRefusal && t.restarted(key.node, lastRefusal)
		explainsLastRefusal = explainsLastRefusal || askedUntilThen
	}
	return explainsLastRefusal
}

// mergeRequesters leaves one condition of each kind for each internal topic. It reorders all.
func mergeRequesters(all []Condition) (merged []Condition) {
	slices.SortFunc(all, func(a, b Condition) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), b.Last.Compare(a.Last), cmp.Compare(a.Node, b.Node))
	})
	for len(all) > 0 {
		first, n := all[0], 1
		if first.Kind.isOfTopic() {
			for n < len(all) && all[n].Kind == first.Kind && all[n].Name == first.Name {
				n++
			}
			first = mergeTopic(all[:n])
		}
		merged, all = append(merged, first), all[n:]
	}
	return merged
}

// mergeTopic extends the first condition, which has the latest line, by those that precede it without a long pause.
func mergeTopic(latestFirst []Condition) Condition {
	merged := latestFirst[0]
	ofController, ofBrokers := 0, 0
	for _, c := range latestFirst {
		withoutPause := merged.Evidence.At.Sub(c.Last) < time.Duration(maxPause)
		if c.Set != merged.Set || !withoutPause {
			continue
		}
		if c.Node < 0 {
			ofController += c.Count
		} else {
			ofBrokers += c.Count
		}
		if c.Evidence.At.Before(merged.Evidence.At) {
			merged.Evidence = c.Evidence
		}
	}
	merged.Node = -1
	merged.Count = max(ofController, ofBrokers) // both sides log the same refusals
	return merged
}
