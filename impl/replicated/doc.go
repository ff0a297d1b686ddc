// Package replicated runs a state machine on several nodes, as one linearizable service. Every method works
// on every node: followers forward to the leader, and retries execute a command at most once.
//
// Implement [StateMachine], call [Open], and use [Node.Apply] and [Node.Query]. docs/embedding.md is the
// guide, examples/kv a complete service, and package simtest tests a machine under faults. Package node is
// the level below, with the records of the log.
package replicated
