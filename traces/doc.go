// Package traces validates recorded runs against the specification. Every event of every node must be a step of
// package spec, and its properties must hold at every consistent cut of the run.
//
// Start at [Find], [Stream], [Result] and [Rejection]. Every command takes this path:
//
//	directories, archives, compressed files, unfinished copies
//	  │ [Find]             tells the runs apart by their contents
//	  │ internal/segments  orders each node's entries, and lists gaps and unread files
//	  ▼
//	a [Stream] of entries ─► events  internal/stream: each is a step of its replica (internal/step), each
//	  ▲                 │            message was sent, and the properties hold
//	  │                 ├──► calls   package calls: batches and states agree
//	  │                 └──► setup   package setup: bootstrap and cluster ids
//	  │                              package judge gives the one verdict
//	  └ [Stream.Shrink] and [Stream.Degrade] write recordings, which take the same path
//
// That is one pass, in bounded memory. Following repeats its last round as the files grow (follow.go). The calls and
// setup files of earlier releases are converted to entries as they are read.
//
// Both this path and the search below pass every event to internal/commits, so that no missing part hides a lost commit.
//
// Traces have no clocks. Actions are local, so one order in which each message is sent before it is received
// represents all such orders. A message that is never received counts as lost.
//
// The package does not depend on the recorded implementation. Harmless differences from the specification are
// tolerated and counted. Differences in internal/step/tolerated.go justifies each.
//
// # Traces that need a search
//
// Other programs, Kafka's logs and earlier releases give only events, with a [Run] that describes the nodes. Fields and
// whole events may be missing. [Validate] checks the same steps and properties, and searches for the hidden ones:
//
//	internal/global   tracks global states, of which there is nearly always one. It suffices if the
//	                  run is accepted, or no hidden steps are allowed ([Options.Hidden]).
//	internal/pernode  otherwise tries all choices of hidden steps for each node separately, so that
//	                  a rejection is a proof. If a trace begins late, or what remains violates a
//	                  property, the global engine tries them instead.
//
// After a search for hidden steps, properties are checked along one of the remaining behaviours. An untraced node is
// checked last and alone.
package traces
