package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/history"
	"github.com/quorate/quorate/traces/judge"
)

// contradicts is the verdict on a linearizable history that its run's traces rule out.
const contradicts = "contradicts the traces"

// tracesBeside returns the traces in the directory of a history, or nil.
func tracesBeside(path string) (*traces.Recording, error) {
	dir := filepath.Dir(path)
	entries, err := os.ReadDir(dir)
	if !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return strings.HasPrefix(e.Name(), "node-") }) {
		return nil, err
	}
	runs, err := traces.Recordings(dir)
	for _, run := range runs {
		if filepath.Clean(run.Name) == dir {
			return &run, nil
		}
	}
	return nil, err
}

// matchTraces compares a linearizable history with the traces beside it, and returns the verdict on both.
func (r *historyReport) matchTraces(path string, h *history.History, log []history.Record) linear.Verdict {
	run, err := tracesBeside(path)
	if run != nil {
		r.Traces, err = judge.MatchHistory(run.Inputs, h, log)
	}
	switch {
	case err != nil: // quorate trace check judges the traces themselves
		r.NotMatched = err.Error()
	case r.Traces == nil:
	case r.Traces.Verdict == traces.Rejected:
		r.Verdict, r.Why = contradicts, r.Traces.Why+". The history is from another run, or a node has answered wrongly"
		return linear.NotLinearizable
	case r.Traces.Verdict == traces.Undecided:
		r.Verdict, r.Why = linear.Undecided.String(), "the history may be from another run: "+r.Traces.Why
		return linear.Undecided
	}
	return linear.Linearizable
}

// basis says what the verdict on a linearizable history of a log rests on.
func (r *historyReport) basis() string {
	text := r.Name + ": " + restsOn(r.Known)
	if m := r.Traces; m != nil {
		text += fmt.Sprintf("; the traces confirm the offsets of %d of %d acknowledged appends", m.Confirmed, m.Acknowledged)
	}
	return text + r.notMatchedText()
}

func restsOn(answered int) string {
	if answered == 1 {
		return "the verdict rests on 1 answered operation"
	}
	return fmt.Sprintf("the verdict rests on %d answered operations", answered)
}

func (j *commonReport) notMatchedText() string {
	if j.NotMatched == "" {
		return ""
	}
	return "; not compared with the traces beside it: " + j.NotMatched
}
