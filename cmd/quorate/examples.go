package main

// This file has the command examples, which writes the embedded sample files, so that the examples of the help work
// without a clone.

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/docs/models"
	"github.com/quorate/quorate/traces/recorded"
)

// examples holds the files that the help examples use, keyed by directory.
var examples = map[string]fs.FS{"docs/models": models.Files, "traces/recorded": recorded.Files}

func newExamples() *cobra.Command {
	return &cobra.Command{
		Use:   "examples [DIR]",
		Short: "Write the sample files used in the help examples",
		Long: `Write the sample files that the help examples use: models in docs/models, and recorded
runs in traces/recorded. They go below DIR, by default the current directory. Existing
files are not overwritten.

The runs real-20 and five-2 are recordings as nodes write them. The others are traces of the
core's simulator and of earlier releases.`,
		Example: `  quorate examples
  quorate trace check traces/recorded/five-2
  quorate history check traces/recorded/real-20`,
		Args:    cobra.MaximumNArgs(1),
		GroupID: command.GroupOther,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, at := range slices.Sorted(maps.Keys(examples)) {
				dir := filepath.Join(append(args, filepath.FromSlash(at))...)
				if _, err := os.Stat(dir); err == nil {
					fmt.Fprintf(cmd.OutOrStdout(), "%s is there already\n", dir)
					continue
				}
				// Write to a temporary directory first, since a partial copy would later count as complete.
				part := dir + ".part"
				err := errors.Join(os.RemoveAll(part), os.CopyFS(part, examples[at]))
				if err == nil {
					err = os.Rename(part, dir)
				}
				if err != nil {
					return errors.Join(err, os.RemoveAll(part))
				}
				fmt.Fprintln(cmd.OutOrStdout(), dir)
			}
			return nil
		},
	}
}
