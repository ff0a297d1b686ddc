// Package machine runs the specifications of package model.
//
// A [Definition] collects actions and properties over a Go type, which only action.go knows at compile time. Each action
// is a [Rule]. A [Worker] evaluates them on encoded states, always on private copies. Read those three types first.
//
// spec.go presents a definition to the search engine as a specification with fixed-size states, and logsubject.go to the
// log validator. engine.go and sample.go choose the size and encoding of states, and large.go handles those that do not fit.
//
// The steps of [Actors] are ordinary rules too, but a search takes them from a cache: parts.go splits a state into
// nodes and messages, cache.go builds successors from them, effects.go calls the handlers, monitors.go the monitors, and
// verdicts.go caches bounds and properties, for which assemble.go builds states.
//
// Before any search, source.go refuses the functions in which Go itself chooses, as in the order of a map.
// During a search, orderfilter.go repeats the calls that had a loop, and journal.go records each distinct call. audit.go then
// tests the assumptions behind a pass, findings.go reports what it rests on, and advice.go what made it slow. Where a construct
// has two readings, as in refusals.go and fairness.go, the model has to choose one or gets a [Warning].
//
// # Terms
//
//   - The plain encoding of a state is that of package value. A search may use a shorter one, with dictionaries.
//   - A step is cached if it is that of an actor, and ordinary if its function gets the whole state.
//   - A part is the node of one actor, a message, or the frame, which holds all other fields of a state.
//   - A renaming exchanges symmetric values.
//   - An end is a state that no step changes. Terminal invariants apply only there.
package machine
