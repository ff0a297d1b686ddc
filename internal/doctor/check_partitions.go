package doctor

// This file checks that each partition has a leader, and its replicas in sync.

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 100, name: "partitions", statement: "the metadata gives every partition a leader, and its replicas in sync",
	run:    (*checker).partitionsLed,
	causes: []diagnosis.Cause{diagnosis.MinISR},
})

// partitionsLed checks that each partition has a leader, and the replicas that it had before any reassignment in sync.
func (c *checker) partitionsLed() {
	p := c.partitions
	if p == nil {
		c.checkMoves(c.loggedPartitions)
		if len(c.brokers()) > 0 {
			c.unknown("logs do not show the partitions' leaders", "a controller's __cluster_metadata-0"+orBrokers)
		}
		return
	}
	c.checkMoves(p)
	c.reportAffected(diagnosis.Offline, p.offline, "without a leader")
	c.reportAffected(diagnosis.MinISR, p.belowMin, "with fewer in-sync replicas than min.insync.replicas")
	for _, id := range slices.Sorted(maps.Keys(p.outOfSync)) {
		if lags := fmt.Sprintf("broker %d is out of sync for %s", id, count(p.outOfSync[id], "partition")); c.restarting[id] {
			c.unknown(lags+" while it restarts", later, id)
		} else {
			c.fails(lags, id)
		}
	}
	if len(p.fewReplicas) > 0 {
		c.note("min.insync.replicas exceeds the replicas of some topics%s. Recent releases of Kafka then ask only for all replicas, "+
			"and older ones refuse writes with acks=all", some(slices.Sorted(maps.Keys(p.fewReplicas))))
	}
	if p.hidden != "" {
		c.unknown(fmt.Sprintf("this holds for the %s that the login sees, but %s", count(p.total, "partition"), p.hidden), seesAll)
	}
	if p.moving > 0 {
		c.holds("%s, apart from replicas that are being added", count(p.total, "partition"))
	}
	if p.total > 0 || len(c.brokers()) > 0 {
		c.holds("%s", count(p.total, "partition"))
	}
}

const seesAll = "a -command-config whose login may describe the cluster and all topics"

// checkMoves reports the partitions that Kafka's bugs around reassignments have left behind. p may be nil.
func (c *checker) checkMoves(p *partitions) {
	if p == nil {
		return
	}
	report := func(bug diagnosis.Cause, byBroker map[int32][]string, state string) {
		for _, id := range slices.Sorted(maps.Keys(byBroker)) {
			names := some(slices.Sorted(slices.Values(byBroker[id])))
			c.failsBecause(bug, one(id), fmt.Sprintf("broker %d %s%s", id, bug.Problem(), names),
				evidence{File: p.source, Text: fmt.Sprintf(state, id) + names})
		}
	}
	report(diagnosis.StaleELR, p.waitsForFormer, "no leader, no in-sync replica, and broker %d in the ELR but not among the replicas")
	report(diagnosis.MovedBack, p.movedBack, "broker %d is among both the adding and the removing replicas")
	if p.moving > 0 && len(p.movedBack) == 0 && p == c.partitions {
		c.note("A reassignment is in progress for %s", count(p.moving, "partition"))
	}
}

// reportAffected reports partitions that take no writes, unless they only wait for brokers that are restarting.
func (c *checker) reportAffected(cause diagnosis.Cause, a affected, state string) {
	if a.total == 0 {
		return
	}
	p, lack := c.partitions, slices.Sorted(maps.Keys(a.lack))
	summary := fmt.Sprintf("the cluster has %s %s", count(a.total, "partition"), state)
	// A replica that has just started needs a moment to join the ISR.
	expected := func(id int32) bool { return c.restarting[id] || cause == diagnosis.MinISR && c.justStarted(id) }
	if len(lack) > 0 && !slices.ContainsFunc(lack, func(id int32) bool { return !expected(id) }) {
		c.unknown(summary+" during the restart of "+diagnosis.Nodes(lack...), later, lack...)
		c.current.Required = true
		return
	}
	var all []evidence
	for _, topic := range slices.Sorted(maps.Keys(a.topics)) {
		all = append(all, evidence{File: p.source, Text: fmt.Sprintf("%s has %s %s", topic, count(a.topics[topic], "partition"), state)})
	}
	f := c.failsBecause(cause, lack, summary, all...)
	running := len(lack) > 0 && !slices.ContainsFunc(lack, func(id int32) bool { return c.down[id] || c.node(id).fenced })
	switch {
	case cause != diagnosis.Offline || !running:
	case len(p.waitsForFormer) > 0:
		f.Advice = "Their brokers are running. Apply the workaround above, which loses no message, and look again."
	default:
		f.Advice = "Their brokers are running. Bring back any failed log directory, and request a preferred election. If no replica is in sync, " +
			"stop all but the last leader before you request an unclean one, which takes the first running replica and can lose messages (docs/findings.md)."
	}
}

// justStarted reports whether a broker was unfenced a moment ago.
func (c *checker) justStarted(id int32) bool {
	what, age := c.lastEvent(id)
	return what == "is unfenced" && age < patience/2
}
