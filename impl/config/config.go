// Package config reads a node's configuration, in Kafka's format and with Kafka's keys.
//
// Start with [Load] and [Config]. Missing values have Kafka's defaults, with the exceptions in
// docs/configuration.md. All errors of a file are reported at once, each with its line, key, value and
// remedy. Keys without an effect, such as those for brokers only, cause [Config.Warnings].
//
// The package does not depend on the node: the caller maps a Config onto one.
package config

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/recording"
	"github.com/quorate/quorate/impl/properties"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/internal/node/host"
)

// Config is a validated configuration.
type Config struct {
	// File is the file that the configuration was read from.
	File string
	// Host has the directories and listeners that the settings name. It is nil, except in a simulation.
	Host *host.Host
	// NodeID is node.id.
	NodeID int32
	// Controller and Broker are the roles in process.roles.
	Controller, Broker bool
	// Voters is controller.quorum.voters. It is empty if the voter set is dynamic (KIP-853).
	Voters []Voter
	// Bootstrap is controller.quorum.bootstrap.servers, a list of host:port addresses.
	Bootstrap []string
	// AutoJoin is controller.quorum.auto.join.enable. If it is set, a controller adds itself to a dynamic voter set
	// (KIP-1186).
	AutoJoin bool
	// ControllerListeners is controller.listener.names, in upper case. Quorum members reach each other through the
	// first listener.
	ControllerListeners []string
	// Listeners is listeners. Advertised is advertised.listeners, or a default derived from Listeners.
	Listeners, Advertised []Listener
	// LogDirs is log.dirs. MetadataLogDir is metadata.log.dir, or the first of LogDirs.
	LogDirs        []string
	MetadataLogDir string

	Quorum  Quorum
	Log     Log
	Brokers Brokers
	Quorate Quorate
	// SSL and Login are the settings for connections to the controllers.
	SSL   SSL
	Login sasl.Login
	// Security holds the settings of each controller listener that is not PLAINTEXT, by name.
	Security map[string]Security
	// SuperUsers is super.users, a list of principals such as "User:CN=controller-2". It is nil if the key is not
	// set.
	SuperUsers []string
	// Authorizer reports whether authorizer.class.name is set. AllowWithoutACL is
	// allow.everyone.if.no.acl.found.
	Authorizer, AllowWithoutACL bool
	// UnstableFeatures is unstable.feature.versions.enable: it allows feature levels
	// that are not ready for production.
	UnstableFeatures bool
	// MinInsyncReplicas is min.insync.replicas: the cluster-wide value when eligible leader
	// replicas are enabled.
	MinInsyncReplicas int
	// GrowSnapshotGap is set if the file leaves metadata.log.max.record.bytes.between.snapshots at its default.
	GrowSnapshotGap bool
	// MaxConnections is max.connections: the limit of accepted connections, excluding those of voters.
	MaxConnections int
	Bans           Bans
	// Inherited holds the broker keys that give topics and groups their defaults and limits.
	Inherited map[string]string
	Tokens    Tokens
	// QuotaWindow is controller.quota.window.num times controller.quota.window.size.seconds.
	QuotaWindow time.Duration
	// UncleanInterval is unclean.leader.election.interval.ms, or 0 if that is not set.
	UncleanInterval time.Duration

	// Warnings describe settings that are valid but probably unintended. Each warning is one line.
	Warnings []string
	// Ignored are the keys that have no effect. Each also has a warning.
	Ignored []string
	// Unknown are the ignored keys, variables and JVM options that may restrict access to a Kafka controller.
	Unknown []string
	// InitialVoters names the variable that lists the first voters of a dynamic quorum in another image, if it is set.
	InitialVoters string

	source *source
	waived []string       // quorate.unenforced.keys
	set    map[string]int // the line number of each key in the file

	quorumListener Listener // set only on a broker
}

// Voter is a member of the static voter set.
type Voter struct {
	ID   int32
	Addr string // host:port
}

// Listener is a named address to listen on.
type Listener struct {
	// Name is in upper case. Protocol comes from listener.security.protocol.map.
	Name     string
	Protocol Protocol
	// Addr is host:port. The host is empty for all interfaces.
	Addr string
}

// Protocol is a security protocol.
type Protocol string

// The security protocols.
const (
	Plaintext     Protocol = "PLAINTEXT"
	TLS           Protocol = "SSL"
	SASLPlaintext Protocol = "SASL_PLAINTEXT"
	SASLTLS       Protocol = "SASL_SSL"
)

// protocolIDs lists the protocols by their numbers in Kafka's requests.
var protocolIDs = []Protocol{Plaintext, TLS, SASLPlaintext, SASLTLS}

const wantProtocol = "want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"

// ID returns the protocol's number in Kafka's requests and records, or -1.
func (p Protocol) ID() int16 { return int16(slices.Index(protocolIDs, p)) }

// UsesTLS reports whether connections are encrypted.
func (p Protocol) UsesTLS() bool { return p == TLS || p == SASLTLS }

// UsesSASL reports whether clients log in with SASL.
func (p Protocol) UsesSASL() bool { return p == SASLPlaintext || p == SASLTLS }

func (p Protocol) valid() bool { return p.ID() >= 0 }

// Quorum holds the controller.quorum.* settings.
type Quorum struct {
	ElectionTimeout, FetchTimeout, ElectionBackoffMax time.Duration
	AppendLinger, RequestTimeout, RetryBackoff        time.Duration
	// Registration limits how long a starting observer may take to register
	// (initial.broker.registration.timeout.ms).
	Registration time.Duration
	// FetchBytes and SnapshotBytes limit the size of one fetch
	// (controller.quorum.fetch.max.bytes, controller.quorum.fetch.snapshot.max.bytes).
	FetchBytes, SnapshotBytes int32
}

// Log holds the settings of the log and its snapshots. A retention of -1 means no limit.
type Log struct {
	SegmentBytes     int64         // metadata.log.segment.bytes
	SegmentAge       time.Duration // metadata.log.segment.ms
	RetentionBytes   int64         // metadata.max.retention.bytes
	RetentionAge     time.Duration // metadata.max.retention.ms
	SnapshotBytes    int64         // metadata.log.max.record.bytes.between.snapshots
	SnapshotInterval time.Duration // metadata.log.max.snapshot.interval.ms; 0: off
	MaxIdle          time.Duration // metadata.max.idle.interval.ms; 0: off
}

// Brokers holds the active controller's settings for brokers, and the defaults of topics.
type Brokers struct {
	SessionTimeout    time.Duration // broker.session.timeout.ms
	Balance           time.Duration // leader.imbalance.check.interval.seconds
	Partitions        int32         // num.partitions
	ReplicationFactor int16         // default.replication.factor
	Unclean           bool          // unclean.leader.election.enable
	KeepTopics        bool          // delete.topic.enable=false
	KeepLeaders       bool          // auto.leader.rebalance.enable=false
}

// Tokens configure delegation tokens. They are disabled if Secret is empty.
type Tokens struct {
	Secret              string        // delegation.token.secret.key
	MaxLifetime, Expiry int64         // delegation.token.max.lifetime.ms, delegation.token.expiry.time.ms
	Check               time.Duration // delegation.token.expiry.check.interval.ms
}

// Quorate holds the settings that Kafka does not have.
type Quorate struct {
	// MetricsListener is the host:port that serves metrics and health over HTTP (quorate.metrics.listener). It is
	// empty if disabled.
	MetricsListener string
	// Profiles makes that listener serve Go's profiles to local clients (quorate.profiles.enable).
	Profiles bool
	// CatchUpBytes is how much log a leader keeps for a replica that is catching up (quorate.catchup.max.bytes).
	// Zero derives the limit from the snapshot's size, and -1 keeps nothing beyond normal retention.
	CatchUpBytes int64
	// Repair makes the node repair damaged files (quorate.repair.enable). CheckInterval is the least pause between two
	// background checks of its files, or 0 for none (quorate.check.interval.ms).
	Repair        bool
	CheckInterval time.Duration
	// TraceFile is the file in which events are recorded (quorate.trace.file). It is empty if tracing is disabled.
	TraceFile string
	// TraceDir is the directory for traces that are started on a running node (quorate.trace.dir). If it is empty,
	// such traces are disabled.
	TraceDir string
	// TraceMaxBytes bounds the size of a recording (quorate.trace.max.bytes). 0 means no limit.
	TraceMaxBytes int64
	// TraceCalls also records each append and its result (quorate.trace.calls).
	TraceCalls bool
	// TraceKeyFile holds the key of a recording's digests (quorate.trace.key.file). It is empty if there is none.
	TraceKeyFile string
	// KIPs names the drafts that the node enables (quorate.kips).
	KIPs []string
	// UnformattedVoters lets the voters of a static quorum start unformatted; the first leader then generates the
	// cluster id (quorate.unformatted.voters). This is the second revision of KIP-1262, and is unsafe if disks can
	// be lost.
	UnformattedVoters bool
	// BeforeKIP1170 loads the zero checkpoint as committed state, as Kafka did before KIP-1170
	// (quorate.internal.before.kip1170). It exists for upgrade tests.
	BeforeKIP1170 bool
	// DeleteLegacy deletes bootstrap.checkpoint once a committed snapshot has replaced it
	// (quorate.bootstrap.checkpoint.delete).
	DeleteLegacy bool
	// ClientListener is the host:port of the provisional client protocol (quorate.client.listener). It is empty if
	// disabled.
	ClientListener string
	// Format selects when kraftd start formats an empty directory (quorate.format). The default is [FormatAuto] for
	// a configuration from the environment, and [FormatNever] otherwise.
	Format string
	// FormatRelease is the default of format's --release-version (quorate.format.release.version).
	FormatRelease string
	// JoinOnce keeps a removed voter from joining again until it restarts (quorate.auto.join.once).
	JoinOnce bool
}

// The values of quorate.format.
const (
	// FormatNever leaves formatting to kraftd format.
	FormatNever = "never"
	// FormatAuto formats a node that joins a running quorum as an observer. It never creates a cluster.
	FormatAuto = "auto"
	// FormatBootstrap also creates a cluster if all static voters, or all bootstrap servers, are empty.
	FormatBootstrap = "bootstrap"
	// FormatAlways also formats a static voter without asking the others, as Kafka's image does. It hides a
	// lost disk.
	FormatAlways = "always"
)

// IsSet reports whether the file has a key.
func (c *Config) IsSet(key string) bool { return c.set[key] > 0 }

// ControllerListener returns the quorum's listener. A broker has no such listener, so it gets the quorum's listener
// name and protocol with an empty address.
func (c *Config) ControllerListener() Listener {
	if !c.Controller || len(c.ControllerListeners) == 0 {
		return c.quorumListener
	}
	return named(c.Listeners, c.ControllerListeners[0])
}

// IsVoter reports whether this node is in the static voter set.
func (c *Config) IsVoter() bool {
	return slices.ContainsFunc(c.Voters, func(v Voter) bool { return v.ID == c.NodeID })
}

// Error describes one invalid setting.
type Error struct {
	File string
	Line int // 1-based, or 0 if the key is missing
	// Key and Value are as written in the file. Value is empty if Line is 0.
	Key, Value string
	Reason     string
}

func (e *Error) Error() string {
	switch {
	case e.Key == "" && e.Line == 0:
		return fmt.Sprintf("%s: %s", e.File, e.Reason)
	case e.Key == "":
		return fmt.Sprintf("%s:%d: %s", e.File, e.Line, e.Reason)
	case e.File == Environment && (e.Line == 0 || e.Line == noLine):
		return fmt.Sprintf("%s: %s: %s (variable KAFKA_%s)", e.File, e.Key, e.Reason, strings.ToUpper(keyToVariable.Replace(e.Key)))
	case e.Line == 0 || e.Line == noLine:
		return fmt.Sprintf("%s: %s: %s", e.File, e.Key, e.Reason)
	}
	return fmt.Sprintf("%s:%d: %s=%s: %s", e.File, e.Line, e.Key, short(e.Value), e.Reason)
}

// short truncates a value for a message.
func short(value string) string {
	const most = 1000
	if len(value) <= most {
		return value
	}
	return strings.ToValidUTF8(value[:most], "") + "…"
}

// Load reads and validates a configuration file.
func Load(name string) (*Config, error) {
	b, err := fs.ReadText(name)
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	return Parse(name, b)
}

// Parse parses the content of a configuration file. The name is used only in messages. The error joins one or more
// [*Error] values.
func Parse(name string, content []byte) (*Config, error) { return parse(name, content, nil) }

// LoadStorage reads a file for a tool that only works on the node's directories. It also accepts Kafka controller
// and broker files with settings that kraftd does not support. Only the node's id, roles, directories and static
// voters are guaranteed to be valid in the result.
func LoadStorage(name string) (*Config, error) {
	b, err := fs.ReadText(name)
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	return parse(name, b, []string{"", "node.id", "broker.id", "process.roles", "log.dirs", "log.dir", "metadata.log.dir", "controller.quorum.voters"})
}

// parse reports the errors of the given keys, or all errors if keys is nil.
func parse(name string, content []byte, keys []string) (*Config, error) {
	entries, err := entriesOf(name, content)
	if err != nil {
		return nil, err
	}
	c, errs := parseEntries(name, entries, os.Environ())
	if keys != nil {
		errs = slices.DeleteFunc(errs, func(err error) bool { return !slices.Contains(keys, err.(*Error).Key) })
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return c, nil
}

func parseEntries(name string, entries []properties.Entry, environ []string) (*Config, []error) {
	r := newReader(name, entries, environ)
	c := &Config{File: name, set: map[string]int{}, source: &source{entries}}
	for key, e := range r.values {
		c.set[key] = e.Line
	}
	if len(entries) == 0 {
		r.errs = append(r.errs, &Error{File: name, Reason: "is empty, or has only comments"})
	} else if !c.IsSet("node.id") && (c.IsSet("KAFKA_NODE_ID") || c.IsSet("KAFKA_CFG_NODE_ID") || strings.HasPrefix(r.values["export"].Value, "KAFKA_")) {
		return nil, []error{&Error{File: name, Reason: "contains environment variables such as KAFKA_NODE_ID, not properties: export them, and omit -config"}}
	}
	r.node(c)
	r.network(c)
	r.quorum(c)
	r.log(c)
	r.brokers(c)
	r.inherited(c, entries)
	r.security(c)
	r.restrictions(c)
	r.quorate(c)
	for _, e := range entries {
		if !r.used[e.Key] {
			r.used[e.Key] = true
			c.Ignored = append(c.Ignored, shown(e.Key))
			if c.unknown(e.Key) {
				c.Unknown = append(c.Unknown, shown(e.Key))
			}
			r.warn("%s is not a key that kraftd knows, and has no effect", r.where(e.Key))
		}
	}
	c.Warnings = r.warnings
	return c, r.errs
}

func readEntries(h *host.Host, name string) ([]properties.Entry, error) {
	b, err := h.OrOS().ReadText(name)
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	return entriesOf(name, b)
}

// entriesOf parses the content of a file.
func entriesOf(name string, content []byte) ([]properties.Entry, error) {
	entries, err := properties.Parse(content)
	var bad *properties.Error
	if !errors.As(err, &bad) {
		return entries, nil
	}
	// Keys of Kafka and of plug-ins have a dot.
	if strings.Contains(bad.Key, ".") && configdef.Sensitive(configdef.Broker, bad.Key) {
		bad.Reason = `has a \u that is not followed by four hexadecimal digits`
	}
	return nil, &Error{File: name, Line: bad.Line, Reason: bad.Reason}
}

func (r *reader) node(c *Config) {
	// broker.id is the pre-KRaft name of node.id.
	key := "node.id"
	if old, ok := r.values["broker.id"]; ok {
		r.used["broker.id"] = true
		if now, ok := r.values["node.id"]; !ok {
			r.values["node.id"], key = old, "broker.id"
		} else if now.Value != old.Value {
			r.refuse("broker.id", "differs from node.id, which is %s: set only one of them, or use the same value", now.Value)
		}
	}
	c.NodeID = int32(r.integer(key, required, 0, math.MaxInt32))
	r.roles(c)
	c.UnstableFeatures = r.boolean("unstable.feature.versions.enable")
	c.MinInsyncReplicas = int(r.integer("min.insync.replicas", 1, 1, math.MaxInt32))
	c.LogDirs = r.list("log.dirs")
	if dir := r.list("log.dir"); len(c.LogDirs) == 0 {
		c.LogDirs = dir
	}
	c.MetadataLogDir = r.text("metadata.log.dir", "")
	switch {
	case len(c.LogDirs) == 0 && r.ofKafka:
	case len(c.LogDirs) == 0:
		// Kafka's default is /tmp/kafka-logs.
		r.missing("log.dirs", "is required: Kafka's default, under /tmp, may not survive a reboot")
	case c.MetadataLogDir == "":
		c.MetadataLogDir = c.LogDirs[0]
	}
	for i, dir := range c.LogDirs {
		for _, other := range c.LogDirs[:i] {
			if filepath.Clean(dir) == filepath.Clean(other) {
				r.refuseInKraftd("log.dirs", "%s is given twice", dir)
			}
		}
	}
}

// roles reads process.roles.
func (r *reader) roles(c *Config) {
	roles := r.list("process.roles")
	if len(roles) == 0 {
		r.missing("process.roles", `is required: want "controller" (there is no ZooKeeper mode)`)
	}
	for i, role := range roles {
		switch {
		case slices.Contains(roles[:i], role):
			r.refuseInKraftd("process.roles", "%s is given twice", role)
		case role == "broker":
			c.Broker = true
		case role == "controller":
			c.Controller = true
		default:
			r.refuse("process.roles", `%q is not a role: want controller or broker`, role)
		}
	}
}

func (r *reader) quorum(c *Config) {
	c.Quorum = Quorum{
		// Kafka accepts 0 for the first two timeouts, although no leader can survive with that value.
		ElectionTimeout:    r.millis("controller.quorum.election.timeout.ms", 1000, 1, math.MaxInt32),
		FetchTimeout:       r.millis("controller.quorum.fetch.timeout.ms", 2000, 1, math.MaxInt32),
		ElectionBackoffMax: r.millis("controller.quorum.election.backoff.max.ms", 1000, 1, math.MaxInt32),
		AppendLinger:       r.millis("controller.quorum.append.linger.ms", 0, 0, math.MaxInt32),
		RequestTimeout:     r.millis("controller.quorum.request.timeout.ms", 2000, 1, math.MaxInt32),
		RetryBackoff:       r.millis("controller.quorum.retry.backoff.ms", 20, 1, math.MaxInt32),
		Registration:       r.millis("initial.broker.registration.timeout.ms", 60_000, 1, math.MaxInt32),
		FetchBytes:         int32(r.integer("controller.quorum.fetch.max.bytes", 1<<20, 1, math.MaxInt32)),
		SnapshotBytes:      int32(r.integer("controller.quorum.fetch.snapshot.max.bytes", 1<<20, 1, math.MaxInt32)),
	}
	// The leader's fetch wait is derived from these timeouts, and is never less than 1 ms.
	for _, t := range []struct {
		key  string
		time time.Duration
	}{{"controller.quorum.fetch.timeout.ms", c.Quorum.FetchTimeout}, {"controller.quorum.request.timeout.ms", c.Quorum.RequestTimeout}} {
		if t.time == time.Millisecond && !r.failed(t.key) {
			r.refuse(t.key, "is too short: followers would abandon a healthy leader, which may delay a fetch response by 1 ms: want at least 2")
		}
	}
}

func (r *reader) log(c *Config) {
	c.Log = Log{
		SegmentBytes:     r.integer("metadata.log.segment.bytes", 1<<30, 8<<20, math.MaxInt32),
		SegmentAge:       r.millis("metadata.log.segment.ms", 7*24*3600*1000, 1, maxMillis),
		RetentionBytes:   r.integer("metadata.max.retention.bytes", 100<<20, -1, math.MaxInt64),
		RetentionAge:     r.millis("metadata.max.retention.ms", 7*24*3600*1000, -1, maxMillis),
		SnapshotBytes:    r.integer("metadata.log.max.record.bytes.between.snapshots", 20<<20, 1, math.MaxInt64),
		SnapshotInterval: r.millis("metadata.log.max.snapshot.interval.ms", 3600*1000, 0, maxMillis),
		MaxIdle:          r.millis("metadata.max.idle.interval.ms", 500, 0, math.MaxInt32),
	}
	c.GrowSnapshotGap = r.text("metadata.log.max.record.bytes.between.snapshots", "") == ""
	if e, ok := r.values["internal.metadata.log.segment.bytes"]; ok && e.Value != "" { // for tests, as in Kafka
		c.Log.SegmentBytes = r.integer(e.Key, 1<<30, 12, math.MaxInt32)
	}
}

func (r *reader) brokers(c *Config) {
	c.Brokers = Brokers{
		SessionTimeout:    r.millis("broker.session.timeout.ms", 9000, 1, math.MaxInt32),
		Balance:           time.Duration(r.integer("leader.imbalance.check.interval.seconds", 300, 1, math.MaxInt32)) * time.Second,
		Partitions:        int32(r.integer("num.partitions", 1, 1, math.MaxInt32)),
		ReplicationFactor: int16(r.integer("default.replication.factor", 1, 1, math.MaxInt16)),
		Unclean:           r.boolean("unclean.leader.election.enable"),
		KeepTopics:        !r.booleanOr("delete.topic.enable", "true"),
		KeepLeaders:       !r.booleanOr("auto.leader.rebalance.enable", "true"),
	}
	if key := "unclean.leader.election.interval.ms"; c.IsSet(key) {
		c.UncleanInterval = time.Duration(min(maxMillis, r.integer(key, 300_000, 1, math.MaxInt64))) * time.Millisecond
	}
	windows, seconds := r.integer("controller.quota.window.num", 11, 1, math.MaxInt32), r.integer("controller.quota.window.size.seconds", 1, 1, math.MaxInt32)
	c.QuotaWindow = time.Duration(min(windows*seconds, math.MaxInt32)) * time.Second
	const day = 24 * 3600 * 1000
	c.Tokens = Tokens{
		Secret:      r.text("delegation.token.secret.key", ""),
		MaxLifetime: r.integer("delegation.token.max.lifetime.ms", 7*day, 1, math.MaxInt64),
		Expiry:      r.integer("delegation.token.expiry.time.ms", day, 1, math.MaxInt64),
		Check:       time.Duration(min(maxMillis, r.integer("delegation.token.expiry.check.interval.ms", 3600*1000, 1, math.MaxInt64))) * time.Millisecond,
	}
}

// inherited reads the broker keys that give topics and groups their defaults and limits.
func (r *reader) inherited(c *Config, entries []properties.Entry) {
	for _, e := range entries {
		e = r.values[e.Key]
		if !c.Controller || !configdef.Inherited(e.Key) {
			continue
		}
		if valid := configdef.Parses(configdef.Broker, e.Key, e.Value); !valid && !r.used[e.Key] {
			r.warn("%s is ignored: its value has the wrong type", r.where(e.Key))
		} else if valid {
			if c.Inherited == nil {
				c.Inherited = map[string]string{}
			}
			c.Inherited[e.Key] = e.Value
		}
		r.used[e.Key] = true
	}
}

func (r *reader) quorate(c *Config) {
	c.Quorate.CatchUpBytes = r.integer("quorate.catchup.max.bytes", 0, -1, math.MaxInt64)
	c.Quorate.Repair = r.booleanOr("quorate.repair.enable", "true")
	c.Quorate.CheckInterval = time.Duration(r.integer("quorate.check.interval.ms", 10_000, 0, math.MaxInt32)) * time.Millisecond
	c.Quorate.TraceFile = r.text("quorate.trace.file", "")
	c.Quorate.TraceDir = r.text("quorate.trace.dir", "")
	c.Quorate.TraceMaxBytes = r.integer("quorate.trace.max.bytes", 0, 0, math.MaxInt64)
	if n := c.Quorate.TraceMaxBytes; n > 0 && n < recording.MinLimit {
		r.refuse("quorate.trace.max.bytes", "want at least %d, or 0 for no limit", recording.MinLimit)
	}
	c.Quorate.TraceCalls = r.boolean("quorate.trace.calls")
	c.Quorate.TraceKeyFile = r.text("quorate.trace.key.file", "")
	c.Quorate.KIPs = r.list("quorate.kips")
	c.Quorate.UnformattedVoters = r.boolean("quorate.unformatted.voters")
	c.Quorate.FormatRelease = r.text("quorate.format.release.version", "")
	c.Quorate.JoinOnce = r.boolean("quorate.auto.join.once")
	c.Quorate.Format = strings.ToLower(r.text("quorate.format", ""))
	if !slices.Contains([]string{"", FormatNever, FormatAuto, FormatBootstrap, FormatAlways}, c.Quorate.Format) {
		r.refuse("quorate.format", "want never, auto, bootstrap or always")
	}
	c.Quorate.BeforeKIP1170 = r.boolean("quorate.internal.before.kip1170")
	c.Quorate.DeleteLegacy = r.boolean("quorate.bootstrap.checkpoint.delete")
	c.Quorate.Profiles = r.boolean("quorate.profiles.enable")
	for _, l := range []struct {
		key string
		to  *string
	}{{"quorate.metrics.listener", &c.Quorate.MetricsListener}, {"quorate.client.listener", &c.Quorate.ClientListener}} {
		*l.to = r.text(l.key, "")
		if *l.to == "" {
			continue
		}
		host, _, err := splitAddr(*l.to, true)
		switch {
		case err != nil:
			r.refuse(l.key, "%v", err)
		case !Loopback(host):
			r.warn("%s=%s is reachable from other machines, but has no authentication", r.where(l.key), *l.to)
		}
	}
	if c.Quorate.Profiles && c.Quorate.MetricsListener == "" {
		r.warn("%s has no effect without quorate.metrics.listener or -metrics", r.where("quorate.profiles.enable"))
	}
}
