package store

// This file packs into one number where a state was found, and how it was reached.

import (
	"fmt"
	"math/big"
)

// Ordinal identifies a distinct state by the rank and the worker that found it, and by its index in that worker's
// log. Starting at the lowest bit, it holds 32 bits of the index, 8 bits of the worker, 8 more bits of the index,
// and 16 bits of the rank. Checkpoints of format 1 have only the first two parts.
type Ordinal uint64

const (
	MaxWorkers = 1 << 8
	MaxRanks   = 1 << 16
	MaxIndex   = 1 << 40
	// Within an aligned run of IndexRun states, consecutive indexes have consecutive ordinals.
	IndexRun = 1 << 32

	edgeBits = 24
	MaxEdge  = 1<<edgeBits - 1

	// Initial is the parent of the initial states.
	Initial Ordinal = 1<<40 - 1
)

func MakeOrdinal(rank, worker int, index uint64) Ordinal {
	return Ordinal(rank)<<48 | Ordinal(index>>32)<<40 | Ordinal(worker)<<32 | Ordinal(uint32(index))
}
func (o Ordinal) Rank() int     { return int(o >> 48) }
func (o Ordinal) Worker() int   { return int(uint8(o >> 32)) }
func (o Ordinal) Index() uint64 { return uint64(uint8(o>>40))<<32 | uint64(uint32(o)) }

// Ref records how a state was first reached: the ordinal of its predecessor, and its edge number. The edge number
// is the state's index among the predecessor's successors, in the order in which Next emits them. Running Next
// again finds the step, so one ref per state is enough for counterexamples of any length.
type Ref struct {
	parent Ordinal
	edge   uint32
}

func MakeRef(parent Ordinal, edge uint32) Ref { return Ref{parent, edge} }
func (r Ref) Parent() Ordinal                 { return r.parent }
func (r Ref) Edge() uint32                    { return r.edge }

// MarshalJSON writes one number: the parent, followed by the bits of the edge.
func (r Ref) MarshalJSON() ([]byte, error) {
	n := new(big.Int).SetUint64(uint64(r.parent))
	return n.Add(n.Lsh(n, edgeBits), big.NewInt(int64(r.edge))).MarshalJSON()
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (r *Ref) UnmarshalJSON(text []byte) error {
	n, ok := new(big.Int).SetString(string(text), 10)
	if !ok || n.Sign() < 0 || n.BitLen() > 64+edgeBits {
		return fmt.Errorf("invalid state reference %s", text)
	}
	r.edge = uint32(new(big.Int).And(n, big.NewInt(MaxEdge)).Uint64())
	r.parent = Ordinal(n.Rsh(n, edgeBits).Uint64())
	return nil
}
