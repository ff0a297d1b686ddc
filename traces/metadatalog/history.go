package metadatalog

// This file records the history of the partitions that have a violation.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/spec/designs/leadership"
)

// watch records the history of some partitions and their brokers. A log is read once without a watch,
// and again with one if there are violations, so memory does not grow with the log. A nil watch is empty.
type watch struct {
	of map[key]*history
}

type key struct {
	topic records.UUID
	index int32
}

type history struct {
	lines []string
	// on lists the brokers whose events are included.
	on *placement
}

// maxHistory is the number of lines in a history.
const maxHistory = 14

func (w *watch) changed(j *validator, p *partition, why string) {
	s := w.of[key{p.topic.id, p.index}]
	if s == nil {
		return
	}
	s.on = p.on
	s.add(j.now, "%s: %s", why, p.text())
}

func (w *watch) happened(j *validator, b *broker, what string) {
	for _, s := range w.of {
		if s.on == nil || s.on.at(b.id) != leadership.None {
			s.add(j.now, "broker %d %s", b.id, what)
		}
	}
}

func (s *history) add(at place, format string, args ...any) {
	s.lines = append(s.lines, fmt.Sprintf("offset %d, %s: ", at.Offset, clock(at.Time))+fmt.Sprintf(format, args...))
	if len(s.lines) > 4*maxHistory {
		s.lines = slices.Delete(s.lines, 0, 3*maxHistory)
	}
}

func (w *watch) history(p *partition) []string {
	if w == nil || p == nil {
		return nil
	}
	s := w.of[key{p.topic.id, p.index}]
	if s == nil {
		return nil
	}
	return slices.Clone(s.lines[max(0, len(s.lines)-maxHistory):])
}

// text formats the state of a partition.
func (p *partition) text() string {
	parts := []string{"no leader"}
	if p.Leader != leadership.None {
		parts[0] = fmt.Sprintf("leader %d", p.on.id(p.Leader))
	}
	parts = append(parts, fmt.Sprintf("leader epoch %d", p.LeaderEpoch), fmt.Sprintf("ISR %v", p.on.ids(p.ISR)))
	for _, x := range []struct {
		name string
		set  leadership.Set
	}{{"ELR", p.ELR}, {"adding", p.Adding}, {"removing", p.Removing}} {
		if x.set != 0 {
			parts = append(parts, fmt.Sprintf("%s %v", x.name, p.on.ids(x.set)))
		}
	}
	if p.Recovering == 1 {
		parts = append(parts, "recovering")
	}
	return strings.Join(parts, ", ")
}
