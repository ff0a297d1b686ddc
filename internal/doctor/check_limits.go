package doctor

// This file checks that no limit on the size of messages refuses every write.

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
	"github.com/quorate/quorate/kafka/records"
)

var _ = register(check{
	order: 105, name: "message-size", statement: "no size limit that was read refuses all messages",
	run: (*checker).messagesFit,
})

// smallestBatch is the size of a batch with one empty message.
const smallestBatch = 68

// messagesFit checks that no limit on the size of messages refuses every write.
func (c *checker) messagesFit() {
	limits := slices.Concat(c.limits, c.brokerLimits())
	for _, l := range limits {
		size, isNumber := records.ConfigInt(l.value)
		if !isNumber || size >= smallestBatch {
			continue
		}
		key, whose := timeline.BrokerMessageLimit, "topics without their own limit"
		if l.topic != "" {
			key, whose = timeline.TopicMessageLimit, "the topic "+l.topic
		} else if l.broker >= 0 {
			whose += fmt.Sprint(" on broker ", l.broker)
		}
		l.source.Text = fmt.Sprintf("%s=%d for %s", key, size, whose)
		summary := fmt.Sprintf("no message can be written to %s: %s is %d, and the smallest batch has %d bytes", whose, key, size, smallestBatch)
		f := c.failsBySetting(diagnosis.Configuration, one(l.broker), summary, l.source)
		f.Advice = "Raise or delete that setting, with kafka-configs.sh if it is dynamic."
		f.Command = "kafka-configs.sh --bootstrap-server HOST:PORT --describe --entity-type brokers"
		if l.topic != "" {
			f.Command = "kafka-configs.sh --bootstrap-server HOST:PORT --describe --topic TOPIC"
			f.Fill("TOPIC", l.topic)
		}
	}
	if len(limits) > 0 {
		c.holds("%s", count(len(limits), "setting"))
	}
}

// brokerLimits returns the limit that each broker reports, or listed at its start if no dynamic one overrides that. A file
// proves nothing, since its broker may not have been restarted with it.
func (c *cluster) brokerLimits() (all []limit) {
	for _, n := range c.brokers() {
		overrides := func(l limit) bool { return l.topic == "" && (l.broker < 0 || l.broker == n.id) }
		value := n.settings[timeline.BrokerMessageLimit] // a live broker reports the value in effect
		switch {
		case value != "":
			all = append(all, limit{broker: n.id, value: value, source: n.registration})
		case n.log == nil, slices.ContainsFunc(c.limits, overrides):
		case n.log.Settings[timeline.BrokerMessageLimit] != "":
			all = append(all, limit{broker: n.id, value: n.log.Settings[timeline.BrokerMessageLimit], source: n.log.Listed})
		}
	}
	return all
}
