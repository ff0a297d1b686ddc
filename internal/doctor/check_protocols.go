package doctor

// This file finds a node whose security protocol differs from that of the others.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{order: 220, run: (*checker).compareProtocols})

// compareProtocols explains a failure by a node whose security protocol for the controllers differs from most others'.
// The files alone prove nothing, since a node may not have been restarted with its file.
func (c *checker) compareProtocols() {
	nodes := slices.DeleteFunc(c.members(), func(n *node) bool { return n.config == nil || len(n.config.controllerProtocols()) == 0 })
	refuses := func(server, client *node) bool {
		return server.config.has("controller") && !slices.Contains(server.config.controllerProtocols(), client.config.controllerProtocols()[0])
	}
	users := map[string]int{}
	for _, n := range nodes {
		users[n.config.controllerProtocols()[0]]++
	}
	for _, n := range nodes {
		own := n.config.controllerProtocols()[0]
		i := slices.IndexFunc(nodes, func(o *node) bool {
			return (refuses(n, o) || refuses(o, n)) && users[o.config.controllerProtocols()[0]] >= users[own] && (c.failing[n.id] || c.failing[o.id] || c.leader < 0)
		})
		if i >= 0 {
			other := nodes[i].config
			c.enter(diagnosis.VotersDiffer, nil)
			f := c.failsBecause(diagnosis.Configuration, one(n.id), fmt.Sprintf("node %d uses %s for the controller listener, but node %d uses %s", n.id, own, other.node, other.controllerProtocols()[0]),
				n.config.evidence(protocolsKey), other.evidence(protocolsKey))
			f.Advice = "Give the controller listener the same security protocol on all nodes."
			f.Fill("SETTING", protocolsKey)
		}
	}
}

// controllerProtocols returns the security protocols of the controller listeners. A node connects with the first.
func (c *configuration) controllerProtocols() (all []string) {
	plain := func(key string) []string {
		return strings.Split(strings.ToUpper(strings.ReplaceAll(c.value(key), " ", "")), ",")
	}
	for _, name := range plain("controller.listener.names") {
		for _, entry := range plain(protocolsKey) {
			if protocol, found := strings.CutPrefix(entry, name+":"); found && !strings.Contains(entry, "${") {
				all = append(all, protocol)
			}
		}
	}
	return all
}
