package command

// This file omits variables from a printed behaviour.

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/report"
)

// hiding is the flag -hide.
type hiding struct {
	names   []string
	matched []string
	known   []string // the variables of the behaviours so far
}

func (h *hiding) register(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&h.names, "hide", nil,
		"omit these variables from text and diagrams: a field such as log, a process such as n0, or n0.log")
}

// apply hides the variables in a behaviour, and so in the result that shares its steps.
func (h *hiding) apply(trace []report.TraceStep) {
	if len(h.names) == 0 || len(trace) == 0 {
		return
	}
	h.matched = append(h.matched, report.Hide(trace, h.names)...)
	for _, f := range trace[len(trace)-1].Fields {
		if name := f.Path[strings.Index(f.Path, ".")+1:]; !slices.Contains(h.known, name) {
			h.known = append(h.known, name)
		}
	}
}

// warn reports the names that hid nothing. That is no error, since the search has ended and its verdict stands.
func (h *hiding) warn(w io.Writer, program string) {
	for _, name := range h.names {
		if len(h.known) > 0 && !slices.Contains(h.matched, name) {
			fmt.Fprintf(w, "%s: -hide: %v\n", program, report.Unknown("variable", name, h.known))
		}
	}
}
