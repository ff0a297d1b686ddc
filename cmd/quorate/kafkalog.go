package main

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/traces/kafkalog"
)

func newKafkaLog() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "kafka-log FILE|DIR...",
		Short: "Build a timeline of a Kafka quorum from its controller logs",
		Long: `Tell what happened to a quorum of Apache Kafka, by its controllers' logs: elections, leaders
and times without one, who was not reached, and the first thing that went wrong.

The logs may be of any level, also as Kafka writes them by default, and may begin at any time.
They may be those of some nodes only, in any layout, as files or as what a collector has made
of them; packed, rotated, in any order. A folder is searched for logs.

` + "`quorate trace check -kafka-log`" + ` says whether what the controllers did was right, for which it
needs logs at TRACE (docs/kafka-logs.md).

Exit codes: 0 told, 2 a file that cannot be read, or no line about a quorum.`,
		Example: `  quorate kafka-log server-1.log server-2.log server-3.log
  quorate kafka-log /var/log/kafka
  kubectl logs my-cluster-controller-3 | quorate kafka-log -`,
		Args: some("kafka-log: which logs? Give those of all controllers, or their folder"),
		RunE: func(cmd *cobra.Command, args []string) error {
			account, err := kafkalog.Tell(args...)
			if account == nil || !account.Tells() {
				return err
			}
			w := cmd.OutOrStdout()
			if asJSON {
				return errors.Join(json.NewEncoder(w).Encode(account), err)
			}
			_, wrong := fmt.Fprint(w, account.Text())
			return errors.Join(wrong, err)
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print it as an object of JSON")
	return cmd
}
