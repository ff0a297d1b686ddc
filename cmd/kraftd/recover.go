package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

// recoverFlags are the flags of kraftd recover.
type recoverFlags struct {
	recovery.Options
	file                 string
	dryRun, undo, asJSON bool
	ignored              []string
}

func newRecover() *cobra.Command {
	var f recoverFlags
	cmd := &cobra.Command{
		Use: "recover", Short: "Repair a stopped node, or rebuild a quorum from surviving copies",
		Long: `Repairs a stopped controller's metadata log, or rebuilds a quorum from surviving copies of it.
The directories may be Kafka's or kraftd's. By default it prints a plan and changes nothing.
It keeps the old log for --undo, and never touches partition data. Before a rebuild it asks the old
voters, and refuses while they have a leader or a majority is running. See docs/recovery.md.

Exit codes: 0 planned or done, 1 refused or failed, 2 invalid usage.`,
		Example: `  kraftd recover --config 1.properties                  # repair damaged files
  kraftd recover --config 1.properties --voters 1       # make node 1 the only voter
  kraftd recover --config 1.properties --voters 1 --from backup --from broker4
  kraftd recover --config 2.properties --from node1     # copy node 1's recovered log`,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(args, cmd.OutOrStdout()) },
	}
	cmdline.Group(cmd, "Flags", func(s *pflag.FlagSet) {
		s.StringVar(&f.file, "config", "", "the controller's configuration `FILE` (default: the KAFKA_ variables)")
		s.BoolVar(&f.dryRun, "dry-run", true, "only print the plan; use --dry-run=false to execute it")
		s.BoolVar(&f.AcceptLoss, "accept-loss", false, "proceed even if the plan loses records")
		s.BoolVar(&f.undo, "undo", false, "restore the log that the last recovery replaced")
		s.BoolVar(&f.asJSON, "json", false, "print the plan as JSON")
	})
	cmdline.Group(cmd, "Copies of the log", func(s *pflag.FlagSet) {
		s.StringArrayVar(&f.From, "from", nil, "also read the `DIR` of a controller, a broker or a backup (repeatable)")
		s.StringVar(&f.Use, "use", "", "recover from this `DIR` instead of the copy that loses the least data")
		s.Func("seen-epoch", "an `EPOCH` that a lost node is known to have reached", func(s string) (err error) {
			f.SeenEpoch, err = parseNumber(s)
			return err
		})
	})
	cmdline.Group(cmd, "The old quorum", func(s *pflag.FlagSet) {
		s.StringSliceVar(&f.Addresses, "bootstrap-controller", nil, "also ask the old voters at these `HOST:PORT`s, separated by commas")
		s.StringSliceVar(&f.ignored, "ignore-address", nil, "do not ask this `HOST:PORT`, which no longer belongs to the quorum (repeatable)")
	})
	cmdline.Group(cmd, "The new quorum", func(s *pflag.FlagSet) {
		s.Func("voters", "the new `VOTERS`, as ID[@HOST:PORT[:DIRECTORY_ID]],...", func(s string) (err error) {
			f.Voters, err = parseNewVoters(s)
			return err
		})
		s.Func("drop-controller", "unregister the departed controller with this `ID` (repeatable)", appendIDs(&f.DropControllers))
		s.Func("drop-broker", "unregister the departed, fenced broker with this `ID` (repeatable)", appendIDs(&f.DropBrokers))
	})
	return cmd
}

func (f *recoverFlags) run(args []string, stdout io.Writer) error {
	o := f.Options
	switch {
	case len(args) > 0:
		return usagef("unexpected argument %q: write -from before each directory, and -dry-run=false with its equals sign", args[0])
	case f.undo && len(o.From)+len(o.Use)+len(o.Voters)+len(o.DropControllers)+len(o.DropBrokers) > 0:
		return usagef("-undo cannot be combined with -from, -use, -voters, -drop-controller or -drop-broker")
	}
	for _, addr := range slices.Concat(o.Addresses, f.ignored) {
		if host, _, err := net.SplitHostPort(addr); err != nil || host == "" || strings.TrimSpace(addr) != addr {
			return usagef("%q is not HOST:PORT", addr)
		}
	}
	c, cfg, err := loadNode(f.file)
	if err != nil {
		return err
	}
	if !c.Controller {
		return usagef("%s is a broker's configuration: recover a controller, and pass the broker's directory with -from", c.File)
	}
	if err := checkTarget(c, o.From, f.dryRun); err != nil {
		return err
	}
	// Only its name shows that a directory is the log of the node above it.
	if here, err := os.Getwd(); err == nil {
		for i, dir := range o.From {
			if path.Clean(dir) == "." {
				o.From[i] = here
			}
		}
		if o.Use != "" && path.Clean(o.Use) == "." {
			o.Use = here
		}
	}
	o.Rehearse = brokers.Rehearse
	o.LogDirs, o.Addresses, o.Ask = c.LogDirs, slices.Concat(o.Addresses, c.Bootstrap), askVoters(f.file, f.ignored)
	var plan *recovery.Plan
	switch {
	case f.undo:
		plan, err = recovery.Undo(cfg, o.AcceptLoss, f.dryRun)
	case f.dryRun:
		plan, err = recovery.NewPlan(cfg, o)
	default:
		plan, err = recovery.Apply(cfg, o)
	}
	switch {
	case plan == nil:
	case f.asJSON:
		err = errors.Join(err, json.NewEncoder(stdout).Encode(plan))
	case err != nil || plan.Action == recovery.None:
		fmt.Fprint(stdout, plan)
	case !f.dryRun:
		fmt.Fprintf(stdout, "%s\nDone.\n", plan)
	case plan.QuorumRuns:
		fmt.Fprintf(stdout, "%s\nNothing was changed. This plan cannot be carried out while the quorum is running.\n", plan)
	case len(plan.Losses) > 0:
		fmt.Fprintf(stdout, "%s\nNothing was changed. To carry out this plan, add -dry-run=false -accept-loss.\n", plan)
	default:
		fmt.Fprintf(stdout, "%s\nNothing was changed. To carry out this plan, add -dry-run=false.\n", plan)
	}
	return err
}

// loadNode returns the parts of a node's configuration that package recovery reads.
func loadNode(file string) (*config.Config, node.Config, error) {
	c, err := loadStorage(file)
	if err != nil {
		return nil, node.Config{}, err
	}
	cfg := node.Config{ID: core.ReplicaID(c.NodeID), Dir: c.MetadataLogDir, Trace: c.Quorate.TraceFile}
	cfg.Log.SegmentBytes = c.Log.SegmentBytes
	if len(c.ControllerListeners) > 0 {
		cfg.ListenerName = c.ControllerListeners[0]
	}
	if i := slices.IndexFunc(c.Advertised, func(l config.Listener) bool { return l.Name == cfg.ListenerName }); i >= 0 {
		cfg.Advertised = kraftd.Reached(c.Advertised[i].Addr)
	}
	for _, v := range c.Voters {
		cfg.Voters = append(cfg.Voters, node.Voter{ID: core.ReplicaID(v.ID), Addr: v.Addr})
	}
	return c, cfg, nil
}

// loadStorage reads a file, of which only the keys about storage must be valid, or else the variables of a container.
func loadStorage(file string) (*config.Config, error) {
	if file == "" {
		return kraftd.LoadConfig(nil, file)
	}
	c, err := config.LoadStorage(file)
	if err != nil {
		return nil, usagef("%w", err)
	}
	return c, nil
}

// checkTarget refuses a directory on which the node could not start after the recovery.
func checkTarget(c *config.Config, from []string, dryRun bool) error {
	second, _ := metaprops.Replacement(fs.OS{}, c.MetadataLogDir, func(string) bool { return true })
	if _, err := metaprops.Read(fs.OS{}, c.MetadataLogDir); errors.Is(err, fs.ErrNotExist) && second == nil {
		cluster, mode := "ID", " -no-initial-controllers"
		for _, dir := range slices.Concat(from, c.LogDirs) {
			if p, err := metaprops.Read(fs.OS{}, dir); err == nil && p.ClusterID != "" {
				cluster = shellWord(p.ClusterID)
			}
		}
		if len(c.Voters) > 0 {
			mode = ""
		}
		command := "kraftd format"
		if c.File != config.Environment {
			command += " -config " + shellWord(c.File)
		}
		return fmt.Errorf("%s is not formatted: check that the right volume is mounted, and if it is new, run %s -cluster-id %s -ignore-formatted%s",
			c.MetadataLogDir, command, cluster, mode)
	}
	if info, err := os.Stat(c.MetadataLogDir); err == nil && !dryRun && os.Geteuid() == 0 {
		if owner := info.Sys().(*syscall.Stat_t).Uid; owner != 0 {
			return fmt.Errorf("%s belongs to user %d, who could not read files written by root: run this command as that user", c.MetadataLogDir, owner)
		}
	}
	return nil
}

var plainWord = regexp.MustCompile(`^[\w./:@+,-]+$`)

// shellWord quotes s for a POSIX shell.
func shellWord(s string) string {
	if plainWord.MatchString(s) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

func parseNumber(s string) (int32, error) {
	n, err := strconv.ParseUint(strings.TrimSpace(s), 10, 31)
	if err != nil {
		return 0, fmt.Errorf("%q is not a number from 0 to 2147483647", s)
	}
	return int32(n), nil
}

func appendIDs(ids *[]int32) func(string) error {
	return func(s string) error {
		for item := range strings.SplitSeq(s, ",") {
			id, err := parseNumber(item)
			if err != nil {
				return err
			}
			*ids = append(*ids, id)
		}
		return nil
	}
}

func parseNewVoters(s string) (voters []node.Voter, err error) {
	for item := range strings.SplitSeq(s, ",") {
		text, addr, _ := strings.Cut(strings.TrimSpace(item), "@")
		id, err := parseNumber(text)
		if err != nil {
			return nil, err
		}
		v := node.Voter{ID: core.ReplicaID(id), Addr: addr}
		if host, _ := v.HostPort(); addr != "" && host == "" {
			at := strings.LastIndexByte(addr, ':')
			directory, err := metaprops.ParseDirectoryID(addr[at+1:])
			if err != nil || at < 0 {
				return nil, fmt.Errorf("%q is not ID@HOST:PORT or ID@HOST:PORT:DIRECTORY_ID", item)
			}
			v.Addr, v.Directory = addr[:at], core.DirectoryID(directory)
		}
		voters = append(voters, v)
	}
	return voters, nil
}
