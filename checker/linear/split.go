package linear

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// This file splits the history of a register into pieces that are small enough for porcupine.
//
// If no value is written twice, a write and the reads of its value are adjacent in every linearization. Call them a
// group. A piece consists of groups, and both verdicts on pieces carry over to the history:
//
//   - Removing reads or whole groups from a linearization leaves a linearization. So if one piece is not
//     linearizable, neither is the history.
//   - If no operation returned before one of an earlier piece was called, the linearizations of the pieces can be
//     concatenated.

// Porcupine's memory grows with the square of a piece's length, and its time exponentially with the overlap.
const (
	pieceLength  = 500
	pieceOverlap = 8
)

// group holds the operations with one value.
type group struct {
	write, reads []porcupine.Operation // at most one write
	// first is the operation that returns first, and last the one that is called last.
	first, last porcupine.Operation
}

// searchRegisters decides a history with porcupine, piece by piece. A history that repeats a value cannot be split,
// and is left to findOrder.
func searchRegisters(model porcupine.Model, ops []porcupine.Operation, l Limits) (Verdict, string) {
	began := time.Now()
	for _, register := range model.Partition(ops) {
		groups, unique := groupByValue(register)
		if !unique {
			return findOrder(model, registerHints, ops, l)
		}
		conflict := sortGroups(groups)
		if conflict != nil {
			if porcupine.CheckOperations(model, conflict) {
				return Undecided, "the history cannot be split"
			}
			return NotLinearizable, ""
		}
		for _, piece := range split(groups) {
			if l.time() > 0 && time.Since(began) > l.time() {
				return Undecided, fmt.Sprintf("no verdict for %d operations within %v", len(ops), l.time())
			}
			if verdict, why := run(model, piece, l); verdict != Linearizable {
				return verdict, why
			}
		}
	}
	return Linearizable, ""
}

// decideRegisters is searchRegisters without porcupine, for locating a violation that porcupine has found. That takes
// many prefixes of the history.
func decideRegisters(model porcupine.Model, ops []porcupine.Operation, l Limits) (Verdict, string) {
	conflict, unique := findConflict(model, ops)
	switch {
	case conflict != nil:
		return NotLinearizable, ""
	case !unique:
		return findOrder(model, registerHints, ops, l)
	}
	return Linearizable, ""
}

// findConflict returns a few operations that no order explains, or nil. It gives up at a register that repeats a value.
// If the groups can be ordered, it only remains to check each by itself.
func findConflict(model porcupine.Model, ops []porcupine.Operation) (conflict []porcupine.Operation, unique bool) {
	for _, register := range model.Partition(ops) {
		groups, unique := groupByValue(register)
		if !unique {
			return nil, false
		}
		if i := slices.IndexFunc(groups, (*group).readsUnwritten); i >= 0 {
			return groups[i].extremes(), true
		}
		conflict = sortGroups(groups)
		if conflict != nil {
			break
		}
	}
	return conflict, true
}

// readsUnwritten reports whether a read returned the group's value before any write of it was called.
func (g *group) readsUnwritten() bool {
	if g.write == nil {
		return g.first.Input.(*RegisterOp).Value != 0
	}
	return g.first.Return < g.write[0].Call
}

// groupByValue returns the groups of one register, and reports whether each value is written at most once.
func groupByValue(ops []porcupine.Operation) (groups []*group, unique bool) {
	byValue := map[uint64]*group{}
	for _, op := range ops {
		in := op.Input.(*RegisterOp)
		g := byValue[in.Value]
		if g == nil {
			g = &group{first: op, last: op}
			if in.Value == 0 { // the initial value counts as written before everything else
				initial := &RegisterOp{Key: in.Key, Write: true}
				g.first = porcupine.Operation{Input: initial, Call: math.MinInt64, Return: math.MinInt64}
			}
			byValue[in.Value] = g
			groups = append(groups, g)
		}
		switch {
		case !in.Write:
			g.reads = append(g.reads, op)
		case in.Value == 0 || g.write != nil:
			return nil, false
		default:
			g.write = append(g.write, op)
		}
		if op.Return < g.first.Return {
			g.first = op
		}
		if op.Call > g.last.Call {
			g.last = op
		}
	}
	return groups, true
}

// sortGroups orders the groups so that no operation returned before one of an earlier group was called. If that is
// impossible, two groups must each precede the other, and it returns the operations that show this.
func sortGroups(groups []*group) (conflict []porcupine.Operation) {
	begin := func(g *group) int64 { return min(g.first.Return, g.last.Call) }
	slices.SortFunc(groups, func(a, b *group) int {
		return cmp.Or(cmp.Compare(begin(a), begin(b)), cmp.Compare(a.last.Call, b.last.Call))
	})
	latest := groups[0] // has the latest call so far
	for _, g := range groups[1:] {
		if g.first.Return < latest.last.Call {
			return append(latest.extremes(), g.extremes()...)
		}
		if g.last.Call > latest.last.Call {
			latest = g
		}
	}
	return nil
}

// extremes returns the group's write, and the reads that determine its place in the order.
func (g *group) extremes() []porcupine.Operation {
	ops := slices.Clone(g.write)
	for _, op := range []porcupine.Operation{g.first, g.last} {
		if !op.Input.(*RegisterOp).Write {
			ops = append(ops, op)
		}
	}
	return ops
}

// split joins sorted groups into pieces.
func split(groups []*group) (pieces [][]porcupine.Operation) {
	var piece []porcupine.Operation
	endPiece := func() {
		if len(piece) > 0 {
			pieces, piece = append(pieces, piece), nil
		}
	}
	for _, g := range groups {
		if len(g.reads) >= pieceOverlap {
			// Alone, a group needs no backtracking, and its reads do not constrain each other.
			endPiece()
			for reads := range slices.Chunk(g.reads, pieceLength) {
				pieces = append(pieces, slices.Concat(g.write, reads))
			}
			continue
		}
		ops := slices.Concat(g.write, g.reads)
		if len(piece)+len(ops) > pieceLength || overlap(piece, ops) > pieceOverlap {
			endPiece()
		}
		piece = append(piece, ops...)
	}
	endPiece()
	return pieces
}

// overlap counts the added operations, and those of the piece that may be concurrent with one of them.
func overlap(piece, added []porcupine.Operation) int {
	begin := slices.MinFunc(added, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) }).Call
	count := len(added)
	for i := range piece {
		if piece[i].Return >= begin {
			count++
		}
	}
	return count
}
