// Package order chooses the next event to validate. Traces have no clocks, and one order in which each message is
// sent before it is received represents all such orders.
//
// [Queue] reads the traces of all nodes event by event, and refuses malformed traces. It uses a [Sender] to find
// out whether a message was sent, since that depends on how the earlier events are explained.
package order
