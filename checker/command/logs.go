package command

// This file opens and validates the JSON logs of the command replay.

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/internal/conform"
	"github.com/quorate/quorate/internal/shared/charset"
)

// openLogs opens files. The caller must call closeAll, even after an error.
func openLogs(names []string) (logs []conform.Log, closeAll func(), err error) {
	var files []*os.File
	closeAll = func() {
		for _, f := range files {
			f.Close()
		}
	}
	for _, name := range names {
		f, err := os.Open(name)
		if err != nil {
			return nil, closeAll, err
		}
		files, logs = append(files, f), append(logs, conform.Log{Name: name, Reader: charset.NewReader(f)})
	}
	return logs, closeAll, nil
}

// refuseFlags returns an error if a flag was given that does not apply to this kind of input.
func refuseFlags(cmd *cobra.Command, input string, names ...string) error {
	for _, name := range names {
		if cmd.Flags().Changed(name) {
			return fmt.Errorf("-%s does not apply to %s", name, input)
		}
	}
	return nil
}

// validateLogs implements the replay command for JSON lines.
func (f *runFlags) validateLogs(cmd *cobra.Command, model checker.Runnable, logs []conform.Log, o conform.Options) error {
	if err := refuseFlags(cmd, "JSON lines", "vars", "ignore-actions"); err != nil {
		return err
	}
	r, err := ask.ValidateLogs(Context(cmd), model, logs, o)
	if err != nil {
		return err
	}
	err = f.output.show(r, nil, func(w io.Writer) error {
		_, err := fmt.Fprint(w, r)
		return err
	})
	if err != nil {
		return err
	}
	return f.output.End(exitCodes[r.Verdict])
}

var exitCodes = map[conform.Verdict]Verdict{conform.Accepted: Holds, conform.Rejected: Violated, conform.NoVerdict: Limit}
