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
// With TLS, a client is identified by its certificate ([TLS], [Caller]) and authorized by super.users. Each
// client's resource use is limited, and some connections are reserved for voters.
//
// A storage error stops the node (see [Node.Done]) and is not retried. A failed assertion in the core also
// stops the node, with an error that lists the core's last inputs.
//
// The replicated state is a [Machine]. Outside the loop, one goroutine applies committed records, another writes
// snapshots, and a third moves the log start (retention.go). A program that embeds a node calls [Node.Propose] and
// [Node.Read]: see the example and examples/counter. Package replicated builds a service on these methods. A
// [Service], such as impl/internal/controller, handles the Kafka requests that are not part of KRaft.
//
// The client protocol in clientapi.go is provisional. It exists for checking histories of whole logs, and uses the
// [Values] machine, which keeps every value and grows without bound.
package node
