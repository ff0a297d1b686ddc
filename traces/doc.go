// Package traces validates recorded runs against the specification. Every event of every node must be a step of
// package spec, and its properties must hold at every consistent cut of the run.
//
// Start at [Validate], [Result] and [Rejection].
//
//	node-1.ndjson ─► event ─┐  ready: what it receives    spec action on the     compare: message, state,
//	node-2.ndjson ─► event ─┼─ has been sent, or it    ─► replica of its node ─► log, digest, disk; then the
//	node-3.ndjson ─► event ─┘  receives nothing           (global state)         properties of the cut
//
// Traces have no clocks. Actions are local, so one order in which each message is sent before it is received
// represents all such orders (internal/order). Package internal/step decides whether an event is a step of its
// node. One of two engines tracks the states that explain the events so far:
//
//	internal/global   tracks global states, of which there is nearly always one. Every validation
//	                  starts with this engine, and needs no other if the run is accepted or no
//	                  hidden steps are allowed ([Options.Hidden]).
//	internal/pernode  tracks the states of each node separately. If the global engine rejects a
//	                  run and hidden steps are allowed, this engine tries all choices of hidden
//	                  steps, so that a rejection is a proof.
//
// Hidden steps are actions without an event: the process died before writing it, or the recorder does not log that
// action. Message loss needs no hidden step, since a message that is never received counts as lost. The per-node
// engine cannot handle every run. If a recording begins late, or the remaining behaviour violates a property, the
// global engine tries all hidden steps.
//
// What Quorate's own nodes record is a [Stream]. It needs no search, but may have gaps and never end, so a third engine
// validates it with the same steps and properties (internal/stream).
//
// The package does not depend on the recorded implementation.
package traces
