package doctor

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/timeline"
)

var _ = register(check{
	order: 105, name: "message-size", statement: "the settings allow messages to be written",
	run: (*checker).messagesFit,
})

// smallestBatch is the size of a batch with one empty message.
const smallestBatch = 68

// messagesFit checks that no limit on the size of messages refuses every write.
func (c *checker) messagesFit() {
	for _, l := range c.limits {
		size, err := strconv.Atoi(strings.TrimSpace(l.value))
		if err != nil || size >= smallestBatch {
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
		f := c.failsBecause(diagnosis.Configuration, one(l.broker), summary, l.source)
		f.Advice = "Raise or delete that setting, with kafka-configs.sh if it is dynamic."
		f.Command = "kafka-configs.sh --bootstrap-server HOST:PORT --describe --entity-type brokers"
		if l.topic != "" {
			f.Command = "kafka-configs.sh --bootstrap-server HOST:PORT --describe --topic TOPIC"
			f.Fill("TOPIC", l.topic)
		}
	}
	if len(c.limits) > 0 {
		c.holds("%s of the limit on their size", count(len(c.limits), "value"))
	}
}
