package doctor

// This file checks that the leaders of partitions serve them.

import (
	"fmt"
	"slices"
)

var _ = register(check{
	order: 102, name: "leaders-serve", statement: "each partition's leader returns its latest offset",
	run: (*checker).leadersServe,
})

// leadersServe checks that the leaders in the metadata act as such. A broker that is slow to take up new partitions fails
// in the same way as a broken one, so this adds no finding.
func (c *checker) leadersServe() {
	source := sourceOf(c.live)
	if source == nil || source.broker.listing == nil {
		return
	}
	served, denied, total := 0, 0, 0
	for _, partitions := range source.broker.listing.topics {
		total += len(partitions)
	}
	for _, n := range c.brokers() {
		served, denied = served+n.offsets.served, denied+n.offsets.denied
		var failures []string
		for name, err := range n.offsets.failed {
			failures = append(failures, fmt.Sprintf("%s-%d (%v)", name.topic, name.number, err))
		}
		if len(failures) == 0 {
			continue
		}
		slices.Sort(failures)
		detail := fmt.Sprintf("the address of broker %d returns no offset for %s that it leads%s", n.id, count(len(failures), "partition"), some(failures))
		c.current.Required = true
		if c.restarting[n.id] {
			c.unknown(detail, later, n.id)
		} else {
			c.fails(detail, n.id)
		}
	}
	switch {
	case denied > 0:
		c.unknown("the login may not ask for "+count(denied, "partition"), seesAll)
	case served < total:
		c.unknown(fmt.Sprintf("%d of %d were returned; the other leaders are absent or have changed", served, total), later)
	case source.broker.listing.hidden != "":
		c.unknown(fmt.Sprintf("this holds for the %s that the login sees", count(served, "partition")), seesAll)
	case served > 0:
		c.holds("%s", count(served, "partition"))
	}
}
