// Package storage specifies when an embedded node accepts, labels and replaces the storage of a DiskMachine.
//
// Replication is taken as correct: a cluster is a first state and a list of commands, which any of its nodes can fetch.
// Each step of a node is one durable write. A node may crash between any two, and inside Restore, which may leave
// any label that a snapshot can hold. A user may lose, copy, exchange and load the storage of a stopped node, and may
// upgrade or downgrade that node.
//
// Read state.go, then the rules in admit.go, and the properties in model.go. The rules have the names of label.go in
// package replicated.
//
// The model leaves out machines in memory, trimmed logs, repairs, and schema migrations, which no rule can see.
package storage
