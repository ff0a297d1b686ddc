package main

// This file has trace import, which converts Kafka's logs to traces. trace degrade and trace shrink write their runs
// with it too.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/klauspost/compress/zstd"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/kafkalog"
)

func newTraceImport() *cobra.Command {
	cmd := &cobra.Command{Use: "import", Short: "Convert other programs' logs to traces"}
	cmd.AddCommand(newImportKafkaLog())
	return cmd
}

func newImportKafkaLog() *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "kafka-log -o DIR FILE...",
		Short: "Convert Kafka controller logs to traces",
		Long: `Convert the logs of Apache Kafka's controllers to traces. The logs need the output of the
logger org.apache.kafka.raft at TRACE, from the start of each process. They may be one file
for all nodes or separate files. Directories are searched, and the files of a node are
ordered by date. gzip, bzip2 and zstd files are decompressed.

The output directory gets node-N.ndjson.zst for each node, and a run.json that lists the
data that the logs lack. ` + "`quorate trace check DIR`" + ` validates it. Each event's step
is its line number in the log. To validate logs directly, with log lines in a rejection:
` + "`quorate trace check -kafka-log FILE...`" + `. See docs/test-kafka.md for the logger settings.

Exit codes: 0 read, 2 a line that cannot be read.`,
		Example: "  quorate trace import kafka-log -o out/kafka raft-1.log raft-2.log raft-3.log",
		Args:    atLeastOne("trace import kafka-log: no logs given"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == "" {
				return errors.New("trace import kafka-log needs an output directory: -o DIR")
			}
			log, err := kafkalog.Read(args...)
			if err != nil {
				return err
			}
			if err := writeRecording(out, "kafka-log", &log.Run, log.Events); err != nil {
				return err
			}
			w := cmd.OutOrStdout()
			for _, id := range slices.Sorted(maps.Keys(log.Events)) {
				fmt.Fprintf(w, "node %d: %d events\n", id, len(log.Events[id]))
			}
			for _, id := range log.Missing {
				fmt.Fprintf(w, "node %d: no log; the messages that others received from it are assumed to have been sent\n", id)
			}
			unknownLines(w, log)
			return nil
		},
	}
	cmd.Flags().StringVarP(&out, "output", "o", "", "the output directory, which must not already hold a run (required)")
	return cmd
}

// unknownLines reports the ids of replaced disks, and the lines that were skipped.
func unknownLines(w io.Writer, log *kafkalog.Log) {
	for _, id := range slices.Sorted(maps.Keys(log.Run.Kafka.NewDisks)) {
		fmt.Fprintf(w, "node %d with a new disk is validated as node %d\n", log.Run.Kafka.NewDisks[id], id)
	}
	for _, why := range log.LeftOut {
		fmt.Fprintf(w, "left out: %v\n", why)
	}
	for _, kind := range slices.Sorted(maps.Keys(log.Unknown)) {
		u := log.Unknown[kind]
		fmt.Fprintf(w, "skipped %d unrecognized lines of kind %q; the first is %s:%d\n", u.Count, kind, u.File, u.Line)
	}
}

// writeRecording writes a run: a file for each node, and run.json.
func writeRecording(dir, kind string, run *traces.Run, events map[int32][]event.Event) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	text, err := json.MarshalIndent(struct {
		Kind string `json:"kind"`
		*traces.Run
	}{kind, run}, "", "  ")
	if err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, traces.RunFile), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(append(text, '\n'))
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	for id, list := range events {
		if err := writeEvents(filepath.Join(dir, fmt.Sprintf("node-%d.ndjson.zst", id)), list); err != nil {
			return err
		}
	}
	return nil
}

func writeEvents(path string, list []event.Event) (err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	z, err := zstd.NewWriter(f, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return err
	}
	if err := event.NewWriter(z, list[0].Node).WriteGroup(list); err != nil {
		return err
	}
	return z.Close()
}
