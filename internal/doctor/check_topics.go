package doctor

// This file checks that the brokers can create their internal topics.

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var (
	_ = register(check{
		order: 108, name: "new-topics", statement: "a request to create a topic passes validation",
		run: (*checker).newTopics,
	})
	_ = register(check{
		order: 110, name: "internal-topics", statement: "no internal topic in use is seen to be refused",
		run: (*checker).internalTopics,
	})
)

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
			c.failsBySetting(diagnosis.InternalTopic, nil, summary, k.Evidence)
		}
	}
	if len(c.brokers()) == 0 {
		return
	}
	askedForOffsets := false
	for _, a := range c.answers {
		askedForOffsets = askedForOffsets || a.topic == offsetsTopic
		if a.topic != "" && c.isFault(a) {
			c.reportInternalTopic(a)
		}
	}
	switch {
	case c.hasTopic(offsetsTopic):
		c.holds("%s exists", offsetsTopic)
	case askedForOffsets:
		c.holds("%s does not exist yet, and a request for its replicas is valid", offsetsTopic)
	default:
		c.unknown("the input does not show "+offsetsTopic, "a controller's __cluster_metadata-0 and a broker's configuration"+orBrokers)
	}
}

// reportInternalTopic reports a topic that would be refused, although no client may have needed it yet.
func (c *checker) reportInternalTopic(a answer) {
	problem := fmt.Sprintf("%s cannot be created with %s=%d: %s", a.topic, a.key, a.replicas, a.message)
	switch {
	case a.topic != offsetsTopic && a.replicas == internalFactor: // small clusters often leave unused features at their defaults
		c.note("If clients come to need it, %s", problem)
	case !a.live && c.node(a.broker).log != nil:
		c.unknown("no client has asked for it, but "+problem, "the logs after a client has tried to use it"+orBrokers)
	case a.topic == offsetsTopic:
		c.failsBySetting(diagnosis.InternalTopic, one(a.broker), "no consumer group can work: "+problem, a.evidence())
	default:
		c.failsBySetting(diagnosis.InternalTopic, one(a.broker), problem, a.evidence())
	}
}

// newTopics checks that a client can create a topic without choosing its replicas.
func (c *checker) newTopics() {
	for _, a := range c.answers {
		switch {
		case a.topic != "":
		case !c.isFault(a):
			validator := "kraftd's code, on the metadata files"
			if a.live {
				validator = "the cluster"
			}
			c.holds("by %s", validator)
		case a.key == "":
			c.failsBySetting(diagnosis.Placement, nil, "no topic can be created"+c.withDefaultFactor()+": "+a.message, a.evidence())
		default:
			summary := fmt.Sprintf("broker %d cannot create topics on demand with %s=%d: %s", a.broker, a.key, a.replicas, a.message)
			c.failsBySetting(diagnosis.Placement, one(a.broker), summary, a.evidence())
		}
	}
}

// withDefaultFactor names the controller's default, unless a topic with one replica is refused too.
func (c *cluster) withDefaultFactor() string {
	if slices.ContainsFunc(c.answers, func(a answer) bool { return a.replicas == 1 && a.refused() }) {
		return ""
	}
	return " with the controller's " + defaultFactorKey
}

// isFault reports whether an answer shows a fault of its own. If it shows neither that nor success, the property is unknown.
func (c *checker) isFault(a answer) bool {
	brokers := c.brokers()
	absent := func(n *node) bool { return n.fenced || c.down[n.id] || c.restarting[n.id] }
	registered := func(n *node) bool { return n.registration.File != "" }
	switch {
	case !a.answered, a.code == kerr.RequestTimedOut.Code:
		c.unknown("a request to validate a topic fails: "+a.message, later)
		c.current.Required = true
	case a.code == 0:
	case !a.refused():
		c.unknown("not checked, since the doctor's request is denied: "+a.message, "a -command-config whose login may create topics")
	case slices.ContainsFunc(brokers, absent):
		c.unknown("it is refused while brokers are absent: "+a.message, later)
	case !slices.ContainsFunc(brokers, registered): // the observers may be controllers
		c.unknown("it is refused, but the quorum may have no brokers: "+a.message, "-bootstrap-server")
	default:
		return true
	}
	return false
}

func (a *answer) evidence() evidence {
	who := "kraftd's controller would answer a request for a topic with"
	if a.live {
		who = "a request that only validates a topic gets"
	}
	return evidence{File: a.source, Text: fmt.Sprintf("%s %s: %s", who, kerr.TypedErrorForCode(a.code).Message, a.message)}
}
