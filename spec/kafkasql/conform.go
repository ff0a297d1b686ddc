package kafkasql

import (
	"cmp"
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
)

// Recorded is one step of a run of a real implementation.
type Recorded struct {
	// Process is the number of an instance, or -1 for any other actor.
	Process int
	Action  string
	// Offset is the instance's position after Apply, Install and BecomeReady, the image's after FinishCapture, and
	// the journal's start after TrimJournal. Each is the offset of the next record. A negative value matches any
	// offset.
	Offset int
}

// Run is a recorded run of variant T.
type Run struct {
	Instances, Keep int
	// Records is the final number of records in the journal. Appends are not recorded: a record may have been
	// appended at any time before it was applied.
	Records int
	Steps   []Recorded
}

// Conform checks that a run is a behaviour of variant T. It returns the number of valid steps and, if that is not
// all of them, why the next is invalid. A trim may keep the record with which the oldest image ends.
func Conform(run Run) (steps int, why error) {
	if run.Instances > MaxInstances || run.Records > MaxJournal {
		return 0, fmt.Errorf("the run has %d instances and %d records, but the limits are %d and %d", run.Instances, run.Records, MaxInstances, MaxJournal)
	}
	const often = 100
	model := &Model{
		Name: "recorded", Variant: T, Instances: run.Instances, Fine: true, Attempts: MaxAttempts, Keep: run.Keep,
		Crashes: often, Pauses: often, Trims: often, Damages: often, Rewinds: often, Collections: often,
	}
	for range run.Records {
		model.Script = append(model.Script, Touch)
	}
	m := newMachine(model, recordedRules(run.Keep), module.Drop{})
	states := map[State]bool{}
	m.Init(checker.Collect(func(t checker.Successor[State]) { states[*t.State] = true }))
	for i, step := range run.Steps {
		m.appends(states)
		next, broken := map[State]bool{}, ""
		var s State
		out := checker.Collect(func(t checker.Successor[State]) {
			if !matches(step, run.Instances, &s, t) {
				return
			}
			if bad := t.Violated; bad != 0 {
				broken = fmt.Sprintf("the step violates a property (bit mask %b)", bad)
				return
			}
			next[*t.State] = true
		})
		for s = range states {
			m.Next(&s, out)
		}
		if len(next) == 0 {
			broken = cmp.Or(broken, "the step is not enabled in this state")
			return i, fmt.Errorf("step %d, %s of instance %d at offset %d: %s", i+1, step.Action, step.Process, step.Offset, broken)
		}
		states = next
	}
	return len(run.Steps), nil
}

// appends adds to states every state that is reachable from them by appends.
func (m *machine) appends(states map[State]bool) {
	for s := range states {
		for m.write(&s) {
			states[s] = true
		}
	}
}

// matches reports whether a step of the model is the recorded one.
func matches(r Recorded, instances int, s *State, t checker.Successor[State]) bool {
	a := Action(t.Instance.Action)
	if a.String() != r.Action || (t.Process < 0 || t.Process >= instances) != (r.Process < 0) || r.Process >= 0 && t.Process != r.Process {
		return false
	}
	if r.Offset < 0 {
		return true
	}
	switch a {
	case Apply, Install, BecomeReady:
		return int(t.State.I[r.Process].Pos) == r.Offset
	case FinishCapture:
		return int(t.State.Atts[s.I[r.Process].Att-1].Off) == r.Offset
	case TrimJournal:
		return int(t.State.LogStart) == r.Offset
	}
	return true
}
