package doctor

// This file checks the quotas and throttles, which delay work without an error.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 106, name: "rates", statement: "no default quota on bytes stalls clients, and no throttle stalls a reassignment",
	run: (*checker).ratesAllowWork,
})

// longestMove is Kafka's default retention, in days. A replica that is copied more slowly falls behind even that.
const longestMove = 7

// ratesAllowWork checks the limits that delay work without any error.
func (c *checker) ratesAllowWork() {
	source := sourceOf(c.live)
	if source == nil || source.broker.listing == nil {
		return
	}
	l := source.broker.listing
	for _, q := range l.quotas {
		text := fmt.Sprintf("%s=%v allows less than one empty message a second", q.key, q.rate)
		switch {
		case q.rate >= smallestBatch:
		case q.isDefault:
			f := c.failsBySetting(diagnosis.Configuration, nil, "clients are stalled by the default quota: "+text, evidence{File: source.Address, Text: text})
			f.Advice = "Raise or delete that quota with kafka-configs.sh. Its unit is bytes a second."
			f.Command = "kafka-configs.sh --bootstrap-server HOST:PORT --describe --entity-type clients"
		default: // operators block a client in this way
			c.note("The quota of one user or client, %s", text)
		}
	}
	if !l.seesQuotas {
		c.unknown("the quotas were not checked", "a -command-config whose login may describe the cluster's configuration")
	}
	moving := l.moving()
	byName := func(a, b partitionName) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.number, b.number))
	}
	for _, name := range slices.SortedFunc(maps.Keys(moving), byName) {
		for _, to := range moving[name].AddingReplicas {
			c.checkThrottles(l, name, c.node(moving[name].Leader), c.node(to))
		}
	}
	c.holds("%s, and %s in a reassignment", count(len(l.quotas), "quota"), count(len(moving), "partition"))
}

// checkThrottles reports a new replica that its broker or the leader copies too slowly.
func (c *checker) checkThrottles(l *listing, name partitionName, from, to *node) {
	if from.sizes == nil || to.sizes == nil {
		c.unknown("the progress of a reassignment was not checked", seesAll)
		return
	}
	left := from.sizes[name] - to.sizes[name]
	for _, side := range []struct {
		broker         *node
		rate, replicas string
	}{{from, leaderRateKey, leaderThrottled}, {to, followerRateKey, followerThrottled}} {
		listed := configdef.Elements(l.settings[name.topic][side.replicas])
		throttled := slices.Contains(listed, "*") || slices.Contains(listed, fmt.Sprint(name.number, ":", side.broker.id))
		rate, err := strconv.ParseInt(side.broker.settings[side.rate], 10, 64)
		const day = 24 * 3600
		if !throttled || err != nil || left/max(rate, 1)/day < longestMove {
			continue
		}
		summary := fmt.Sprintf("a throttle stalls the reassignment of %s-%d: with %s=%d on broker %d, it needs over %d days",
			name.topic, name.number, side.rate, rate, side.broker.id, left/max(rate, 1)/day)
		f := c.failsBySetting(diagnosis.Configuration, one(side.broker.id), summary,
			evidence{File: c.partitions.source, Text: fmt.Sprintf("broker %d has yet to copy %d bytes from broker %d", to.id, left, from.id)})
		f.Advice = "Raise that rate on the brokers with kafka-configs.sh. Its unit is bytes a second."
		f.Command = "kafka-configs.sh --bootstrap-server HOST:PORT --describe --entity-type brokers"
		return
	}
}
