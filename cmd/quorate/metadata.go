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
		Use:   "check DIR|FILE...",
		Short: "Show partition leadership changes and check them against the specification",
		Long: `Say who led the partitions of a cluster, and whether its controllers kept the rules.

Every controller and broker of Kafka 4 has the log in __cluster_metadata-0, below log.dirs
or metadata.log.dir. Name that directory, or one above it, or its files: segments (.log)
and snapshots (.checkpoint), also packed by gzip or zstd. Name the directories of several
controllers, and their copies are compared.

Exit codes: 0 accepted, 1 a rule is broken, 2 no log, or one that cannot be read.`,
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
				return fmt.Errorf("metadata check: -format %s: there are text, json and html", format)
			}
			r, err := metadatalog.Check(args...)
			if err != nil {
				return err
			}
			if err := writeTo(cmd.OutOrStdout(), file, func(w io.Writer) error { return write(r, w) }); err != nil {
				return err
			}
			if !r.Accepted() {
				return command.Violated
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&format, "format", "text", "text, json, or html: a page with a picture")
	f.BoolVar(&asJSON, "json", false, "the same as -format json")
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
