package command

// This file decides when and how a search reports its progress.

import (
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
)

// Progress controls progress reports. By default, a long run reports continuously on a terminal, and elsewhere
// prints one line a minute so that a log shows that it is alive.
type Progress struct{ on bool }

// Register adds the flag.
func (p *Progress) Register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&p.on, "progress", false, "report progress every second on standard error (default: after a few seconds on a terminal, once a minute elsewhere)")
}

// Options returns checker options with only the progress fields set.
func (p *Progress) Options(cmd *cobra.Command) checker.Options {
	const long, seldom = 3 * time.Second, time.Minute
	w := cmd.ErrOrStderr()
	terminal := isTerminal(w)
	switch {
	case cmd.Flags().Changed("progress") && !p.on:
		return checker.Options{}
	case !p.on && !terminal:
		return checker.Options{Progress: w, ProgressEvery: seldom}
	case p.on:
		return checker.Options{Progress: w, ProgressInPlace: terminal}
	default:
		return checker.Options{Progress: w, ProgressInPlace: true, ProgressAfter: long}
	}
}

// isTerminal reports whether w is a terminal.
func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok || os.Getenv("TERM") == "dumb" {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && f.Name() != os.DevNull
}
