package controller

import (
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/node"
)

// NodeChange is a requested change of the broker configuration of a controller, or of the cluster's defaults.
type NodeChange struct {
	// Node is the controller's id, or -1 for the defaults.
	Node int32
	// Set holds the keys that the request sets. After holds all keys of the resource after the change.
	Set, After map[string]string
	// Other holds the cluster's defaults or, if those are being changed, the keys of this node.
	Other map[string]string
}

// NodeConfigs returns the committed broker configuration of this node, and the cluster's defaults.
func (c *Controller) NodeConfigs() (own, cluster map[string]string) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return maps.Collect(c.image.Configs(brokerResource, strconv.Itoa(int(c.cfg.Node)))), maps.Collect(c.image.Configs(brokerResource, ""))
}

// checkNode passes a change to [Config.CheckNode] if it concerns a controller.
func (b *configBatch) checkNode(r resource, values map[string]*string) *refusal {
	if r.kind != brokerResource || b.cfg.CheckNode == nil {
		return nil
	}
	change, other := NodeChange{Node: -1, Set: map[string]string{}}, resource{r.kind, strconv.Itoa(int(b.cfg.Node))}
	if r.name != "" {
		n, _ := configdef.ParseInt(r.name, 32)
		change.Node, other.name = int32(n), ""
		controls := b.m.Controllers[change.Node] != nil || slices.ContainsFunc(b.voters, func(v node.Voter) bool { return int32(v.ID) == change.Node })
		if change.Node != b.cfg.Node && (!controls || b.m.Brokers[change.Node] != nil) {
			return nil
		}
	}
	change.After, change.Other = updateKeys(b.all(r), values), b.all(other)
	updateKeys(change.Set, values)
	if err := b.cfg.CheckNode(change); err != nil {
		return &refusal{invalidConfig, err.Error()}
	}
	return nil
}

// all returns the keys of a resource, with the batch's changes.
func (b *configBatch) all(r resource) map[string]string {
	return updateKeys(maps.Collect(b.m.Configs(r.kind, r.name)), b.changed[r])
}

// updateKeys changes keys in place, and returns the map. A nil value deletes its key.
func updateKeys(keys map[string]string, values map[string]*string) map[string]string {
	for name, v := range values {
		delete(keys, name)
		if v != nil {
			keys[name] = *v
		}
	}
	return keys
}
