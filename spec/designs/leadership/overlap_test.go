package leadership_test

import (
	"testing"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
	"github.com/stretchr/testify/require"
)

// This file refines the step Decide of pipeline_test.go, in which a decision sees all earlier ones. An ISR change may
// instead read an image that lacks earlier ISR changes of other partitions (impl/internal/controller/isr.go). It must still
// write the record that it would have written on the complete image.
//
// The metadata is one topic with two partitions, and one follower. A write that fails discards the run, as in the
// pipeline model, which also covers changes of the leader.

type topicState struct {
	Epochs [2]int // of the partitions
	Fenced bool   // the follower may not join an ISR
}

type operation uint8

const (
	alterFirst operation = iota // AlterPartition for partition 0
	alterSecond
	alterBoth
	fenceFollower
	operations
)

// partitions returns a bit for each partition that an AlterPartition request names, or 0 for any other operation.
func (o operation) partitions() uint8 {
	return [operations]uint8{alterFirst: 1, alterSecond: 2, alterBoth: 3}[o]
}

// change is the record of a decision. Read has the parts of the metadata on which the record and the response depend.
type change struct {
	Operation operation
	Read      topicState
}

func (m topicState) decide(o operation) change {
	switch o {
	case alterFirst:
		m.Epochs[1] = 0
	case alterSecond:
		m.Epochs[0] = 0
	}
	return change{o, m}
}

// with returns the metadata after some records.
func (m topicState) with(records ...change) topicState {
	for _, c := range records {
		changed := c.Operation.partitions()
		if c.Operation == fenceFollower {
			m.Fenced, changed = true, 3
		}
		for p := range m.Epochs {
			m.Epochs[p] += int(changed >> p & 1)
		}
	}
	return m
}

// decisionRun is the controller's latest run.
type decisionRun struct {
	Image     topicState
	Unapplied []change // submitted, and not in Image
	// ISRs, if not 0, has a bit for each partition, such that Unapplied changes only the ISRs of those.
	ISRs   uint8
	Failed bool
	// Incomplete is set if Unapplied lacks records. A decision that needs them waits until all are committed.
	Incomplete bool
}

type overlapState struct {
	Committed topicState
	Waiting   []change // the run is current while it has any
	Run       decisionRun
	Running   []change // the decision that holds the queue's lock, if any
	Changed   uint8    // the run's ISRs after that decision
	Decisions int
}

// stateFor prepares the run for a decision. It returns false if the decision must wait.
func (s *overlapState) stateFor(named uint8, mutation string) bool {
	r, current := &s.Run, len(s.Waiting) > 0
	overlaps := named != 0 || mutation == "any-decision-overlaps"
	disjoint := r.ISRs&named == 0 || mutation == "same-partition-overlaps"
	if r.Failed && mutation != "failed-run-is-extended" || r.ISRs == 0 || !overlaps || !disjoint {
		if current && r.Incomplete && mutation != "incomplete-run-catches-up" {
			return false
		} else if current {
			*r = decisionRun{Image: r.Image.with(r.Unapplied...)}
		} else {
			*r = decisionRun{Image: s.Committed}
		}
		if named == 0 {
			s.Changed = 0
			if mutation == "overlaps-any-decision" {
				s.Changed = 1 << len(r.Image.Epochs)
			}
			return true
		}
	}
	r.Failed = false
	if s.Changed = r.ISRs | named; mutation == "earlier-partitions-forgotten" {
		s.Changed = named
	}
	return true
}

func overlapModel(mutation string) *model.Model[overlapState] {
	const maxDecisions = 4
	m := model.New("overlap", overlapState{}).Strict()
	model.Action(m, "Decide", model.Range[operation](int(operations)), func(s *overlapState, o operation) bool {
		if len(s.Running) > 0 || s.Decisions == maxDecisions || !s.stateFor(o.partitions(), mutation) {
			return false
		}
		s.Running, s.Decisions = []change{s.Run.Image.decide(o)}, s.Decisions+1
		return true
	})
	m.Action("Submit", func(s *overlapState) bool { // a run that has ended meanwhile becomes current again
		if len(s.Running) == 0 {
			return false
		}
		if !s.Run.Failed {
			s.Waiting = append(s.Waiting, s.Running...)
		}
		s.Run.Unapplied, s.Run.ISRs = append(s.Run.Unapplied, s.Running...), s.Changed
		s.Running, s.Changed = nil, 0
		return true
	})
	m.Action("Forget", func(s *overlapState) bool { // the run has grown too large to keep its records
		if len(s.Run.Unapplied) == 0 || len(s.Running) > 0 {
			return false
		}
		s.Run.Unapplied, s.Run.Incomplete = nil, true
		return true
	})
	m.Action("Commit", func(s *overlapState) bool {
		if len(s.Waiting) == 0 {
			return false
		}
		s.Committed, s.Waiting = s.Committed.with(s.Waiting[0]), s.Waiting[1:]
		return true
	})
	m.Action("Fail", func(s *overlapState) bool {
		if len(s.Waiting) == 0 {
			return false
		}
		s.Waiting, s.Run.Failed = nil, true
		return true
	})

	m.Invariant("Serial", func(s *overlapState) bool { // each record is the one that all earlier records call for
		for i, c := range s.Waiting {
			if c != s.Committed.with(s.Waiting[:i]...).decide(c.Operation) {
				return false
			}
		}
		return true
	})
	m.Invariant("RunIsComplete", func(s *overlapState) bool {
		return len(s.Waiting) == 0 || s.Run.Incomplete || s.Run.Image.with(s.Run.Unapplied...) == s.Committed.with(s.Waiting...)
	})
	m.AtEnd("AllEnd", func(s *overlapState) bool { return s.Decisions == maxDecisions && len(s.Waiting)+len(s.Running) == 0 })
	m.Reachable("Overlapped", func(s *overlapState) bool { return len(s.Run.Unapplied) == 2 && len(s.Waiting) == 2 })
	m.Reachable("OverlappedAfterRunEnded", func(s *overlapState) bool {
		return len(s.Running) > 0 && len(s.Run.Unapplied) > 0 && len(s.Waiting) == 0 && !s.Run.Failed
	})
	return m
}

func TestOverlap(t *testing.T) {
	modeltest.Check(t, overlapModel(""))
}

func TestOverlapMutations(t *testing.T) {
	for _, mutation := range []string{
		"same-partition-overlaps", "earlier-partitions-forgotten", "any-decision-overlaps", "overlaps-any-decision",
		"failed-run-is-extended", "incomplete-run-catches-up",
	} {
		_, err := overlapModel(mutation).Check(checker.Options{Workers: 1, Properties: []string{"Serial"}})
		require.ErrorContains(t, err, "violates Serial", mutation)
	}
}
