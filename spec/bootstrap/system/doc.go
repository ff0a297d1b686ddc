// Package system has the models and the mutations of bootstrap, and describes their steps.
//
// The log is abstract (raft.go): election, replication and commit are each one atomic step over all controllers. system.go offers
// those steps to the checker, with the actions of package bootstrap.
package system
