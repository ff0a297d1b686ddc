package doctor

// This file checks that each broker keeps up with the metadata log.

import (
	"fmt"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 78, name: "brokers-current", statement: "each unfenced broker keeps up with the metadata log",
	run: (*checker).brokersCurrent,
})

// brokersCurrent checks each broker's lag, as the leader reports it. Heartbeats need no disk, so a broker whose disk
// hangs keeps its session and its partitions.
func (c *checker) brokersCurrent() {
	if !c.asked {
		return
	}
	var current []int32
	var most int64
	for _, n := range c.brokers() {
		stalls := func(how string, all ...evidence) {
			c.failsBecause(diagnosis.BrokerStalled, one(n.id), fmt.Sprintf("broker %d %s", n.id, how), all...)
		}
		switch {
		case n.fenced, n.usesZooKeeper, !c.hasSession(n):
		case c.down[n.id], c.restarting[n.id]:
			c.unknown(fmt.Sprintf("broker %d is down or restarts", n.id), later)
		case c.isStuck(n):
			stalls("is stuck, as when its disk hangs: it accepts connections, but neither responds nor fetches the metadata log", n.behind, n.brokerSilent)
		case n.dirsSilent.File != "":
			stalls("responds, but not to a request for its log directories, as when a disk hangs", n.dirsSilent, n.behind)
		case n.fetches && n.lagging.File == "":
			current, most = append(current, n.id), max(most, n.lag)
		case !n.fetches && c.votes(n): // voters-follow reports it
			c.fails(fmt.Sprintf("broker %d does not fetch it", n.id), n.id)
		case c.sessionsCurrent() && n.lagging.File != "":
			stalls("is unfenced, but does not catch up with the metadata log", n.lagging)
		case c.sessionsCurrent() && n.behind.File != "":
			stalls("is unfenced, but has stopped fetching the metadata log, as when its disk hangs", n.behind)
		default: // a leader forgets an observer after five minutes, and a new leader knows none
			c.unknown(fmt.Sprintf("broker %d is not seen to keep up with the metadata log", n.id), later+orBrokers)
			c.current.Required = true
		}
	}
	if len(current) > 0 {
		c.holds("the leader lists %s at most %s behind", diagnosis.Nodes(current...), count(int(most), "record"))
	}
}

// isStuck reports whether an unfenced broker neither serves requests nor fetches. A wrong address would not explain both.
func (c *cluster) isStuck(n *node) bool {
	return c.asked && c.hasSession(n) && n.hangs && n.brokerSilent.File != "" && !n.fetches && !n.usesZooKeeper
}

// sessionsCurrent reports whether a broker that reaches the leader has listed the unfenced brokers.
func (c *cluster) sessionsCurrent() bool {
	source := sourceOf(c.live)
	return source != nil && source.quorum != nil
}
