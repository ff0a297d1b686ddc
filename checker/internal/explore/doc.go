// Package explore enumerates all reachable states and steps of a specification.
//
// The search is breadth first, level by level:
//
//	level n ── workers take chunks ──► Next ──► fingerprint ──► table
//	                                                  │ new
//	level n+1 ◄── chunks ◄── properties ◄─────────────┘
//
// Read breadthfirst.go first: it has that search. Around it are run.go and setup.go (options), levels.go (limits),
// worker.go and sink.go (steps), frontier.go (states to expand), trace.go (paths to states) and result.go (results).
// Package store has the table and the state encoding. Under a memory budget, disk.go, deferred.go and package runset
// keep visited states on disk. checkpoint.go, resume.go and persist.go save and resume a search.
//
// The searches are not generic. erase.go hides the type of a specification's states from them.
//
// A System is explored by interned.go (the entry point), tuples.go and immediate.go (steps on numbered components),
// components.go (the numbered values), memo.go (cached steps), checkcache.go (cached checks), and canonical.go and
// orbits.go (symmetry). flat.go runs the same System on plain structs.
//
// sets.go hands a System to package sets, and sets_samples.go and calltests.go test the result. unlimited.go takes the
// steps of a System that has more messages in flight than a Tuple holds.
//
// dfs.go explores depth first. walker.go takes steps for the other searches: nearest.go (several counterexamples),
// shrink.go, and package simulate.
//
// The counterexamples of a breadth-first search are as short as possible. The numbers of states and steps, the depth
// and the counts per action do not depend on the number of workers.
package explore
