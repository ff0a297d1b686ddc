package leadership_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
	"github.com/stretchr/testify/require"
)

// This file specifies how a controller decides on uncommitted state (impl/internal/controller/pipeline.go). It justifies the
// abstraction of the other models, in which each decision sees the committed result of all earlier ones.
//
// The metadata is a counter. A write decides on the counter's next value, and a read returns its value. One
// controller is modelled. All others appear as Depose, which may keep any part of the uncommitted log, and
// OtherWrites. A record may stand for a whole batch. overlap_test.go adds decisions that skip some earlier ones.

type phase uint8

const (
	unsent    phase = iota
	deciding        // has read the state, and holds the queue's lock
	submitted       // waits in the pipeline
	answered
	refused // told that nothing was written
	unknown // told that the records may have been written
)

type request struct {
	Phase phase
	Value int // the decided value
	Floor int // the committed value when the request arrived
}

type record struct{ Value, By int }

type pipelineState struct {
	// The quorum. Leads is set while this controller's replica leads in Epoch.
	Log       []record
	Committed int
	Epoch     int
	Leads     bool
	Busy      bool // the replica has refused a batch, which it does once

	// The controller. Term is the epoch in which it believes that it leads, and Applied the length of its log.
	Term, Applied int
	// Head is the uncommitted state, and Ahead is set while there is one.
	Head  int
	Ahead bool
	// Discarded is set if the uncommitted state was discarded after the running decision had read it.
	Discarded bool
	// Waiting holds the submitted requests. Group holds those that are being written, of which the first Appended
	// have reached the replica. Their records end at End.
	Waiting, Group []int
	Appended, End  int

	Requests [3]request
}

// The last request is a read.
const theRead, otherController = 2, -1

func (s *pipelineState) valueAt(end int) int {
	if end == 0 {
		return 0
	}
	return s.Log[end-1].Value
}

func (s *pipelineState) inTerm() bool { return s.Leads && s.Epoch == s.Term }

func (s *pipelineState) groupWrites() bool {
	return slices.ContainsFunc(s.Group, func(r int) bool { return r != theRead })
}

// fail ends the group with an outcome, refuses the waiting requests, and discards the uncommitted state.
func (s *pipelineState) fail(outcome phase, mutation string) {
	for _, r := range s.Group {
		s.Requests[r].Phase = outcome
	}
	s.Group, s.Appended, s.End = nil, 0, 0
	if mutation != "later-decisions-survive" {
		for _, r := range s.Waiting {
			s.Requests[r].Phase = refused
		}
		s.Waiting = nil
	}
	if mutation != "state-survives" {
		s.Head, s.Ahead = 0, false
	}
	s.Discarded = mutation != "running-decision-survives" && s.running() >= 0
}

func (s *pipelineState) running() int {
	return slices.IndexFunc(s.Requests[:], func(r request) bool { return r.Phase == deciding })
}

func pipelineModel(mutation string) *model.Model[pipelineState] {
	m := model.New("pipeline", pipelineState{Epoch: 1, Leads: true, Term: 1}).Strict()
	addDecisions(m, mutation)
	addWriter(m, mutation)
	addQuorum(m)

	m.Invariant("Serial", func(s *pipelineState) bool { // each record was decided on the result of all before it
		for i, r := range s.Log {
			if r.Value != i+1 {
				return false
			}
		}
		return true
	})
	m.Invariant("AnsweredIsCommitted", func(s *pipelineState) bool {
		for i, r := range s.Requests[:theRead] {
			if r.Phase == answered && !slices.Contains(s.Log[:s.Committed], record{r.Value, i}) {
				return false
			}
		}
		return true
	})
	m.Invariant("RefusedIsNotWritten", func(s *pipelineState) bool {
		return !slices.ContainsFunc(s.Log, func(r record) bool { return r.By != otherController && s.Requests[r.By].Phase == refused })
	})
	m.Invariant("ReadIsCommittedAndFresh", func(s *pipelineState) bool {
		r := s.Requests[theRead]
		return r.Phase != answered || r.Floor <= r.Value && r.Value <= s.valueAt(s.Committed)
	})
	m.AtEnd("AllEnd", func(s *pipelineState) bool {
		return !slices.ContainsFunc(s.Requests[:], func(r request) bool { return r.Phase < answered })
	})
	m.Reachable("SharedCommit", func(s *pipelineState) bool { return len(s.Group) == 3 && s.Committed == 2 })
	m.Reachable("DecidedAhead", func(s *pipelineState) bool { return s.Committed == 0 && s.Head == 2 && s.Appended == 1 })
	m.Reachable("UnknownButCommitted", func(s *pipelineState) bool {
		return s.Requests[0].Phase == unknown && slices.Contains(s.Log[:s.Committed], record{1, 0})
	})
	return m
}

func addDecisions(m *model.Model[pipelineState], mutation string) {
	model.Action(m, "Decide", model.Range[int](3), func(s *pipelineState, i int) bool {
		if s.Requests[i].Phase != unsent || s.running() >= 0 {
			return false
		}
		value := s.valueAt(s.Applied)
		if s.Ahead && mutation != "decide-on-committed" {
			value = s.Head
		}
		if i != theRead {
			value++
		}
		s.Requests[i] = request{deciding, value, s.valueAt(s.Committed)}
		return true
	})
	m.Action("Submit", func(s *pipelineState) bool {
		i := s.running()
		switch {
		case i < 0:
			return false
		case s.Discarded:
			s.Requests[i].Phase, s.Discarded = refused, false
		case i == theRead && mutation == "read-does-not-wait":
			s.Requests[i].Phase = answered
		default:
			s.Requests[i].Phase, s.Waiting = submitted, append(s.Waiting, i)
			s.Head, s.Ahead = s.Requests[i].Value, true
		}
		return true
	})
	// A new term has its own pipeline, and begins with all records of earlier epochs applied. The requests of the old
	// pipeline fail without any effect, so the model lets them end first.
	m.Action("Claim", func(s *pipelineState) bool {
		if !s.Leads || s.Term == s.Epoch || s.Applied < len(s.Log) || len(s.Group)+len(s.Waiting) > 0 || s.running() >= 0 {
			return false
		}
		s.Term = s.Epoch
		return true
	})
}

// addWriter adds the steps of the goroutine that writes one group of decisions at a time.
func addWriter(m *model.Model[pipelineState], mutation string) {
	m.Action("TakeGroup", func(s *pipelineState) bool {
		if len(s.Group) > 0 || len(s.Waiting) == 0 {
			return false
		}
		s.Group, s.Waiting = s.Waiting, nil
		return true
	})
	m.Action("Append", func(s *pipelineState) bool {
		if s.Appended == len(s.Group) || !s.inTerm() && (!s.Leads || mutation != "append-in-any-epoch") {
			return false
		}
		if i := s.Group[s.Appended]; i != theRead {
			s.Log = append(s.Log, record{s.Requests[i].Value, i})
			s.End = len(s.Log)
		}
		s.Appended++
		return true
	})
	m.Action("Answer", func(s *pipelineState) bool {
		// A commit in the term proves that the controller led when it decided. Without records, a read barrier does.
		confirmed := s.Appended == len(s.Group) && s.inTerm() || !s.groupWrites() && mutation == "no-read-barrier"
		if len(s.Group) == 0 || !confirmed || s.Applied < s.End && mutation != "answer-before-commit" {
			return false
		}
		for _, i := range s.Group {
			s.Requests[i].Phase = answered
		}
		s.Group, s.Appended, s.End = nil, 0, 0
		if len(s.Waiting) == 0 || mutation == "state-dropped-early" {
			s.Head, s.Ahead = 0, false
		}
		return true
	})
	// The replica refuses a batch because it is busy, once the earlier batches are applied, or it no longer leads.
	m.Action("Fail", func(s *pipelineState) bool {
		busy := s.inTerm() && !s.Busy && s.Appended < len(s.Group) && s.Applied >= s.End
		if len(s.Group) == 0 || s.inTerm() && !busy {
			return false
		}
		s.Busy = s.Busy || busy
		if s.End > 0 && mutation != "partial-group-is-refused" {
			s.fail(unknown, mutation)
		} else {
			s.fail(refused, mutation)
		}
		return true
	})
}

func addQuorum(m *model.Model[pipelineState]) {
	m.Action("Commit", func(s *pipelineState) bool {
		s.Committed++
		return s.Committed <= len(s.Log)
	})
	m.Action("Apply", func(s *pipelineState) bool {
		s.Applied++
		return s.Applied <= s.Committed
	})
	model.Action(m, "Depose", model.Range[int](4), func(s *pipelineState, keep int) bool {
		if !s.Leads || s.Epoch == 3 || keep < s.Committed || keep > len(s.Log) {
			return false
		}
		s.Log, s.Committed, s.Leads = s.Log[:keep], keep, false
		return true
	})
	m.Action("OtherWrites", func(s *pipelineState) bool {
		if s.Leads || slices.ContainsFunc(s.Log, func(r record) bool { return r.By == otherController }) {
			return false
		}
		s.Log = append(s.Log, record{len(s.Log) + 1, otherController})
		s.Committed = len(s.Log)
		return true
	})
	m.Action("Elect", func(s *pipelineState) bool {
		if s.Leads {
			return false
		}
		s.Epoch, s.Leads = s.Epoch+1, true
		return true
	})
}

func TestPipeline(t *testing.T) {
	modeltest.Check(t, pipelineModel(""))
}

func TestPipelineMutations(t *testing.T) {
	for mutation, property := range map[string]string{
		"decide-on-committed":       "Serial",
		"state-dropped-early":       "Serial",
		"state-survives":            "Serial",
		"later-decisions-survive":   "Serial",
		"running-decision-survives": "Serial",
		"append-in-any-epoch":       "Serial",
		"answer-before-commit":      "AnsweredIsCommitted",
		"partial-group-is-refused":  "RefusedIsNotWritten",
		"read-does-not-wait":        "ReadIsCommittedAndFresh",
		"no-read-barrier":           "ReadIsCommittedAndFresh",
	} {
		_, err := pipelineModel(mutation).Check(checker.Options{Workers: 1, Properties: []string{property}})
		require.ErrorContains(t, err, "violates "+property, mutation)
	}
}
