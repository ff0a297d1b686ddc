package kafkatest

// This file records what has happened in a run, for its report.

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/kafkatest/judge"
)

// Story is the record of a run.
type Story struct {
	nodes   int
	entries []judge.Entry
	notes   []note
}

// note is a command or a finding in a story. It precedes the entry with the given index.
type note struct {
	before int
	time   int64
	text   string
}

func (c *cluster) note(text string) {
	if c.lab.Record {
		c.notes = append(c.notes, note{len(c.judge.Story), c.now, text})
	}
}

// walk visits the notes and entries in order.
func (s *Story) walk(onNote func(note), onEntry func(int, *judge.Entry)) {
	notes := s.notes
	for i := 0; i <= len(s.entries); i++ {
		for ; len(notes) > 0 && notes[0].before == i; notes = notes[1:] {
			onNote(notes[0])
		}
		if i < len(s.entries) {
			onEntry(i, &s.entries[i])
		}
	}
}

// Text returns the commands, the findings, and the steps that changed a role, a log or a commit. With all, it has every
// action of the specification.
func (s *Story) Text(all bool) string {
	var b strings.Builder
	line := func(time int64, text string) {
		fmt.Fprintf(&b, "%8.3f  %s\n", float64(time)/1000, strings.ReplaceAll(text, "\n", "\n            "))
	}
	s.walk(func(n note) { line(n.time, n.text) }, func(_ int, e *judge.Entry) {
		if all {
			line(e.Time, strings.TrimRight(fmt.Sprintf("  node %d: %s  %s", e.Node, e.Action, e.Received), " "))
		}
		if e.Sentence != "" {
			line(e.Time, "  "+e.Sentence)
		}
	})
	return b.String()
}

// maxDrawn is the number of steps in a diagram.
const maxDrawn = 120

// Diagram returns the steps of Text that led to a finding, with the messages that caused them.
func (s *Story) Diagram(f *Finding) report.Behaviour {
	b := report.Behaviour{Title: f.Kind, Bad: true, Verdict: strings.Split(f.Text, "\n"), Legend: "messages that changed nothing are omitted"}
	for id := 1; id <= s.nodes; id++ {
		b.Processes = append(b.Processes, fmt.Sprint("node ", id))
	}
	received := map[int]bool{}
	for _, e := range s.entries {
		if e.Sentence != "" && e.Time <= f.Time {
			received[e.Sender] = true
		}
	}
	receiver := map[int]int{}
	for _, e := range s.entries {
		receiver[e.Sender] = int(e.Node) - 1
	}
	state := map[int32][]contract.Field{}
	add := func(step report.TraceStep) {
		for _, id := range slices.Sorted(maps.Keys(state)) {
			step.Fields = append(step.Fields, state[id]...)
		}
		b.Trace = append(b.Trace, step)
	}
	add(report.TraceStep{Process: -1})
	s.walk(func(n note) {
		if command, ok := strings.CutPrefix(n.text, "> "); ok && n.time <= f.Time && !strings.HasPrefix(command, "run ") {
			add(report.TraceStep{Process: -1, Actor: "script", Step: command})
		}
	}, func(i int, e *judge.Entry) {
		state[e.Node] = e.Fields
		if e.Time > f.Time || e.Sentence == "" && !received[i] {
			return
		}
		step := report.TraceStep{Process: int(e.Node) - 1, Actor: b.Processes[e.Node-1], Step: e.Action, Sentence: e.Sentence}
		if e.Sentence != "" {
			step.Message = e.Received
		}
		if received[i] {
			step.Sends = []report.Sent{{Message: e.Sent, To: receiver[i]}}
		}
		add(step)
	})
	if omitted := len(b.Trace) - 1 - maxDrawn; omitted > 0 {
		b.Trace = b.Trace[omitted:]
		b.Trace[0] = report.TraceStep{Process: -1, Fields: b.Trace[0].Fields}
		b.Legend += fmt.Sprintf("; the drawing begins at step %d", omitted+1)
	}
	return b
}
