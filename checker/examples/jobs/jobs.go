// Package jobs specifies a job queue. It is the example of docs/checker.md.
package jobs

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

// Job names a job.
type Job string

// State is the state of the queue.
type State struct {
	Queue []Job
	Done  map[Job]bool
}

// Model returns the specification.
func Model() *model.Model[State] {
	m := model.New("jobs", State{}).Strict()
	model.Action(m, "Put", []Job{"a", "b"}, func(s *State, j Job) bool {
		if s.Done[j] || slices.Contains(s.Queue, j) {
			return false
		}
		s.Queue = append(s.Queue, j)
		return true
	})
	m.Action("Take", func(s *State) bool {
		if len(s.Queue) == 0 {
			return false
		}
		s.Done[s.Queue[0]] = true
		s.Queue = s.Queue[1:]
		return true
	}).Fair()
	m.Invariant("Once", func(s *State) bool { return len(s.Queue) == 0 || !s.Done[s.Queue[0]] })
	m.Reachable("AllDone", func(s *State) bool { return len(s.Done) == 2 })
	m.LeadsTo("Drains", func(s *State) bool { return len(s.Queue) > 0 }, func(s *State) bool { return len(s.Queue) == 0 })
	m.View("size", func(s *State) any { return len(s.Queue) })
	return m
}
