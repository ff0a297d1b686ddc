// Package bootstrap specifies how a cluster's initial metadata gets into its log (KIP-1170). It covers the disk
// steps of format, the two sources of bootstrap records (the zero checkpoint and bootstrap.checkpoint), activation
// of the first leader with a transaction or one atomic batch, failover at each point of activation, and the
// deletion of both files.
//
// Read [Controller] first, then activation.go. The decisions of a controller are in rules.go and depend on one
// controller only. The log is abstract (raft.go): election, replication and commit are each one atomic step over
// all controllers. Package kraft models them with messages.
package bootstrap
