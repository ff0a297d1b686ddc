// Package bootstrap specifies how a cluster's initial metadata gets into its log (KIP-1170). It covers the disk
// steps of format, the two sources of bootstrap records (the zero checkpoint and bootstrap.checkpoint), activation
// of the first leader with a transaction or one atomic batch, failover at each point of activation, and the
// deletion of both files.
//
// Read the files in this order:
//
//   - state.go: a [Controller] and its records.
//   - activation.go and disk.go: the actions, each with its rules. They depend on one controller only.
//   - properties.go: each property in a sentence. invariants.go and goals.go define them.
//
// Package values stores the records, and package system has the models. Their log is abstract: election, replication and commit are
// each one atomic step over all controllers. Package composed runs the same actions on the log of package kraft.
package bootstrap
