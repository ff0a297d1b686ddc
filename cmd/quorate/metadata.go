package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/traces/metadatalog"
)

func newMetadata() *cobra.Command {
	cmd := &cobra.Command{Use: "metadata", Short: "Analyze the metadata log of a Kafka cluster"}
	cmd.AddCommand(newMetadataCheck())
	return cmd
}

func newMetadataCheck() *cobra.Command {
	var format, file string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "check DIR|FILE|ARCHIVE...",
		Short: "Show partition leadership changes and check them against the specification",
		Long: `Show who led the partitions of a cluster, check that its controllers followed the rules,
and report damaged files.

Every controller and broker of Kafka 4 has the log in __cluster_metadata-0, below log.dirs
or metadata.log.dir. Name that directory, one above it, a zip or tar archive of either, or
its segments (.log) and snapshots (.checkpoint), which may be compressed with gzip, bzip2
or zstd. The copies of several nodes are compared.

Exit codes: 0 accepted, 1 a rule is broken or committed records are lost, 2 no log, or a
damaged or unreadable file.`,
		Example: `  quorate metadata check /var/lib/kafka/data
  quorate metadata check -format html -o cluster.html controller-1 controller-2 controller-3`,
		Args: some("metadata check: which log? Give the directory __cluster_metadata-0 of a controller or broker, or one above it"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if asJSON {
				format = "json"
			}
			write := map[string]func(*metadatalog.Report, io.Writer) error{
				"text": (*metadatalog.Report).WriteText, "html": (*metadatalog.Report).WriteHTML,
				"json": func(r *metadatalog.Report, w io.Writer) error {
					e := json.NewEncoder(w)
					e.SetIndent("", "  ")
					return e.Encode(r)
				},
			}[format]
			if write == nil {
				return fmt.Errorf("metadata check: -format %s: use text, json or html", format)
			}
			r, err := metadatalog.Check(args...)
			if err != nil {
				return err
			}
			if err := writeTo(cmd.OutOrStdout(), file, func(w io.Writer) error { return write(r, w) }); err != nil {
				return err
			}
			switch {
			case r.Rejected():
				return command.Violated
			case len(r.Damage) > 0:
				return fmt.Errorf("%s is damaged: %s", r.Damage[0].File, r.Damage[0].Problem)
			case len(r.Unread) > 0:
				return errors.New(r.Unread[0])
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&format, "format", "text", "text, json, or html (a page with a timeline)")
	f.BoolVar(&asJSON, "json", false, "short for -format json")
	f.StringVarP(&file, "output", "o", "", "write to this file")
	command.Complete(cmd, "format", command.Fixed("text", "json", "html"))
	return cmd
}

// writeTo writes to a file, or to w if none is named.
func writeTo(w io.Writer, file string, write func(io.Writer) error) error {
	if file == "" {
		return write(w)
	}
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}
