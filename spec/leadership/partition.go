package leadership

import "math/bits"

// Set is a set of brokers, bit by bit. The replicas of a partition stand in their order: the
// lowest one is the preferred leader.
type Set uint32

// Of is the set of one broker; of None it is empty.
func Of(b int8) Set {
	if b == None {
		return 0
	}
	return 1 << b
}

// Has reports whether a broker is in it.
func (s Set) Has(b int8) bool { return s&Of(b) != 0 }

// Len is how many there are.
func (s Set) Len() int { return bits.OnesCount32(uint32(s)) }

// First is the lowest of them, None if there is none.
func (s Set) First() int8 {
	if s == 0 {
		return None
	}
	return int8(bits.TrailingZeros32(uint32(s)))
}

// None is no broker.
const None int8 = -1

// Partition is the metadata of a partition (PartitionRegistration).
type Partition struct {
	Replicas Set
	// Adding and Removing are not empty while other replicas take over.
	Adding, Removing Set
	ISR              Set
	// ELR, the eligible leader replicas, have left the ISR when it was smaller than
	// min.insync.replicas: nothing was committed without them (KIP-966).
	ELR Set
	// Leader is the leader or None. While there is none, Last is the previous leader.
	Leader, Last int8
	// Recovering: the leader was elected from outside of ISR and ELR, and has not reported yet.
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
