// Package model lets you write specifications with ordinary Go values, and check them.
//
//	type State struct {
//		Queue []string
//		Done  map[string]bool
//	}
//	m := model.New("jobs", State{})
//	model.Action(m, "Put", []string{"a", "b"}, func(s *State, job string) bool {
//		if s.Done[job] || slices.Contains(s.Queue, job) {
//			return false
//		}
//		s.Queue = append(s.Queue, job)
//		return true
//	})
//	m.Invariant("Short", func(s *State) bool { return len(s.Queue) <= 2 })
//
// A state may hold numbers, bools, strings, and arrays, slices, maps, structs, [Set]s, [Map]s and [Network]s of them,
// but no pointers or interfaces. Every function gets a private copy of the state, in which maps are never nil
// and empty slices always are. Fields that share a slice or map are independent after the step. An
// action changes its copy and returns true, or returns false if it is not enabled. An action must be deterministic:
// it must not depend on anything outside the state, including map iteration order, and must not retain the copy.
//
// Write a protocol of nodes and messages with [NewActors], whose steps are cached, and record what its properties
// need to remember with a [Monitor].
//
// [Model.Check] explores a model, package modeltest connects it to tests, code and logs, and
// command.Main("jobs", m.Module()) makes a program with every command of quorate. docs/checker.md
// is the guide.
package model
