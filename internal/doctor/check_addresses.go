package doctor

// This file checks that no two brokers advertise the same address.

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 75, name: "broker-addresses", statement: "no two unfenced brokers advertise one address",
	run: (*checker).addressesDiffer,
})

// addressesDiffer checks that clients can tell the unfenced brokers apart. Requests for one would otherwise reach the
// other, which logs no error.
func (c *checker) addressesDiffer() {
	owners := map[string][]*node{}
	compared, exception := 0, ""
	for _, n := range c.brokers() {
		if n.fenced || c.down[n.id] || len(n.advertised) == 0 {
			continue
		}
		compared++
		for _, address := range slices.Compact(slices.Sorted(slices.Values(n.advertised))) {
			owners[strings.ToLower(address)] = append(owners[strings.ToLower(address)], n)
		}
	}
	for _, address := range slices.Sorted(maps.Keys(owners)) {
		sharing := owners[address]
		if len(sharing) < 2 {
			continue
		}
		summary := fmt.Sprintf("%s advertise the same address, %s", diagnosis.Nodes(ids(sharing)...), address)
		if isLoopback(address) && !slices.ContainsFunc(sharing, onlyLoopback) { // a listener for tools on each machine
			c.note("The brokers on %s. A client that uses it reaches only one of them", summary)
			exception = ", apart from loopback"
			continue
		}
		var all []evidence
		for _, n := range sharing {
			e := n.advertisedBy
			e.Text = fmt.Sprintf("broker %d is registered with %s", n.id, strings.Join(n.advertised, ", "))
			all = append(all, e)
		}
		f := c.failsBecause(diagnosis.Configuration, ids(sharing), summary, all...)
		f.Advice = "Give each broker its own address in advertised.listeners, and restart those that change."
		f.Fill("SETTING", "advertised.listeners")
	}
	if compared > 1 {
		c.holds("the listeners that the input shows of %s%s", count(compared, "broker"), exception)
	}
}

func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

func onlyLoopback(n *node) bool {
	return !slices.ContainsFunc(n.advertised, func(address string) bool { return !isLoopback(address) })
}
