package leadership

import "math/bits"

// Set is a bit set of brokers. A partition's replicas are ordered by number, so the lowest is the preferred leader.
type Set uint32

// Of returns the set that contains only b, or the empty set if b is None.
func Of(b int8) Set {
	if b == None {
		return 0
	}
	return 1 << b
}

// Has reports whether b is in the set.
func (s Set) Has(b int8) bool { return s&Of(b) != 0 }

// Len returns the number of brokers in the set.
func (s Set) Len() int { return bits.OnesCount32(uint32(s)) }

// First returns the lowest broker in the set, or None if the set is empty.
func (s Set) First() int8 {
	if s == 0 {
		return None
	}
	return int8(bits.TrailingZeros32(uint32(s)))
}

// None stands for no broker.
const None int8 = -1

// Partition is the metadata of a partition (PartitionRegistration).
type Partition struct {
	Replicas Set
	// Adding and Removing hold the replicas that an ongoing reassignment adds and removes.
	Adding, Removing Set
	ISR              Set
	// ELR holds the eligible leader replicas, which left the ISR while it was below min.insync.replicas. No message
	// was committed without them (KIP-966).
	ELR Set
	// Leader is the leader or None. While there is none, Last is the previous leader.
	Leader, Last int8
	// Recovering is 1 if the leader was elected from outside the ISR and ELR, and has not yet reported its
	// recovery.
	Recovering uint8
	Unused     uint8
	// LeaderEpoch grows with every election, Epoch with every change.
	LeaderEpoch, Epoch int32
}

// InSync returns the replicas that can lead without data loss: the ISR, or the ELR if the ISR is empty.
func (p *Partition) InSync() Set {
	if p.ISR != 0 {
		return p.ISR
	}
	return p.ELR
}

// Candidates returns the replicas that lead, or may be elected without an operator's consent.
func (p *Partition) Candidates() Set { return p.ISR | p.ELR | Of(p.Last) }
