// Package composed runs bootstrap (KIP-1170) and cluster-id discovery (KIP-1262) on the log of package kraft, with
// its elections, fetches, flushes, high watermarks and snapshots. A process is a [kraft.Replica] with a
// bootstrap.Controller and a clusterid.Node, whose actions come from their packages. This package adds only the
// rules of their interaction, in rules.go.
//
// Read the files in this order:
//
//   - state.go and record.go: a [Process], a message and a record.
//   - controller.go, node.go, scan.go and replica.go: the actions, whose guards guards.go names. views.go connects the parts.
//   - othercluster.go, sharedid.go and operator.go: the environment of a node without a cluster id.
//   - properties.go: each property in a sentence. invariants.go and goals.go define them.
//   - steps*.go: how models offer the actions to the checker.
//
// Models omit concerns, so that each pair of the five
// (election, commit, bootstrap, snapshot, cluster ids) has its own model, and a mutation can be checked in the same
// model without either of the two.
package composed
