package doctor

// This file checks that each unfenced broker can be reached.

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 80, name: "brokers-reachable", statement: "no attempt to reach a broker is seen to fail", required: true,
	run: (*checker).brokersReachable,
})

// brokersReachable checks that the probe and the other brokers reach each unfenced broker.
func (c *checker) brokersReachable() {
	brokers := c.brokers()
	if i := slices.IndexFunc(c.live, func(l Response) bool { return l.broker != nil }); i >= 0 && !c.askedBrokers {
		c.unknown("no broker responds at "+c.live[i].Address, "the brokers' logs, or the address of a running broker and -command-config if it uses TLS or SASL")
	}
	if len(brokers) == 0 {
		return
	}
	var unseen []int32
	for _, n := range brokers {
		var failures []evidence
		recent := false
		for _, from := range brokers {
			for _, k := range from.fetchFailures {
				if k.Name != fmt.Sprint(n.id) || c.down[from.id] {
					continue
				}
				recent = recent || c.sinceEnd(k.Last) < patience/4
				if c.continues(k, 3) && k.Last.Sub(k.Evidence.At) >= patience {
					failures = append(failures, k.Evidence)
				}
			}
		}
		switch {
		case c.down[n.id]:
			c.fails(fmt.Sprintf("broker %d is down", n.id), n.id)
		case n.fenced || c.leaderless || c.restarting[n.id]:
			c.unknown("clients are sent only to brokers that have a session", later, n.id)
		case c.isStuck(n), n.dirsSilent.File != "": // brokers-current has the finding
			c.fails(fmt.Sprintf("a request to broker %d timed out", n.id), n.id)
		case n.misrouted(): // and identities has this one
			c.fails(fmt.Sprintf("the address of broker %d leads to another", n.id), n.id)
		case n.brokerSilent.File != "" || len(failures) > 0:
			f := c.failsBecause(diagnosis.Unreachable, one(n.id), fmt.Sprintf("broker %d is unfenced, but cannot be reached at the address that it advertises", n.id), append(failures, n.brokerSilent)...)
			f.Advice = "Check that advertised.listeners has an address at which clients and other brokers reach this broker's listener, " +
				"and check the firewall, any proxy, and the broker's max.connections.per.ip."
			if host, port, err := net.SplitHostPort(n.brokerSilent.File); err == nil {
				f.Fill("HOST", host)
				f.Fill("PORT", port)
			}
		case !n.answers && recent: // a fetch that hangs is logged only when it times out
			c.unknown(fmt.Sprintf("the logs end with a failed fetch from broker %d", n.id), later+orBrokers, n.id)
		case !n.answers && n.listenersChanged():
			c.unknown(fmt.Sprintf("the listeners of broker %d have changed, and logs do not show whether clients reach it", n.id), "-bootstrap-server", n.id)
		case !n.answers && (n.log == nil || !n.seenRunning()):
			unseen = append(unseen, n.id)
		}
	}
	if len(unseen) > 0 {
		c.unknown("the input has no complete log or response of "+diagnosis.Nodes(unseen...), logsOf(unseen...)+orBrokers, unseen...)
	}
	contacted := slices.DeleteFunc(slices.Clone(brokers), func(n *node) bool { return !n.brokerAnswers })
	if len(contacted) == len(brokers) {
		c.holds("each address that the brokers advertise for this listener responds")
	} else if len(contacted) > 0 {
		c.holds("the advertised address was checked for %s only. The logs show no failing fetch from the others", diagnosis.Nodes(ids(contacted)...))
	}
	c.holds("the logs show no failing fetch between brokers. Only -bootstrap-server checks the addresses that clients use")
}

// listenersChanged reports whether a broker was last started with other listeners than before.
func (n *node) listenersChanged() bool {
	changes, _ := n.changes()
	return slices.ContainsFunc(changes, func(c change) bool { return strings.HasSuffix(c.key, "listeners") })
}
