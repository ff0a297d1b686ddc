package kraftd

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/impl/ssl"
)

// load reads a configuration file, or the environment if name is empty.
func (o *options) load(name string, overrides ...string) error {
	c, err := config.LoadOn(o.node.Host, name, o.host().Environ(), overrides)
	if err != nil {
		return err
	}
	return o.use(c)
}

// use converts a configuration to a node's settings. The cluster and directory ids are filled in later, when the
// directories are claimed.
func (o *options) use(c *config.Config) error {
	o.file, o.warnings, o.metrics = c, c.Warnings, cmp.Or(o.metrics, c.Quorate.MetricsListener)
	if c.Broker && c.Controller {
		return fmt.Errorf("%s: process.roles: kraftd cannot serve clients as a broker: run the controller as a separate node, with process.roles=controller. "+
			"To move a cluster of combined nodes, see docs/brokers.md#migrate-combined-nodes", c.File)
	}
	listener := c.ControllerListener()
	o.node = node.Config{
		ID: core.ReplicaID(c.NodeID), Dir: c.MetadataLogDir, Listen: listener.Addr, ListenerName: listener.Name,
		ClientListen: c.Quorate.ClientListener, Trace: c.Quorate.TraceFile, Host: c.Host,
		TraceMaxBytes: c.Quorate.TraceMaxBytes, TraceCalls: c.Quorate.TraceCalls,
		Core: core.Config{
			ElectionTimeout: ticks(c.Quorum.ElectionTimeout), FetchTimeout: ticks(c.Quorum.FetchTimeout),
			ElectionBackoffMax: ticks(c.Quorum.ElectionBackoffMax), RequestTimeout: ticks(c.Quorum.RequestTimeout),
			RetryBackoff: ticks(c.Quorum.RetryBackoff), AppendLinger: ticks(c.Quorum.AppendLinger),
			MaxFetchBytes: c.Quorum.FetchBytes, MaxSnapshotBytes: c.Quorum.SnapshotBytes, KIPs: c.Quorate.KIPs,
		},
	}
	if err := o.readTraceKey("quorate.trace.key.file", c.Quorate.TraceKeyFile); err != nil {
		return err
	}
	o.formatMode = cmp.Or(c.Quorate.Format, config.FormatNever)
	if c.Quorate.Format == "" && c.File == config.Environment {
		o.formatMode = config.FormatAuto
	}
	// A formatted directory must have this id. Other software sets CLUSTER_ID too, so a node that has a file of settings and
	// never formats ignores a value that no tool of Kafka would have generated.
	id := config.ClusterID(o.host().Environ())
	if o.formatMode != config.FormatNever || c.File == config.Environment || isGeneratedID(id) {
		o.node.ClusterID, o.givenID = id, id
	}
	o.node.Repair, o.node.CheckEvery = c.Quorate.Repair, c.Quorate.CheckInterval
	o.node.ShortageTimeout = node.DefaultShortageTimeout
	static := !o.useBootstrap(c)
	if c.Controller {
		o.node.Advertised = o.reached(advertised(c, listener.Name))
	}
	if c.GrowSnapshotGap {
		o.node.SpreadSnapshots, o.node.ScaleSnapshots, o.node.MaxSnapshotDelay = true, true, 30*time.Second
	}
	o.node.Snapshots = snapshot.Policy{MaxBytes: c.Log.SnapshotBytes, MaxIntervalMs: c.Log.SnapshotInterval.Milliseconds()}
	o.node.Retention, o.node.CatchUpBytes = retention(c), c.Quorate.CatchUpBytes
	o.node.SuperUsers, o.node.MaxConnections = c.SuperUsers, c.MaxConnections
	if err := o.useListeners(c); err != nil {
		return fmt.Errorf("%s: %w", c.File, err)
	}
	o.node.Log.PadBytes = -1 // no padding, because operators run Kafka's tools on a running node's files
	o.node.Log.SegmentBytes, o.node.Log.SegmentMs = c.Log.SegmentBytes, c.Log.SegmentAge.Milliseconds()
	o.node.LoadsZeroAsSnapshot = c.Quorate.BeforeKIP1170
	if c.Broker {
		o.warnings = append(o.warnings, "process.roles includes broker: kraftd replicates the metadata log as a broker does, but does not serve clients")
	}
	for _, v := range c.Voters {
		o.node.Voters = append(o.node.Voters, node.Voter{ID: core.ReplicaID(v.ID), Addr: v.Addr})
		if static && v.ID == c.NodeID && c.Controller && c.IsSet("advertised.listeners") && o.reached(advertised(c, listener.Name)) != v.Addr {
			o.warnings = append(o.warnings, fmt.Sprintf("advertised.listeners has %s, but a static quorum uses %s from controller.quorum.voters",
				advertised(c, listener.Name), v.Addr))
		}
	}
	for _, key := range []string{"controller.quorum.bootstrap.servers", "controller.quorum.auto.join.enable"} {
		if c.IsSet(key) && static {
			o.warnings = append(o.warnings, key+" is ignored because controller.quorum.voters is set: the voters are static")
		}
	}
	return nil
}

// useBootstrap applies the settings of a dynamic quorum, and reports whether the quorum is one.
func (o *options) useBootstrap(c *config.Config) (dynamic bool) {
	if isStatic(c) {
		o.node.Bootstrap, o.node.AutoJoin, o.node.JoinOnce = nil, false, false
		return false
	}
	hasJoinedOnce := c.Quorate.JoinOnce && o.hasVoted // a restart for a repair must not undo a removal
	o.node.Bootstrap, o.node.AutoJoin, o.node.JoinOnce = c.Bootstrap, c.AutoJoin && !hasJoinedOnce, c.Quorate.JoinOnce
	return true
}

// useListeners loads the keys, and sets up the listeners and the connections to the controllers.
func (o *options) useListeners(c *config.Config) (err error) {
	o.node.Login = c.Login
	if !c.Controller {
		o.node.TLS, err = c.Client().TLS()
		return err
	}
	o.access = &accessControl{file: c, keys: map[string]*ssl.TLS{}}
	for _, l := range c.Listeners {
		security := c.Security[l.Name]
		var keys *ssl.TLS
		if l.Protocol.UsesTLS() {
			if keys, err = security.SSL.Load(); err != nil {
				return fmt.Errorf("listener %s: %w", l.Name, err)
			}
			o.access.keys[l.Name] = keys
		}
		if l.Name == o.node.ListenerName {
			o.node.TLS, o.node.SASL = keys, security.SASL
			continue
		}
		o.node.Listeners = append(o.node.Listeners, node.Listener{Name: l.Name, Listen: l.Addr, Advertised: o.reached(advertised(c, l.Name)), TLS: keys, SASL: security.SASL})
	}
	return nil
}

// advertised returns the advertised address of a listener, or "".
func advertised(c *config.Config, name string) string {
	if i := slices.IndexFunc(c.Advertised, func(l config.Listener) bool { return l.Name == name }); i >= 0 {
		return c.Advertised[i].Addr
	}
	return ""
}

// Check returns the reasons why kraftd start would refuse a valid configuration or its directories, and
// the warnings that it would log. It changes nothing.
func Check(c *config.Config) (refusals []error, warnings []string) {
	var o options
	if err := o.use(c); err != nil {
		refusals = append(refusals, err)
	} else if err := o.node.CheckAccess(); err != nil {
		refusals = append(refusals, err)
	} else if err := o.node.CheckDisk(); err != nil {
		return []error{o.advise(err)}, o.warnings
	}
	if _, err := o.decide(Directories(c)); err != nil {
		refusals = append(refusals, err)
	}
	return refusals, o.warnings
}

// retention returns the limits of the log. A negative value means no limit, as in Kafka.
func retention(c *config.Config) snapshot.Retention {
	r := snapshot.Retention{MaxBytes: c.Log.RetentionBytes, MaxMs: c.Log.RetentionAge.Milliseconds()}
	if r == (snapshot.Retention{}) {
		r.MaxBytes = 1 // a configured 0 keeps the minimum, but 0 here would select the default
	}
	return r
}

// isGeneratedID reports whether a text has the form of the ids of random-uuid, which directory ids share.
func isGeneratedID(text string) bool {
	_, err := metaprops.ParseDirectoryID(text)
	return err == nil
}

func ticks(d time.Duration) core.Ticks { return core.Ticks(d.Milliseconds()) }

// isStatic reports whether the quorum is static. If the log has voters, controller.quorum.voters has no
// effect, as in Kafka.
func isStatic(c *config.Config) bool {
	if len(c.Voters) == 0 {
		return false
	}
	dynamic, err := driver.IsDynamic(c.Host.OrOS().FS, filepath.Join(c.MetadataLogDir, metadata.LogDir))
	return !dynamic || err != nil // the error is reported later, when the node starts
}

// TLS reads the keys and certificates that a configuration names.
func TLS(s config.SSL) (*ssl.TLS, error) { return s.Load() }

// observes reports whether the node is not a static voter. It may still be a voter of a dynamic quorum.
func (o *options) observes() bool { return o.file != nil && !o.file.IsVoter() }

// stuck returns how long a step may take before the node counts as hung. That is longer than
// [node.StepsWithin], and longer than its peers would wait.
func (o *options) stuck() time.Duration {
	ticks := 2*max(o.node.Core.ElectionTimeout, 1000) + max(o.node.Core.FetchTimeout, 2000)
	return 3 * time.Duration(ticks) * time.Millisecond
}
