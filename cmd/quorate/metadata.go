package main

// This file has the command metadata check, which prints the report of package metadatalog and turns it into an exit
// code.

import (
	"errors"
	"fmt"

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
	var out reportFlags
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
damaged or unreadable file, 3 no verdict: records are missing and no snapshot replaces them,
or they are of a newer Kafka.`,
		Example: `  quorate metadata check /var/lib/kafka/data
  quorate metadata check -format html -o cluster.html controller-1 controller-2 controller-3`,
		Args: atLeastOne("metadata check: no log given: name the __cluster_metadata-0 directory of a controller or broker, or a parent directory"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := out.validate("metadata check"); err != nil {
				return err
			}
			r, err := metadatalog.Check(args...)
			if err != nil {
				return err
			}
			if err := out.write(cmd, r); err != nil {
				return err
			}
			switch {
			case r.Rejected():
				return command.Violated
			case len(r.Damage) > 0:
				return fmt.Errorf("%s is damaged: %s", r.Damage[0].File, r.Damage[0].Problem)
			case len(r.Unread) > 0:
				return errors.New(r.Unread[0])
			case len(r.Unchecked) > 0:
				fmt.Fprintln(cmd.ErrOrStderr(), "quorate: no verdict: add the missing segments, or a snapshot that replaces them")
				return command.Limit
			case r.Newer:
				fmt.Fprintln(cmd.ErrOrStderr(), "quorate: no verdict: the log has records of a newer Kafka: use a version of quorate that knows them")
				return command.Limit
			}
			return nil
		},
	}
	out.register(cmd)
	return cmd
}
