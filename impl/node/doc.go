// Package node is a replica inside a Go program: the core and its driver, with sockets, timers and
// clients. Read [Start], [Config] and [Node] first.
//
// Its internal packages import each other in one direction:
//
//	node ─► loop ─┬─► server ─┬─► dial, lifecycle
//	              └─► peers ──┘
//
// loop runs the core, server accepts connections, and peers opens them.
//
// With TLS, a client is identified by its certificate ([TLS], [Caller]) and authorized by super.users.
// Its use of the node is bounded, and some connections are reserved for voters.
//
// An error of the storage or of the trace stops the node (see [Node.Done]); nothing is retried. So does
// a broken invariant of the core, with an error that lists its last inputs.
//
// The replicated state is a [Machine]. Outside the loop, one goroutine applies committed records,
// another writes its snapshots, a third moves the log start (retention.go). [Node.Propose] and
// [Node.Read] are how a program that embeds a node uses it: see the example, and examples/counter. Package
// replicated builds a service on them. A [Service] answers Kafka's requests that are not the replica's; impl/controller is one.
//
// Provisional: the client protocol of clientapi.go, for histories of whole logs, with
// [Values] for a machine, which keeps every value and grows without bound.
package node
