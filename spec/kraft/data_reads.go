package kraft

// A leader's pending reads are numbered from ReadRound to [Replica.LastRead]. The fields of [Replica] describe the first.
// A voter that confirms a read also confirms the earlier ones, so one count for each replica describes the later reads:
// how many of them it has confirmed. The leader has confirmed all.
//
// Checkpoints fix the layout of a replica, so the counts are packed into the leader's own entry of End, which is
// otherwise Unknown. They are complemented: Unknown stands for all zeros, and the entry is never a valid offset.

const (
	readCountBits = 4
	// MaxLaterReads is how many reads may be pending after the first.
	MaxLaterReads = 1<<readCountBits - 1
)

// LaterReads returns how many reads are pending after the first.
func (r *Replica) LaterReads() int { return r.LaterConfirmed(r.ID) }

// LastRead returns the number of the read that a leader began last.
func (r *Replica) LastRead() uint32 { return r.ReadRound + uint32(r.LaterReads()) }

// LaterConfirmed returns how many of the later reads a replica has confirmed.
func (r *Replica) LaterConfirmed(by ID) int {
	if !r.Reading {
		return 0
	}
	counts := ^min(r.End[r.ID.Index()], Unknown)
	return int(counts >> (readCountBits * by.Index()) & MaxLaterReads)
}

// SetLaterConfirmed sets that count, to at most MaxLaterReads.
func (r *Replica) SetLaterConfirmed(by ID, n int) {
	r.End[r.ID.Index()] ^= Offset(r.LaterConfirmed(by)^n) << (readCountBits * by.Index())
}
