package kraftd

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/core"
	record "github.com/quorate/quorate/impl/internal/setup"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/cmdline"
	event "github.com/quorate/quorate/traces/event/setup"
)

// options holds the settings from the command line and the configuration.
type options struct {
	node       node.Config
	file       *config.Config  // nil without a configuration
	dirs       []metaprops.Dir // the configured log directories that are in use, the metadata log's first
	metrics    string          // host:port, or empty if disabled
	formatMode string          // quorate.format
	givenID    string          // the value of CLUSTER_ID, if that counts
	json       bool
	level      slog.Level
	warnings   []string
	setup      *record.Recorder // nil if tracing is off
	found      *event.Found     // the state of the directories at startup; nil if tracing is off
	// startRecorded is set from the event Start to the end of that start.
	startRecorded bool
	access        *accessControl // nil unless a configuration makes the node a controller
	// hasVoted is set if the node was a voter before this process restarted it for a repair. wasRemoved is set if it
	// had also learned of its removal.
	hasVoted, wasRemoved bool
}

// logs returns the log handler.
func (o *options) logs(w io.Writer) slog.Handler {
	opts := &slog.HandlerOptions{Level: o.level}
	if o.json {
		return slog.NewJSONHandler(w, opts)
	}
	return slog.NewTextHandler(w, opts)
}

// startFlags are the flags of kraftd start that are not stored in options directly.
type startFlags struct {
	options
	traceKeyFile                            string
	config, format, logFormat, logLevel     string
	overrides                               []string
	id, fetch                               int
	voters, directory                       string
	election, fetchTimeout, request, linger time.Duration
	snapshots, retention                    int64
	noRepair                                bool
}

// StartCommand returns the command kraftd start. [Start] runs it on its own.
func StartCommand() *cobra.Command {
	return startCommand(func(cmd *cobra.Command, o *options) error { return o.start(cmd.OutOrStdout(), cmd.ErrOrStderr()) })
}

func startCommand(run func(*cobra.Command, *options) error) *cobra.Command {
	var f startFlags
	cmd := &cobra.Command{
		Use: "start", Short: "Run a node in the foreground",
		Long: `Runs a node until it receives SIGINT or SIGTERM, or its storage fails. A leader resigns before it
stops; a further SIGINT stops it at once. SIGHUP reloads certificates. Logs go to standard error.

The settings come from a file in Kafka's format (--config), from flags alone (--id, for tests), or
otherwise from KAFKA_ variables and CLUSTER_ID, as in Kafka's container image.

Exit codes: 0 stopped by a signal, 1 the node failed, 2 invalid usage or configuration.`,
		Example: `  kraftd start --config node1.properties
  kraftd start --config node1.properties --override controller.quorum.fetch.timeout.ms=5000
  kraftd start --id 1 --dir d1 --voters 1@127.0.0.1:9091,2@127.0.0.1:9092,3@127.0.0.1:9093`,
		Args: cmdline.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			given := f // cobra never frees a flag with completions, so f must not refer to the node
			given.node.Host = host.FromContext(cmd.Context())
			if err := given.resolve(cmd.Flags()); err != nil {
				return cmdline.Usagef("%w", err)
			}
			return run(cmd, &given.options)
		},
	}
	cmdline.Group(cmd, "Flags", func(s *pflag.FlagSet) {
		s.StringVar(&f.config, "config", "", "the configuration `FILE`")
		s.StringArrayVar(&f.overrides, "override", nil, "replace a setting, as `KEY=VALUE` (repeatable)")
		s.StringVar(&f.format, "format", "", "`WHEN` to format an empty directory (quorate.format): never; auto, to join a running dynamic quorum; "+
			"bootstrap, also to create a cluster if all controllers are empty; always, for tests only, since it hides the loss of a disk (default: auto with KAFKA_ variables, else never)")
		s.StringVar(&f.metrics, "metrics", "", "serve metrics and health over HTTP at `HOST:PORT` (quorate.metrics.listener)")
		s.StringVar(&f.logFormat, "log-format", "text", "the log `FORMAT`: text or json")
		s.StringVar(&f.logLevel, "log-level", "info", "the lowest `LEVEL` to log: debug, info, warn or error")
	})
	cmdline.Group(cmd, "Without a configuration", f.defineNode)
	for flag, values := range map[string][]string{
		"format":     {config.FormatNever, config.FormatAuto, config.FormatBootstrap, config.FormatAlways},
		"log-format": {"text", "json"}, "log-level": logLevels,
	} {
		cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
	}
	return cmd
}

func (f *startFlags) defineNode(s *pflag.FlagSet) {
	cfg := &f.node
	s.IntVar(&f.id, "id", -1, "the node's `ID` (node.id)")
	s.Lookup("id").DefValue = "0" // hides the default
	s.StringVar(&cfg.Dir, "dir", "", "the `DIR` for all files; it is created if missing")
	s.StringVar(&f.voters, "voters", "", "the static `VOTERS`, as id@host:port,...")
	s.StringVar(&cfg.Listen, "listen", "", "listen at `HOST:PORT` (default: this node's address in --voters)")
	s.StringVar(&cfg.ClusterID, "cluster-id", "", "the cluster `ID` to send and check (default: none)")
	s.StringVar(&f.directory, "directory-id", "", "the directory `ID`: 22 characters of base64url")
	s.StringVar(&cfg.Trace, "trace", "", "append trace events to this `FILE`")
	s.BoolVar(&cfg.TraceCalls, "trace-calls", false, "with --trace, also record each append and its result")
	s.Int64Var(&cfg.TraceMaxBytes, "trace-max-bytes", 0, "with --trace, keep at most this many `BYTES` (default all)")
	s.StringVar(&f.traceKeyFile, "trace-key-file", "", "with --trace, the `FILE` with the key that all nodes use for digests")
	s.StringVar(&cfg.ClientListen, "client", "", "serve the provisional client protocol at `HOST:PORT`")
	s.BoolVar(&cfg.DisablePreVote, "no-pre-vote", false, "disable pre-vote (KIP-996), as before Kafka 4.0")
	s.BoolVar(&f.noRepair, "no-repair", false, "refuse or report damaged files, instead of repairing them")
	s.StringSliceVar(&f.node.Core.KIPs, "kips", nil, "enable these `DRAFTS` of the build (quorate.kips)")
	s.IntVar(&f.fetch, "fetch-version", 18, "the highest `VERSION` of Fetch: 17 or 18")
	s.DurationVar(&f.election, "election-timeout", time.Second, "controller.quorum.election.timeout.ms")
	s.DurationVar(&f.fetchTimeout, "fetch-timeout", 2*time.Second, "controller.quorum.fetch.timeout.ms")
	s.DurationVar(&f.request, "request-timeout", 2*time.Second, "controller.quorum.request.timeout.ms")
	s.DurationVar(&f.linger, "append-linger", 0, "controller.quorum.append.linger.ms")
	s.Int64Var(&f.snapshots, "snapshot-bytes", 0, "take a snapshot after `N` bytes of records (default: never)")
	s.Int64Var(&f.retention, "retention-bytes", 100<<20, "keep `N` bytes of log and snapshots")
}

var (
	// withConfig lists the flags that may be combined with a file or the environment.
	withConfig = []string{"config", "format", "log-format", "log-level", "metrics", "override"}
	logLevels  = []string{"debug", "info", "warn", "error"}
)

// resolve validates the flags and fills in the options.
func (f *startFlags) resolve(flags *pflag.FlagSet) error {
	f.json = f.logFormat == "json"
	switch {
	case !f.json && f.logFormat != "text":
		return fmt.Errorf("-log-format %q: want text or json", f.logFormat)
	case !slices.Contains(logLevels, f.logLevel) || f.level.UnmarshalText([]byte(f.logLevel)) != nil:
		return fmt.Errorf("-log-level %q: want debug, info, warn or error", f.logLevel)
	case f.metrics != "":
		if err := checkAddr(f.metrics, true); err != nil {
			return fmt.Errorf("-metrics: %w", err)
		}
	}
	if f.format != "" {
		f.overrides = append(f.overrides, "quorate.format="+f.format)
	}
	var other string
	flags.Visit(func(given *pflag.Flag) {
		if !slices.Contains(withConfig, given.Name) {
			other = given.Name
		}
	})
	switch {
	case other == "":
		if err := f.load(f.config, f.overrides...); !errors.Is(err, config.ErrNoEnvironment) {
			return err
		}
	case f.config != "" && strings.HasPrefix(other, "trace-"):
		key := "quorate." + strings.ReplaceAll(other, "-", ".")
		return fmt.Errorf("-%s cannot be combined with -config: set %s in the file", other, key)
	case f.config != "":
		return fmt.Errorf("-%s cannot be combined with -config: set it in the file", other)
	case f.overrides != nil:
		return fmt.Errorf("-%s cannot be combined with -override or -format, which apply to a file or the environment", other)
	}
	return f.resolveNode()
}

// resolveNode configures a node from flags alone.
func (f *startFlags) resolveNode() (err error) {
	cfg := &f.node
	switch {
	case f.id < 0 || f.id > math.MaxInt32:
		return errors.New("-id (or -config, or KAFKA_NODE_ID) is required, and cannot be negative")
	case cfg.Dir == "":
		return errors.New("-dir is required")
	case f.fetch != 17 && f.fetch != 18:
		return fmt.Errorf("-fetch-version %d: want 17 or 18", f.fetch)
	}
	for _, kip := range cfg.Core.KIPs {
		if !slices.Contains(core.Drafts(), kip) {
			return fmt.Errorf("-kips: this build has no draft of KIP %q", kip)
		}
	}
	if f.snapshots < 0 || f.retention < 1 {
		return errors.New("-snapshot-bytes, -retention-bytes: out of range")
	}
	cfg.Snapshots.MaxBytes, cfg.Retention = f.snapshots, snapshot.Retention{MaxBytes: f.retention, MaxMs: -1}
	cfg.Repair, cfg.CheckEvery, cfg.ShortageTimeout = !f.noRepair, node.DefaultCheckEvery, node.DefaultShortageTimeout
	cfg.ID, cfg.MaxFetch = core.ReplicaID(f.id), int16(f.fetch)
	if cfg.Voters, err = parseVoters(f.voters); err != nil {
		return fmt.Errorf("-voters: %w", err)
	}
	if f.directory != "" {
		b, err := base64.RawURLEncoding.Strict().DecodeString(f.directory)
		if err != nil || len(b) != len(cfg.Directory) {
			return fmt.Errorf("-directory-id %q: want 16 bytes in base64url", f.directory)
		}
		cfg.Directory = core.DirectoryID(b)
	}
	for _, t := range []struct {
		flag string
		d    time.Duration
		to   *core.Ticks
		zero bool
	}{
		{"election-timeout", f.election, &cfg.Core.ElectionTimeout, false},
		{"fetch-timeout", f.fetchTimeout, &cfg.Core.FetchTimeout, false},
		{"request-timeout", f.request, &cfg.Core.RequestTimeout, false},
		{"append-linger", f.linger, &cfg.Core.AppendLinger, true},
	} {
		if t.d < 0 || t.d > time.Hour || !t.zero && t.d < time.Millisecond {
			return fmt.Errorf("-%s %v: out of range", t.flag, t.d)
		}
		*t.to = core.Ticks(t.d.Milliseconds())
	}
	for _, addr := range []struct{ flag, value string }{{"listen", cfg.Listen}, {"client", cfg.ClientListen}} {
		if addr.value == "" {
			continue
		}
		if err := checkAddr(addr.value, true); err != nil {
			return fmt.Errorf("-%s: %w", addr.flag, err)
		}
	}
	if cfg.Listen == "" {
		for _, v := range cfg.Voters {
			if v.ID == cfg.ID {
				cfg.Listen = v.Addr
			}
		}
	}
	return f.readTraceKey("-trace-key-file", f.traceKeyFile)
}

func parseVoters(text string) (voters []node.Voter, err error) {
	if text == "" {
		return nil, errors.New("no voters are specified: want id@host:port,…")
	}
	var at []config.Voter
	for part := range strings.SplitSeq(text, ",") {
		id, addr, ok := strings.Cut(part, "@")
		n, err := strconv.ParseInt(id, 10, 32)
		if !ok || err != nil || n < 0 {
			return nil, fmt.Errorf("%q is not id@host:port", part)
		}
		if err := checkAddr(addr, false); err != nil {
			return nil, err
		}
		for _, v := range voters {
			if v.ID == core.ReplicaID(n) {
				return nil, fmt.Errorf("voter %d is given twice", n)
			}
		}
		voters = append(voters, node.Voter{ID: core.ReplicaID(n), Addr: addr})
		at = append(at, config.Voter{ID: int32(n), Addr: addr})
	}
	return voters, config.CheckAddresses(at)
}

func checkAddr(addr string, anyPort bool) error {
	host, port, err := net.SplitHostPort(addr)
	n, err2 := strconv.ParseUint(port, 10, 16)
	if err != nil || err2 != nil || host == "" || n == 0 && !anyPort {
		return fmt.Errorf("%q is not host:port", addr)
	}
	return nil
}
