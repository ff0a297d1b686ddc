package ask

// This file searches for behaviours in which several events occur.

import (
	"math/bits"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
)

// Events is a search for behaviours in which several events occur. The caller numbers the events,
// and a set of them is a bit mask.
type Events struct {
	// After returns the set of events after one more step, given the set before the step, the step's action, and
	// those of the first 64 properties that the step reaches.
	After func(before uint64, action contract.ActionID, reached contract.Props) uint64
	// Visit is called with each distinct set of events that some behaviour has, and reports whether to continue.
	Visit func(events uint64) bool
	// Limit is the maximum number of states to expand.
	Limit int
}

// Search runs q on a model that [Erase] returned. Behaviours with more events are extended first. A state
// is expanded again if it is reached with a new event, so within the limit the search finds any
// two events that occur in one behaviour.
func (q Events) Search(r Runnable) error {
	return r.(interface{ searchEvents(Events) error }).searchEvents(q)
}

func (e erased) searchEvents(q Events) (err error) {
	defer explore.Recover(&err)
	w, err := explore.NewWalker(e.spec, &explore.Options{SkipValidation: true})
	if err != nil {
		return err
	}
	type item struct {
		state  explore.State
		events uint64
	}
	var stacks [65][]item // by number of events
	seen, visited := map[uint64]uint64{}, map[uint64]bool{}
	push := func(state explore.State, fingerprint, events uint64) {
		if old, ok := seen[fingerprint]; !ok || events&^old != 0 {
			seen[fingerprint] = old | events
			n := bits.OnesCount64(events)
			stacks[n] = append(stacks[n], item{e.spec.Type.Clone(state), events})
		}
	}
	w.Begin()
	for i := range w.Children {
		push(w.Children[i].State, w.Children[i].Fp, 0)
	}
	for range q.Limit {
		n := len(stacks) - 1
		for n >= 0 && len(stacks[n]) == 0 {
			n--
		}
		if n < 0 {
			break
		}
		at := stacks[n][len(stacks[n])-1]
		stacks[n] = stacks[n][:len(stacks[n])-1]
		w.Enumerate(at.state)
		for i := range w.Children {
			k := &w.Children[i]
			events := q.After(at.events, k.Instance.Action, k.Reached.First)
			if events != at.events && !visited[events] {
				visited[events] = true
				if !q.Visit(events) {
					return nil
				}
			}
			push(k.State, k.Fp, events)
		}
	}
	return nil
}
