package controller

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
)

// tooOld ends the refusal of a level that a later release of Kafka may have.
const tooOld = "If a newer Kafka has released it, this kraftd is too old: upgrade kraftd first."

// unsupported describes a registered node that does not support a level of a feature, or returns "".
func (c *Controller) unsupported(feature string, to int16) string {
	if why := unreadable(feature, to); why != "" {
		return why
	}
	voters := c.voters()
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, id := range slices.Sorted(maps.Keys(c.image.Brokers)) {
		has := supportOf(c.image.Brokers[id].Features, feature)
		if to < has.MinSupportedVersion || to > has.MaxSupportedVersion {
			return fmt.Sprintf("Broker %d supports levels %d to %d.", id, has.MinSupportedVersion, has.MaxSupportedVersion)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(c.image.Controllers)) {
		has := supportOf(c.image.Controllers[id].Features, feature)
		if to >= has.MinSupportedVersion && to <= has.MaxSupportedVersion {
			continue
		}
		why := fmt.Sprintf("Controller %d supports levels %d to %d.", id, has.MinSupportedVersion, has.MaxSupportedVersion)
		if !c.becameBroker(id, voters) {
			return why
		}
		if c.image.Brokers[id].Fenced { // the node may have returned to its old release and role
			return why + " If it is now only a broker, start it and wait until it is unfenced."
		}
		// A combined node registers the same levels in both roles (QuorumFeatures.defaultSupportedFeatureMap,
		// BrokerFeatures.defaultSupportedFeatures). These differ, so the running broker has replaced that controller.
	}
	return ""
}

// becameBroker reports whether a registered controller is no voter, and has since registered as a broker. Before
// metadata.version 4.4-IV2, no record can remove its first registration. The caller holds c.mu.
func (c *Controller) becameBroker(id int32, voters []node.Voter) bool {
	votes := slices.ContainsFunc(voters, func(v node.Voter) bool { return int32(v.ID) == id })
	return !votes && c.image.Brokers[id] != nil && !c.log.IsLaterController(c.image, id)
}

// unreadable says why this release cannot follow a log at a level of a feature, or returns "".
func unreadable(feature string, to int16) string {
	supported := append(Readable(), wire.Feature{Name: metadata.KRaftVersionFeature, Max: wire.MaxKRaftVersion})
	i := slices.IndexFunc(supported, func(f wire.Feature) bool { return f.Name == feature })
	if i < 0 {
		return "This controller does not know this feature. " + tooOld
	}
	own := supported[i]
	private := feature == metadata.VersionFeature && metadata.Version(to).StoresClusterID()
	if private || to >= own.Min && to <= own.Max {
		return ""
	}
	why := fmt.Sprintf("This controller supports levels %d to %d.", own.Min, own.Max)
	if to > own.Max {
		why += " This kraftd is too old for any higher level of Kafka: upgrade kraftd first."
	}
	return why
}

// explainLegacyVersion returns the reason for refusing level 35, which Kafka has given to another feature. An operator who follows
// an earlier manual may mean the private level.
func (c *Controller) explainLegacyVersion() string {
	remedy := fmt.Sprintf("ask for level %d", metadata.ClusterIDVersion)
	if c.cfg.StableFeatures {
		remedy = "set unstable.feature.versions.enable=true and " + remedy
	}
	return fmt.Sprintf("This kraftd is too old for Kafka's %s: upgrade kraftd first. If you mean %s, %s.",
		metadata.LegacyClusterIDVersion, metadata.ClusterIDVersion, remedy)
}

// unregisteredVoter names another voter whose levels are unknown because it has never registered, or returns "".
func (c *Controller) unregisteredVoter() string {
	voters := c.voters()
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.image.Version() < metadata.RegistersControllers {
		return ""
	}
	for _, v := range voters {
		if id := int32(v.ID); id != c.cfg.Node && c.image.Controllers[id] == nil {
			return fmt.Sprintf("Controller %d has not registered, so it may not support this level: start it, or remove it from the voters.", id)
		}
	}
	return ""
}

// supportOf returns the range of levels that a node supports. A node supports only level 0 of a feature that it
// does not list.
func supportOf[F records.BrokerFeature | records.ControllerFeature](all []F, feature string) records.BrokerFeature {
	var found records.BrokerFeature
	private := false
	for _, f := range all {
		switch f := records.BrokerFeature(f); f.Name {
		case feature:
			found = f
		case metadata.ClusterIDSupport:
			private = true
		}
	}
	if private && feature == metadata.VersionFeature {
		found.MaxSupportedVersion = int16(metadata.ClusterIDVersion)
	}
	return found
}
