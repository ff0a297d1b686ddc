// Package explore takes every step from every reachable state.
//
// The search is breadth first, level by level:
//
//	level n ── workers take chunks ──► Next ──► fingerprint ──► table
//	                                                  │ new
//	level n+1 ◄── chunks ◄── properties ◄─────────────┘
//
// The files match the picture: run.go (levels), worker.go and sink.go (steps), frontier.go (states to expand),
// trace.go (paths to states), assemble.go (results). Package store has the table and the state encoding. Under a
// memory budget, disk.go, suspects.go and package runset keep visited states on disk. checkpoint.go, resume.go and
// persist.go save and resume a search.
//
// A System adds interned.go (the entry point), tuples.go and exchange.go (steps on numbered components),
// components.go (the numbered values), memo.go (caches), clean.go (cached checks), canonical.go and orbits.go
// (symmetry). flat.go runs the same System on plain structs.
//
// dfs.go explores depth first. walker.go takes steps for the other searches: nearest.go (several counterexamples),
// shrink.go, and package simulate.
//
// Counterexamples are shortest, and the counts of states and steps, the depth and the counts
// per action do not depend on how many workers took part.
package explore
