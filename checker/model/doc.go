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
// # Steps
//
// There are three forms of step, each with variants:
//
//   - A step on the whole state: [Action]. [Model.Action] has no argument, and [Choice] computes its arguments from the state.
//   - A node's step: [Actors.Action]. [ActorAction] has an argument.
//   - A handler: [Actors.On]. [Actors.Receive] gets all other kinds of message, and messages that have no kind.
//
// The last two need [NewActors], and are cached. A [Monitor] records what their properties need to remember. Any step can
// have guards that are named with [Rule.When], which the commands why and explore show and -drop-guard removes.
//
// # Assumptions
//
// A check warns of each construct that has two readings, unless its verdict covers both. Such a warning fails the
// check, until [Model.Assume] or a change of the model answers it. docs/checker.md lists the constructs.
//
// # Speed
//
// A cached step costs a lookup, whatever the types of its node. Properties and bounds are cached too, unless they read
// the messages; [Network.Len] is cheap. With -mem, the caches get a quarter of the budget. A mixture of forms is often
// slower than either, so give a client or a crash a role or a node's step. The caches do not pay if few states have the
// same nodes, as with logical clocks.
//
// A step on the whole state costs a copy of the state for each argument that is tried, and an encoding for each step that
// is enabled. Numbers, strings, arrays, Sets, Maps and Networks are copied by assignment, and a slice by copying its
// elements. A Go map is compared with the original after every call. So keep the state small and flat:
//
//   - For a function of nodes, use an array. For a bounded sequence, use a slice of numbers, or an array and a length,
//     with zeros after the end. Slices of strings or of slices are slow.
//   - Before a search, seeded random walks collect up to 255 common values for each type of string field, item or map
//     entry. Each then takes one byte in a state. Beyond that, give each kind of item its own type and Set.
//   - An item of a Set, Map or Network is slow if it holds a slice, a Set, a map or a float.
//   - Invariants and the lists of a Choice are computed in every state, so avoid allocations in them.
//
// Three savings can change a verdict without a warning, since the checker cannot know what was meant: a narrower integer
// wraps around, a loop over an array or over bits always breaks a tie the same way, and [Outbox.SendAnonymously] hides the
// sender. [Symmetric] renames only values of the declared type and the arrays that are tagged with it, and never bits.
//
// # Running a model
//
// [Model.Check] explores a model, package modeltest connects it to tests, code and logs, and
// command.Main("jobs", m.Module()) makes a program with every command of quorate. docs/checker.md
// is the guide.
package model
