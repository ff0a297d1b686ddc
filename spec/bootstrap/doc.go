// Package bootstrap specifies how the first metadata of a cluster comes into its log
// (KIP-1170): formatting as a protocol of disk steps, the zero checkpoint and
// bootstrap.checkpoint as sources, activation of the first leader with a transaction or
// one atomic batch, failover at each point of it, and the deletion of both files.
//
// Read [Controller] first, then activation.go. The decisions of a controller are in rules.go and depend on one
// controller only. The log is abstract (raft.go): election, replication and commit are each one atomic step over
// all controllers. Package spec models them with messages.
package bootstrap
