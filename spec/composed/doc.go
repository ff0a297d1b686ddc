// Package composed runs bootstrap (KIP-1170) and cluster-id discovery (KIP-1262) on the log of package kraft, with
// its elections, fetches, flushes, high watermarks and snapshots. A process is a [kraft.Replica] with a
// bootstrap.Controller and a clusterid.Node, whose actions come from their packages. This package adds only the
// rules of their interaction, in rules.go.
//
// Read [Process] first, then controller.go, node.go and scan.go. othercluster.go and operator.go are the environment
// of a node without a cluster id.
//
// Models omit concerns, so that each pair of the five
// (election, commit, bootstrap, snapshot, cluster ids) has its own model, and a mutation can be checked in the same
// model without either of the two.
package composed
