package preflight

import (
	"net"
	"net/netip"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// behaviour reports the differences of docs/divergence.md that can affect operators or their tools.
func (c *checker) behaviour() {
	c.differ("error messages and log lines are worded differently, and kafka-configs cannot change kraftd's log levels: " +
		"check scripts and alerts that match text")
	c.differ("with --bootstrap-controller, a change that a failover interrupts fails with REQUEST_TIMED_OUT, " +
		"and may have taken effect; through brokers it is retried, as with Kafka")
	c.differ("kraftd refuses some requests that Kafka accepts, such as invalid broker settings, new quotas for host names, " +
		"and voter changes that leave no live majority (docs/divergence.md)")
	if c.config.IsSet("max.connections") {
		c.differ("max.connections: at the limit, kraftd refuses new connections instead of closing an idle one")
	}
	c.wildcards()
	if c.image == nil {
		return
	}
	if v := c.image.Version(); v.StoresClusterID() {
		c.differ("only kraftd can read this log, because %s %s stores the cluster id (docs/formatting.md)", metadata.VersionFeature, v)
	}
	for r := range c.image.All() {
		if quota, ok := r.(*records.ClientQuotaRecord); ok {
			c.hostQuota(quota)
		}
	}
}

// wildcards reports where kraftd does not advertise the machine's name for a listener on all addresses, as Kafka does.
func (c *checker) wildcards() {
	for _, l := range c.config.Advertised {
		host, _, _ := net.SplitHostPort(l.Addr)
		isWildcard := host != "" && !config.Reachable(host)
		if isWildcard && l.Name == c.config.ControllerListener().Name {
			c.differ("listener %s is on %s and not in advertised.listeners: Kafka advertises the machine's name, but kraftd keeps "+
				"the address that the voters have for it. To move this node or to add it as a voter, set advertised.listeners", l.Name, host)
		}
	}
}

func (c *checker) hostQuota(quota *records.ClientQuotaRecord) {
	for _, part := range quota.Entity {
		if part.EntityType != "ip" || part.EntityName == nil {
			continue
		}
		if _, err := netip.ParseAddr(*part.EntityName); err != nil {
			c.differ("the quota for the host name %q can be changed and removed, but not created again: use its address", *part.EntityName)
		}
	}
}
