package preflight

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/kafka/records"
)

// connectionsPerNode is how many connections a broker opens to the active controller: for fetches, heartbeats,
// forwarded requests, ISR changes and directory assignments.
const connectionsPerNode = 5

// metadata reads the metadata log and checks its contents.
func (c *checker) metadata() {
	dir := c.config.MetadataLogDir
	m, err := recovery.Metadata(dir)
	for retries := 3; err != nil && retries > 0; retries-- { // a running controller may have changed a file
		m, err = recovery.Metadata(dir)
	}
	switch {
	case err != nil:
		c.block("the metadata log in %s cannot be read: %v", dir, err)
		return
	case m == nil:
		c.block("the metadata log in %s is empty, so the cluster's features and ACLs are unknown: check log.dirs, and run this on a controller that has joined the quorum", dir)
		return
	}
	c.image = m
	c.Checked = append(c.Checked, fmt.Sprintf("the metadata log in %s: metadata.version %s, %d brokers, %d topics, %d ACLs",
		dir, m.Version(), len(m.Brokers), len(slices.Collect(m.Topics())), len(slices.Collect(m.ACLs()))))
	if !m.Version().Known() {
		c.block("metadata.version %s is not supported: upgrade it to at least %s with kafka-features", m.Version(), metadata.MinVersion)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Features)) {
		level := m.Features[name]
		if f, known := metadata.FeatureOf(name); name != metadata.VersionFeature && name != metadata.KRaftVersionFeature && level > 0 && (!known || level > f.Max()) {
			c.block("feature %s has level %d, which this kraftd does not support: use a newer kraftd", name, level)
		}
	}
	if n := len(m.Unknown()); n > 0 {
		c.block("the log has %d records of unknown types, from a newer Kafka or another vendor: kraftd would keep them without acting on them", n)
	}
	const none, postMigration = 0, 3
	if r, ok := m.Replaced(new(records.ZkMigrationStateRecord)).(*records.ZkMigrationStateRecord); ok && r.ZkMigrationState != none && r.ZkMigrationState != postMigration {
		c.block("the migration from ZooKeeper is not finished: finish it with Kafka's controllers first")
	}
	c.dynamicSettings()
	if need := connectionsPerNode * len(m.Brokers); need > c.config.MaxConnections {
		c.block("max.connections is %d, but %d brokers need up to %d: raise it (Kafka's default is unlimited)", c.config.MaxConnections, len(m.Brokers), need)
	}
	if m.Has(new(records.DelegationTokenRecord)) && c.config.Tokens.Secret == "" {
		c.differ("the cluster has delegation tokens, which cannot be renewed or revoked without delegation.token.secret.key")
	}
}

// dynamicSettings checks the settings in the log that a Kafka controller applies to its own listeners. Later checks
// see the configuration with them.
func (c *checker) dynamicSettings() {
	of := func(node string) map[string]string {
		return maps.Collect(c.image.Configs(int8(kmsg.ConfigResourceTypeBroker), node))
	}
	d := config.Dynamic{Node: of(fmt.Sprint(c.config.NodeID)), Cluster: of("")}
	var errs []error
	c.config, errs = kraftd.CheckDynamic(c.config, d)
	for _, err := range errs {
		c.block("%v", err)
	}
	applied := c.config.Applied(d)
	if keys := slices.Concat(slices.Sorted(maps.Keys(applied.Node)), slices.Sorted(maps.Keys(applied.Cluster))); keys != nil && errs == nil {
		c.Checked = append(c.Checked, "the dynamic configurations "+strings.Join(keys, ", "))
	}
	if keys, _ := c.config.Ineffective(d); keys != nil {
		c.differ("%q: kraftd does not apply these dynamic configurations. Of the limits for an address or a listener it applies only 0", keys)
	}
}
