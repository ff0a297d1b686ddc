// Package node is a replica as a process, or a part of one: the core with its
// driver, sockets, timers and clients around it.
//
// Read [Start], [Config] and [Node] first. Callers use a Node; only the loop (loop.go) touches the core.
// The loop has no goroutine of its own: the goroutine that brings an input runs the step, unless another
// one is running steps (turns.go):
//
//	accepted connections ─┐                   ┌─► driver: log, quorum-state
//	connections to peers ─┤   one at a time   │
//	flusher ──────────────┼──────► loop ──────┼─► trace, event by event
//	clients ──────────────┤                   │
//	timer ────────────────┘                   └─► then requests, responses, results
//
// A step's messages are held back until its events have been handed to the operating system, so that no
// peer receives a message that the trace lacks.
//
// An accepted connection has a goroutine that reads and one that writes, whatever
// waits on it: a fetch that is parked is a value in the core. A connection to a
// peer has one goroutine and one request in flight; a request that is given up
// takes its connection with it, so that no late answer can be mistaken for
// another.
//
// With TLS, a client is identified by its certificate ([TLS], [Caller]) and authorized by super.users.
// Its use of the node is bounded (limits), and some connections are reserved for voters (connLimiter).
//
// An error of the storage or of the trace stops the node (see [Node.Done]); nothing is retried. So does
// a broken invariant of the core, with an error that lists its last inputs.
//
// The replicated state is a [Machine]. Outside the loop, one goroutine applies committed records,
// another writes its snapshots, a third moves the log start (retention.go). [Node.Propose] and
// [Node.Read] are how a program that embeds a node uses it: see the example, and examples/counter and
// examples/kv. A [Service] answers Kafka's requests that are not the replica's; impl/controller is one.
//
// Provisional: the client protocol of clientapi.go, for histories of whole logs, with
// [Values] for a machine, which keeps every value and grows without bound.
package node
