// Package clusterid specifies how an unformatted node learns its cluster id from the log (KIP-1262): the table of
// starts, auto-format, discovery by Fetch and FetchSnapshot, writing the id to several directories before using it,
// endpoints of a wrong cluster, and lost disks. The id originates in a bootstrap, in an upgrade or, in the later
// revision (R2), with the first leader.
//
// Read the files in this order:
//
//   - state.go: a [Node], a [Cluster] and their records.
//   - node.go and scan.go: the actions of a node, each with its rules. leader.go has a leader's.
//   - properties.go: each property in a sentence. invariants.go and goals.go define them.
//
// Package values stores the records, and package system has the models. Their logs are abstract: each cluster has one leader, which
// may be replaced by one that lacks the uncommitted records. Package composed runs the same actions on the log of package kraft.
package clusterid
