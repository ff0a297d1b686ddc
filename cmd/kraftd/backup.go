package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/impl/recovery"
)

func newBackup() *cobra.Command {
	var file, out, verify string
	cmd := &cobra.Command{
		Use: "backup", Short: "Copy a running node's metadata log, or verify such a copy",
		Long: `Copies the metadata log of a node, which may be running, to a new directory, and verifies the
copy. The node may be a controller or a broker, of Kafka or of kraftd. The copy holds the
cluster's secrets. Restore it with kraftd recover --from DIR. See docs/recovery.md.

Exit codes: 0 the backup is intact, 1 it is damaged or was not made, 2 invalid usage.`,
		Example: `  kraftd backup --config node1.properties --out backups/monday
  kraftd backup --verify backups/monday`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 || (out == "") == (verify == "") {
				return usagef("specify either -config and -out, or -verify")
			}
			return backup(file, out, verify, cmd.OutOrStdout())
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "the node's configuration `FILE` (default: the KAFKA_ variables)")
	cmd.Flags().StringVar(&out, "out", "", "the `DIR` for the backup, which must be new or empty")
	cmd.Flags().StringVar(&verify, "verify", "", "check every record of the backup in this `DIR`")
	return cmd
}

func backup(file, out, verify string, stdout io.Writer) error {
	c, err := backUpOrVerify(file, out, verify)
	if err != nil {
		return err
	}
	fmt.Fprintf(stdout, "%s is intact: offsets %d to %d, last epoch %d", c.Dir, c.Start, c.End, c.LastEpoch)
	if c.Topics >= 0 {
		fmt.Fprintf(stdout, ", topics: %d", c.Topics)
	}
	fmt.Fprintln(stdout)
	for _, note := range c.Notes {
		fmt.Fprintln(stdout, "note:", note)
	}
	return nil
}

func backUpOrVerify(file, out, verify string) (recovery.Copy, error) {
	if verify != "" {
		return recovery.Verify(verify)
	}
	_, cfg, err := loadNode(file)
	if err != nil {
		return recovery.Copy{}, err
	}
	return recovery.Backup(cfg, out)
}
