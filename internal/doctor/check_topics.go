package doctor

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/doctor/diagnosis"
	"github.com/quorate/quorate/internal/doctor/timeline"
)

var _ = register(check{
	order: 110, name: "internal-topics", statement: "the internal topics exist or can be created",
	run: (*checker).internalTopics,
})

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
		case err != nil || c.partitions == nil || c.partitions.hidden != "":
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
