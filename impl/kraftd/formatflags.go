package kraftd

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/format"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

// formatFlags are the flags of kraftd format.
type formatFlags struct {
	file, cluster, release, initial string
	ignore, standalone, noInitial   bool
	features, credentials           []string
}

// FormatCommand returns the command kraftd format.
func FormatCommand() *cobra.Command {
	var f formatFlags
	cmd := &cobra.Command{
		Use: "format", Short: "Format a node's storage directories",
		Long: `Formats a node's log directories, as kafka-storage format of Kafka 4.4 does.

Each directory gets a meta.properties with the cluster id, the node id and a new directory id. All
nodes of a cluster need the same cluster id. A controller also gets the zero checkpoint, which holds
the feature levels and credentials that the first leader writes to the log (KIP-1170).

Without --config, the settings come from KAFKA_ variables and the id from CLUSTER_ID, as in Kafka's
container image. A controller without controller.quorum.voters needs one flag for a dynamic quorum.

Nothing is written if a directory is in use, or belongs to another node or cluster.`,
		Example: `  kraftd format --config node1.properties --cluster-id $(kraftd random-uuid)
  kraftd format --config node2.properties --cluster-id $id --no-initial-controllers`,
		Args: cmdline.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	cmdline.Group(cmd, "Flags", func(s *pflag.FlagSet) {
		s.StringVarP(&f.file, "config", "c", "", "the node's configuration `FILE`")
		s.StringVarP(&f.cluster, "cluster-id", "t", "", "the cluster's `ID`")
		s.BoolVarP(&f.ignore, "ignore-formatted", "g", false, "skip directories that are already formatted, instead of failing")
	})
	cmdline.Group(cmd, "Dynamic quorum", func(s *pflag.FlagSet) {
		s.BoolVarP(&f.standalone, "standalone", "s", false, "make this node the only voter")
		s.StringVarP(&f.initial, "initial-controllers", "I", "", "the initial `VOTERS`, as id@host:port:directory,...; must be the same on all nodes")
		s.BoolVarP(&f.noInitial, "no-initial-controllers", "N", false, "this node will join an existing quorum")
	})
	cmdline.Group(cmd, "Initial metadata", func(s *pflag.FlagSet) {
		s.StringVarP(&f.release, "release-version", "r", "", "use the feature levels of this `RELEASE`, such as 4.4 or 4.4-IV2 (default: the latest)")
		s.StringArrayVarP(&f.features, "feature", "f", nil, "set a feature's level, as `NAME=LEVEL` (repeatable)")
		s.StringArrayVarP(&f.credentials, "add-scram", "S", nil, "add a `CREDENTIAL`, such as SCRAM-SHA-256=[name=alice,password=secret] (repeatable)")
	})
	return cmd
}

// LoadConfig reads the configuration of a command from a file or, without one, from the environment. h may be nil.
func LoadConfig(h *host.Host, file string) (*config.Config, error) {
	c, err := config.LoadOn(h, file, h.OrOS().Environ(), nil)
	if errors.Is(err, config.ErrNoEnvironment) {
		return nil, cmdline.Usagef("-config is required")
	} else if err != nil {
		return nil, cmdline.Usagef("%w", err)
	}
	return c, nil
}

func (f *formatFlags) run(cmd *cobra.Command) error {
	h := host.FromContext(cmd.Context())
	if f.file == "" && f.cluster == "" {
		f.cluster = config.ClusterID(h.OrOS().Environ())
	}
	// An empty value is probably a script's unset variable, and a cluster cannot take back a version that is too high.
	for _, name := range []string{"release-version", "initial-controllers"} {
		if flag := cmd.Flag(name); flag.Changed && flag.Value.String() == "" {
			return cmdline.Usagef("-%s is empty", name)
		}
	}
	if strings.TrimSpace(f.cluster) != f.cluster || strings.ContainsFunc(f.cluster, func(r rune) bool { return r < ' ' }) {
		return cmdline.Usagef("-cluster-id %q has leading or trailing white space, or control characters", f.cluster)
	}
	c, err := LoadConfig(h, f.file)
	if err != nil {
		return err
	}
	warn := func(text string) { cmd.PrintErrf("kraftd format: warning: %s\n", text) }
	for _, w := range c.Warnings {
		warn(w)
	}
	o, err := f.options(c)
	if err != nil {
		return cmdline.Usagef("%w", err)
	}
	return Format(c, o, cmd.OutOrStdout(), warn)
}

// options combines the flags with the configuration.
func (f *formatFlags) options(c *config.Config) (format.Options, error) {
	o, err := FormatOptions(c, f.cluster, f.standalone)
	if err != nil {
		return o, err
	}
	o.NoInitial, o.IgnoreFormatted, o.Release = f.noInitial, f.ignore, cmp.Or(f.release, o.Release)
	if f.initial != "" {
		if o.Initial, err = format.ParseVoters(f.initial, c.ControllerListeners[0]); err != nil {
			return o, fmt.Errorf("-initial-controllers %w", err)
		}
	}
	for _, text := range f.features {
		name, level, err := format.ParseFeature(text)
		if err != nil {
			return o, fmt.Errorf("-feature %w", err)
		}
		if o.Features == nil {
			o.Features = map[string]int16{}
		}
		if before, ok := o.Features[name]; ok && before != level {
			return o, fmt.Errorf("-feature %s is given twice, as %d and %d", name, before, level)
		}
		o.Features[name] = level
	}
	for _, text := range f.credentials {
		credential, err := format.ParseCredential(text)
		if err != nil {
			return o, fmt.Errorf("-add-scram %w", err)
		}
		o.Credentials = append(o.Credentials, credential)
	}
	return o, nil
}
