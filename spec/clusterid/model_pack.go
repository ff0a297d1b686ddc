package clusterid

import "math/bits"

// This file has the encodings of sets and records. Checkpoints store them, so they cannot change.

// HeldSeveralIDs reports whether the node's current disks have held more than one cluster id, even one after the other.
func (n *Node) HeldSeveralIDs() bool { return bits.OnesCount8(n.Ever) > 1 }
