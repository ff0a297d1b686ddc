// Package leaderless explains why a node has no leader.
//
// A [View] holds the node's own state and the response of each [Peer] that it has probed.
// [View.Cause] turns it into one [Cause], whose text appears in the log, in readyz and in kraftd quorum
// describe: the problem, the conflicting values, the file or address, and the remedy.
// [View.Rival] reports whether another node leads the same cluster.
//
// The package does no I/O: the node decides when to probe its peers. It logs [Cause.Name] and [Cause.Peer] as
// fields, which quorate doctor reads.
package leaderless
