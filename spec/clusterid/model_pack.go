package clusterid

import "math/bits"

// This file has the encodings of sets and records. Checkpoints store them, so they cannot change.

// NewRecord returns a record of a cluster, which is 0 for A.
func NewRecord(k Kind, epoch uint8, cluster int, id ID) Record {
	return Record(k) | Record(epoch)<<4 | Record(cluster+1)<<8 | Record(id)<<10
}

// Kind and the following methods return the parts of a record.
func (r Record) Kind() Kind    { return Kind(r & 0xf) }
func (r Record) Epoch() uint8  { return uint8(r >> 4 & 0xf) }
func (r Record) Origin() uint8 { return uint8(r >> 8 & 3) }
func (r Record) ID() ID        { return ID(r >> 10) }

// has reports whether i is in a set.
func has(s Set, i int) bool { return s>>i&1 == 1 }

// with returns a set with i added.
func with(s Set, i int) Set { return s | 1<<i }

// noteStored adds an id to those that the node's disks have held.
func (n *Node) noteStored(id ID) {
	if id != NoID {
		n.Ever = with(n.Ever, int(id))
	}
}

// HeldSeveralIDs reports whether the node's current disks have held more than one cluster id, even one after the other.
func (n *Node) HeldSeveralIDs() bool { return bits.OnesCount8(n.Ever) > 1 }
