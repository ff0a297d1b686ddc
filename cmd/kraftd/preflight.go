package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/kraftd/internal/preflight"
	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

func newPreflight() *cobra.Command {
	var file string
	var overrides, principals []string
	var asJSON bool
	cmd := &cobra.Command{
		Use: "preflight", Short: "Check whether kraftd can replace a Kafka controller",
		Long: `Reads a Kafka controller's configuration, keys and metadata log, and lists what kraftd would refuse
or treat differently. It changes nothing and connects to nothing, so the controller may be running.

Run it on each controller, as the user and with the environment that kraftd will have: KAFKA_OPTS
may name the JAAS file. In a container, give --config the properties file that the image writes
(docs/containers.md). Without --config, the settings come from KAFKA_ variables.

Exit codes: 0 the swap is safe, 1 it is not, or that cannot be established, 2 invalid usage.`,
		Example: `  kraftd preflight --config /opt/kafka/config/controller.properties
  kraftd preflight --config server.properties --principal User:controller --principal User:broker`,
		Args: cmdline.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, errs := config.Inspect(file, os.Environ(), overrides)
			if c == nil && errors.Is(errs[0], config.ErrNoEnvironment) {
				return usagef("-config is required")
			} else if c == nil {
				return usagef("%w", errs[0])
			}
			r := preflight.Check(c, errs, principals)
			var err error
			if asJSON {
				err = json.NewEncoder(cmd.OutOrStdout()).Encode(r)
			} else {
				err = printReport(cmd.OutOrStdout(), r)
			}
			if err == nil && !r.Safe {
				return cmdline.Exit{Code: cmdline.Failed}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "the controller's configuration `FILE`")
	cmd.Flags().StringArrayVar(&overrides, "override", nil, "replace a setting, as `KEY=VALUE` (repeatable)")
	cmd.Flags().StringArrayVar(&principals, "principal", nil, "a `PRINCIPAL` that connects to the controllers; give all of them to check super.users against this list (repeatable)")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the report as JSON")
	return cmd
}

func printReport(w io.Writer, r *preflight.Report) error {
	var b strings.Builder
	section := func(title string, items []string) {
		if len(items) > 0 {
			fmt.Fprintf(&b, "%s:\n  - %s\n\n", title, strings.Join(items, "\n  - "))
		}
	}
	section("Blockers", r.Blockers)
	section("Differences", r.Differences)
	if len(r.Ignored) > 0 {
		section("Keys without effect", []string{strings.Join(r.Ignored, ", ")})
	}
	section("Checked", r.Checked)
	if r.Safe {
		b.WriteString("SAFE: kraftd can replace this controller.\n")
	} else {
		b.WriteString("NOT SAFE: resolve the blockers, then run this check again.\n")
	}
	_, err := io.WriteString(w, b.String())
	return err
}
