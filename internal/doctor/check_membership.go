package doctor

// This file checks that all inputs agree on the cluster id, the directory ids and the voters.

import (
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/traces/metadatalog"
)

var _ = register(check{
	order: 40, name: "membership", statement: "no input shows a conflict of cluster ids, directory ids or voters", required: true,
	run:    (*checker).membership,
	causes: []diagnosis.Cause{diagnosis.ClusterID, diagnosis.DirectoryID, diagnosis.VotersDiffer, diagnosis.StaleVoterSet, diagnosis.EmptyVoterSet, diagnosis.ChangesOverlap, diagnosis.RemovedLeaderStays},
})

// membership compares the cluster ids, directory ids and voter sets of all inputs.
func (c *checker) membership() {
	c.compareIDs()
	c.compareConfigurations()
	if len(c.voters) == 0 {
		c.unknown("the input does not show the voters", controllerLogs+orControllers)
	}
	// Nodes that were each formatted as the only voter lead a quorum each, and log nothing about it.
	for _, n := range c.members() {
		servers := strings.FieldsFunc(strings.Trim(n.setting("controller.quorum.bootstrap.servers"), "[]"), func(r rune) bool { return r == ',' })
		controllers := slices.DeleteFunc(c.members(), func(o *node) bool { return !c.votes(o) && (o.log == nil || !o.log.Controller) })
		if len(c.voters) == 1 && len(servers) > len(controllers) && !c.asked {
			c.unknown(fmt.Sprintf("node %d lists %d controllers as bootstrap servers, but the quorum has one voter", n.id, len(servers)), "the logs of the other controllers"+orControllers)
		}
	}
	c.holds("the voters are %s", diagnosis.Nodes(c.voters...))
}

// compareIDs adds a finding for each copy with the wrong cluster id or directory id.
func (c *checker) compareIDs() {
	m := c.copies
	if m == nil {
		return
	}
	properties := func(own metadatalog.Copy) string { return filepath.Join(filepath.Dir(own.Name), "meta.properties") }
	clusters := map[string][]int32{}
	var ids, disks []diagnosis.Evidence
	var replaced []int32
	for _, own := range m.Copies {
		if own.Cluster != "" {
			clusters[own.Cluster] = append(clusters[own.Cluster], own.Node)
			ids = append(ids, diagnosis.Evidence{File: properties(own), Text: fmt.Sprintf("node.id=%d, cluster.id=%s", own.Node, own.Cluster)})
		}
		for _, v := range c.voterSet {
			if v.ID == own.Node && v.Directory != "" && own.Directory != "" && !slices.ContainsFunc(m.Copies, func(own metadatalog.Copy) bool { return own.Directory == v.Directory }) {
				replaced = append(replaced, own.Node)
				disks = append(disks, diagnosis.Evidence{File: properties(own), Text: fmt.Sprintf("directory.id=%s, but the voter set has %s", own.Directory, v.Directory)})
			}
		}
	}
	if len(replaced) > 0 {
		c.failsBecause(diagnosis.DirectoryID, replaced, "the voter set has a different directory id for "+diagnosis.Nodes(replaced...)+": disks were replaced or reformatted", disks...)
	}
	if len(clusters) < 2 {
		return
	}
	sorted := slices.Sorted(maps.Keys(clusters))
	slices.SortStableFunc(sorted, func(a, b string) int { return len(clusters[a]) - len(clusters[b]) })
	odd, most := sorted[0], sorted[len(sorted)-1]
	c.failsBecause(diagnosis.ClusterID, clusters[odd], fmt.Sprintf("the cluster id is %s on %s, but %s on %s", odd, diagnosis.Nodes(clusters[odd]...), most, diagnosis.Nodes(clusters[most]...)), ids...)
}

// compareConfigurations compares the configurations with each other and with the metadata log.
func (c *checker) compareConfigurations() {
	dynamic := len(c.voterSet) > 0 && c.voterSet[0].Directory != ""
	for i, config := range c.configs {
		mine := slices.Sorted(maps.Keys(config.voters()))
		for _, other := range c.configs[:i] {
			theirs := slices.Sorted(maps.Keys(other.voters()))
			switch {
			case config.node != other.node && config.has("controller") && other.has("controller") && !dynamic && len(mine) > 0 && len(theirs) > 0 && !slices.Equal(mine, theirs):
				c.failsBecause(diagnosis.VotersDiffer, []int32{other.node, config.node}, fmt.Sprintf("the nodes disagree about the voters: node %d has %s, and node %d has %s",
					other.node, diagnosis.Nodes(theirs...), config.node, diagnosis.Nodes(mine...)), other.evidence(votersKey), config.evidence(votersKey)).Fill("CONFIG", other.file, config.file)
			case config.node == other.node && config.node >= 0 && config.has("broker") && other.has("broker") &&
				config.value("listeners")+config.value("advertised.listeners") != other.value("listeners")+other.value("advertised.listeners"):
				evidence := []diagnosis.Evidence{other.evidence("node.id"), config.evidence("node.id")}
				if slices.ContainsFunc(c.logs.Findings, func(f diagnosis.Finding) bool { return f.Cause == diagnosis.DuplicateBroker }) {
					c.add(diagnosis.DuplicateBroker, one(config.node), fmt.Sprintf("two brokers have the node.id %d (DUPLICATE_BROKER_REGISTRATION)", config.node), evidence...)
				} else { // one file may be an old version of the other
					c.note("%s and %s have the same node.id but different listeners", other.file, config.file)
				}
			}
		}
		if c.leader < 0 && config.has("controller") { // if there is a leader, these settings work
			c.checkController(config, dynamic)
		} else if n := c.nodes[config.node]; n != nil && n.config == config && n.controllerSilent.File != "" && n.fetches && n.id != c.leader {
			c.checkAddress(config, dynamic) // a follower needs its listener only in the next election
		}
	}
}

// checkController reports settings that keep a controller out of the quorum.
func (c *checker) checkController(config *configuration, dynamic bool) {
	if strings.HasSuffix(config.value("authorizer.class.name"), ".StandardAuthorizer") && config.value("super.users") == "" && !strings.EqualFold(config.value("allow.everyone.if.no.acl.found"), "true") {
		c.add(diagnosis.Authorization, one(config.node), fmt.Sprintf("node %d has an authorizer but no super.users, so it refuses the other nodes", config.node), config.evidence("authorizer.class.name"))
	}
	c.checkAddress(config, dynamic)
}

// checkAddress reports a controller that is not configured with its address in the voter set.
func (c *checker) checkAddress(config *configuration, dynamic bool) {
	key, expected := "advertised.listeners", config.voters()[config.node]
	for _, v := range c.voterSet {
		if dynamic && v.ID == config.node {
			expected = v.Address
		}
	}
	actual := config.controllerAddress(key)
	moved := dynamic && actual != expected
	if actual == "" || !dynamic { // the host may be any name of the machine
		key = "listeners"
		actual = config.controllerAddress(key)
		_, port, _ := net.SplitHostPort(actual)
		moved = port != "" && !strings.HasSuffix(expected, ":"+port)
	}
	if moved && expected != "" && !strings.Contains(actual+expected, "${") {
		c.add(diagnosis.AddressMoved, one(config.node), fmt.Sprintf("node %d is configured with %s, but its address in the voter set is %s", config.node, actual, expected), config.evidence(key))
	}
}
