package system

import (
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// A script names only actions of the protocol. If a draft keeps it from going on, it takes a detour: the fewest steps of the draft
// with which it can. It takes no others, so that the search still meets every step that the draft leaves open.

// maxDetourStates limits the search for one detour.
const maxDetourStates = 2000

// detourStep is a step of one replica, with the exchange that it begins.
type detourStep struct {
	who kraft.ID
	Step
}

// reach takes the shortest detour to a goal, and reports whether there is one.
func (s *script) reach(goal func(*script) bool) bool {
	type node struct {
		*script
		path []detourStep
	}
	queue := []node{{s.trialCopy(), nil}}
	seen := map[[kraft.MaxReplicas]kraft.Replica]bool{s.state(): true}
	for i := 0; i < min(len(queue), maxDetourStates); i++ {
		at := queue[i]
		if goal(at.script) {
			s.follow(at.path)
			return true
		}
		for _, step := range at.detourSteps() {
			next := at.trialCopy()
			next.follow([]detourStep{step})
			if !seen[next.state()] && next.isWithinBounds(at.script) {
				seen[next.state()] = true
				queue = append(queue, node{next, append(slices.Clone(at.path), step)})
			}
		}
	}
	return false
}

// detourSteps returns the flushes and the drafts' steps that need no budget.
func (s *script) detourSteps() (steps []detourStep) {
	for i := range s.all {
		r := &s.all[i]
		steps = append(steps, detourStep{r.ID, Step{kraft.ActionFlush, kraft.Args{UpTo: r.Log.End()}}})
		for _, step := range s.StepsOf(r, slices.Concat(s.Drafted.Due, s.Drafted.Timed)) {
			steps = append(steps, detourStep{r.ID, step})
		}
	}
	return steps
}

// isWithinBounds reports whether no replica has left the model's epochs since an earlier state.
func (s *script) isWithinBounds(earlier *script) bool {
	for i := range s.all {
		if e := s.all[i].Election.Epoch; e > earlier.all[i].Election.Epoch && e > s.model.Epochs {
			return false
		}
	}
	return true
}

// follow takes the enabled steps of a detour.
func (s *script) follow(path []detourStep) {
	s.isInDetour = true
	for _, step := range path {
		s.exchange(step.who, step.Action, step.Args, 2)
	}
	s.isInDetour = false
}

// trialCopy returns a copy that tells no story.
func (s *script) trialCopy() *script {
	c := *s
	c.all, c.story = slices.Clone(s.all), nil
	return &c
}

func (s *script) state() (all [kraft.MaxReplicas]kraft.Replica) {
	copy(all[:], s.all)
	return all
}

// enable takes a detour after which a replica can take a step, if it needs one and there is one.
func (s *script) enable(id kraft.ID, a kraft.ActionID, args kraft.Args) {
	s.reach(func(s *script) bool {
		c, r := s.contextFor(id), *s.replica(id)
		return runner.Take(&c, a, &r, nil, args, new(kraft.Outbox))
	})
}

// flushAll flushes each log that the drafts allow. One that must wait gets its turn after a later step.
func (s *script) flushAll() {
	for id := range kraft.All(len(s.all)).IDs {
		s.reach(func(s *script) bool { return s.replica(id).Flushed() })
	}
}

// commit takes a detour after which a leader has committed its log, and reports whether it needed one and has found one.
func (s *script) commit(leader kraft.ID) bool {
	hasCommitted := func(s *script) bool { return s.replica(leader).HighWatermark == s.replica(leader).Log.End() }
	return !hasCommitted(s) && s.reach(hasCommitted)
}
