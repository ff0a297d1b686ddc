// Package quorumstate reads and writes Kafka's quorum-state file. The file holds a replica's epoch, leader and
// vote, which must be durable before the replica acts on them.
//
// Read [Election] and [Store]. The file is one line of JSON, with data_version 0 or 1, as Apache Kafka writes it
// (FileQuorumStateStore, QuorumStateData.json). It is replaced atomically: a crash leaves either the old or the new
// state.
//
// A save that failed is never retried: every later call returns its error.
package quorumstate
