package kraftd

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/impl/ssl"
)

// load maps a configuration file, or without a name the environment, onto the configuration of a node. Cluster and
// directory id follow when the directories are claimed.
func (o *options) load(name string, overrides ...string) error {
	c, err := config.LoadWith(name, os.Environ(), overrides)
	if err != nil {
		return err
	}
	name = c.File
	o.file, o.warnings = c, c.Warnings
	if o.metrics == "" {
		o.metrics = c.Quorate.MetricsListener
	}
	if c.Broker && c.Controller {
		return fmt.Errorf("%s: process.roles: kraftd serves no clients of a broker: want controller, or broker for an observer of the metadata log", name)
	}
	listener := c.ControllerListener()
	if c.Controller && len(c.Listeners) > 1 {
		return fmt.Errorf("%s: listeners: more than one is not supported yet", name)
	}
	o.node = node.Config{
		ID: core.ReplicaID(c.NodeID), Dir: c.MetadataLogDir, Listen: listener.Addr, ListenerName: listener.Name,
		ClientListen: c.Quorate.ClientListener, Trace: c.Quorate.TraceFile,
		Core: core.Config{
			ElectionTimeout: ticks(c.Quorum.ElectionTimeout), FetchTimeout: ticks(c.Quorum.FetchTimeout),
			ElectionBackoffMax: ticks(c.Quorum.ElectionBackoffMax), RequestTimeout: ticks(c.Quorum.RequestTimeout),
			RetryBackoff: ticks(c.Quorum.RetryBackoff), AppendLinger: ticks(c.Quorum.AppendLinger),
			MaxFetchBytes: c.Quorum.FetchBytes, MaxSnapshotBytes: c.Quorum.SnapshotBytes,
		},
	}
	static := isStatic(c)
	if !static {
		o.node.Bootstrap, o.node.AutoJoin = c.Bootstrap, c.AutoJoin
	}
	if at := slices.IndexFunc(c.Advertised, func(l config.Listener) bool { return l.Name == listener.Name }); c.Controller && at >= 0 {
		// Without a host, the node's address in controller.quorum.voters is better than a guess of its name.
		if addr := c.Advertised[at].Addr; !c.IsVoter() || !strings.HasPrefix(addr, ":") {
			o.node.Advertised = Reached(addr)
		}
	}
	o.node.Snapshots = snapshot.Policy{MaxBytes: c.Log.SnapshotBytes, MaxIntervalMs: c.Log.SnapshotInterval.Milliseconds()}
	o.node.Retention, o.node.CatchUpBytes = retention(c), c.Quorate.CatchUpBytes
	o.node.SuperUsers, o.node.MaxConnections = c.SuperUsers, c.MaxConnections
	if listener.Protocol == config.TLS {
		if o.node.TLS, err = TLS(c.SSL); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	o.node.Log.PadBytes = -1 // operators run Kafka's tools on the files of a node that is up
	o.node.Log.SegmentBytes, o.node.Log.SegmentMs = c.Log.SegmentBytes, c.Log.SegmentAge.Milliseconds()
	o.node.LoadsZeroAsSnapshot = c.Quorate.BeforeKIP1170
	if c.Broker {
		o.warnings = append(o.warnings, "process.roles has broker: kraftd keeps the metadata log of one, and has no listener for clients")
	}
	for _, v := range c.Voters {
		o.node.Voters = append(o.node.Voters, node.Voter{ID: core.ReplicaID(v.ID), Addr: v.Addr})
		if static && v.ID == c.NodeID && c.Controller && c.IsSet("advertised.listeners") && Reached(c.Advertised[0].Addr) != v.Addr {
			o.warnings = append(o.warnings, fmt.Sprintf("advertised.listeners has %s, but the voters of a static quorum are told %s, as controller.quorum.voters says",
				c.Advertised[0].Addr, v.Addr))
		}
	}
	for _, key := range []string{"controller.quorum.bootstrap.servers", "controller.quorum.auto.join.enable"} {
		if c.IsSet(key) && static {
			o.warnings = append(o.warnings, key+" has no effect beside controller.quorum.voters: the voters are static")
		}
	}
	return nil
}

// retention is how much is kept: less than 0 is no limit, as in Kafka.
func retention(c *config.Config) snapshot.Retention {
	r := snapshot.Retention{MaxBytes: c.Log.RetentionBytes, MaxMs: c.Log.RetentionAge.Milliseconds()}
	if r == (snapshot.Retention{}) {
		r.MaxBytes = 1 // nothing but what must be kept, which is what 0 says; a zero value means the default
	}
	return r
}

func ticks(d time.Duration) core.Ticks { return core.Ticks(d.Milliseconds()) }

// isStatic says whether the quorum of a configuration is static. It is not where the voters are
// in the log: controller.quorum.voters has no effect then, as in Kafka.
func isStatic(c *config.Config) bool {
	if len(c.Voters) == 0 {
		return false
	}
	dynamic, err := driver.IsDynamic(fs.OS{}, filepath.Join(c.MetadataLogDir, metadata.LogDir))
	return !dynamic || err != nil // the start says what is wrong
}

var clientAuth = map[string]ssl.ClientAuth{
	"none": ssl.ClientAuthNone, "requested": ssl.ClientAuthRequested, "required": ssl.ClientAuthRequired,
}

// TLS reads the keys and certificates that a configuration names.
func TLS(s config.SSL) (*ssl.TLS, error) {
	return ssl.New(ssl.Config{
		Keystore: s.Keystore, Key: s.Key, Chain: s.Chain, Truststore: s.Truststore, Authorities: s.Authorities,
		ClientAuth: clientAuth[s.ClientAuth], AnyHost: s.AnyHost,
	})
}
