package doctor

// This file checks that each address leads to the node that it belongs to.

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 76, name: "identities", statement: "each address that responds leads to its own node",
	run: (*checker).identities,
})

// identities checks who answers at the addresses of the voters and of the unfenced brokers.
func (c *checker) identities() {
	var confirmed, unconfirmed []int32
	for _, n := range c.members() {
		for _, v := range n.visits {
			switch {
			case v.stranger != "":
				c.reportStranger(n, v)
			case v.confirmed:
				confirmed = append(confirmed, n.id)
			default:
				unconfirmed = append(unconfirmed, n.id)
			}
		}
	}
	if len(unconfirmed) > 0 {
		c.unknown("nothing shows who answers at the address of "+diagnosis.Nodes(slices.Compact(unconfirmed)...),
			"a login that may describe the cluster's configuration, if these nodes report their node.id")
	}
	if len(confirmed) > 0 {
		c.holds("%s, from this machine", diagnosis.Nodes(slices.Compact(confirmed)...))
	}
}

func (c *checker) reportStranger(n *node, v visit) {
	summary := fmt.Sprintf("%s answers at %s, the address of %s %d", v.stranger, v.address, v.role, n.id)
	advertisesIt := func(o *node) bool { return o != n && !o.fenced && slices.Contains(o.advertised, v.address) }
	if slices.ContainsFunc(c.brokers(), advertisesIt) { // broker-addresses has the cause
		c.fails(summary, n.id)
		return
	}
	shown := evidence{File: v.address, Text: fmt.Sprintf("the cluster lists this address for %s %d, but %s answers", v.role, n.id, v.stranger)}
	c.failsBecause(diagnosis.WrongNode, one(n.id), summary, shown)
}
