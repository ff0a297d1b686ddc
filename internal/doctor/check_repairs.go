package doctor

// This file changes the advice for damage that kraftd repairs by itself.

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var _ = register(check{order: 260, run: (*checker).awaitRepairs})

// awaitRepairs replaces the advice for damaged files that a running kraftd repairs by itself.
func (c *checker) awaitRepairs() {
	damage := []diagnosis.Cause{diagnosis.DamagedFile, diagnosis.DamagedSegment, diagnosis.DamagedSnapshot, diagnosis.DamagedState}
	for i := range c.report.Findings {
		f := &c.report.Findings[i]
		if !slices.Contains(damage, f.Cause) || slices.ContainsFunc(f.Nodes, func(id int32) bool { return !c.repairsItself(id) }) {
			continue
		}
		if len(f.Nodes) > 0 || slices.ContainsFunc(c.live, reportsDamage) {
			f.Advice = "Keep the node and the other voters running, and change none of its files. kraftd repairs them itself, unless quorate.repair.enable is false, " +
				`and then logs "the node has recovered". Until then, its log names what it waits for (docs/repair.md, "What a node reports").`
			f.Command = "grep -E 'is impaired|has recovered' LOG"
		}
	}
}

func reportsDamage(r Response) bool { return r.cause == diagnosis.DamagedFile }

// repairsItself reports whether a node is a kraftd that runs, or that has begun a repair.
func (c *checker) repairsItself(id int32) bool {
	if slices.ContainsFunc(c.live, func(r Response) bool { return reportsDamage(r) && c.nodeAt(r.Address) == id }) {
		return true
	}
	n := c.node(id)
	if n.log == nil {
		return n.floor.File != ""
	}
	return n.log.Kraftd && !n.log.Failed && !n.log.Stopped || c.repairsBeforeStart(n)
}

// repairsBeforeStart reports whether a node has reported damage since its last process ended. It logs its next start only
// after the repair.
func (c *cluster) repairsBeforeStart(n *node) bool {
	if n.log == nil || !n.log.Kraftd || !n.log.Stopped && !n.log.Failed {
		return false
	}
	var repairs, ended time.Time
	for _, s := range c.logs.Signs {
		switch {
		case s.Node != n.id:
		case s.Fatal, s.Kind == timeline.Stopped:
			ended = s.Last
		case s.Kind == timeline.Reported && s.Cause == diagnosis.DamagedFile && s.Ongoing && s.Last.After(repairs):
			repairs = s.Last
		}
	}
	return repairs.After(ended)
}
