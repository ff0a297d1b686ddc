package session

import (
	"cmp"
	"slices"
)

// results holds a session's results in the order of their numbers. Commands arrive nearly in that order, and their
// results are discarded in it, so this is cheaper than a map.
type results struct {
	array     []numbered
	discarded int // the entries at the start of array that wait to be reused
}

type numbered struct {
	seq   uint64
	value []byte // an Outcome byte followed by the result; never modified
}

func (r *results) all() []numbered { return r.array[r.discarded:] }

// search returns the position of a number in the array, or that at which it belongs.
func (r *results) search(seq uint64) (i int, found bool) {
	all := r.all()
	if len(all) == 0 || seq > all[len(all)-1].seq {
		return len(r.array), false
	}
	if guess := seq - all[0].seq; guess < uint64(len(all)) && all[guess].seq == seq { // no number before it is missing
		return r.discarded + int(guess), true
	}
	i, found = slices.BinarySearchFunc(all, seq, func(n numbered, seq uint64) int { return cmp.Compare(n.seq, seq) })
	return r.discarded + i, found
}

// get returns nil if there is no result.
func (r *results) get(seq uint64) []byte {
	if i, found := r.search(seq); found {
		return r.array[i].value
	}
	return nil
}

func (r *results) set(seq uint64, value []byte) {
	if i, found := r.search(seq); found {
		r.array[i].value = value
	} else {
		r.array = slices.Insert(r.array, i, numbered{seq, value})
	}
}

func (r *results) discardBelow(floor uint64) {
	i, _ := r.search(floor)
	clear(r.array[r.discarded:i])
	r.discarded = i
	if 2*i >= len(r.array) { // so no more entries move than were discarded
		r.array, r.discarded = slices.Delete(r.array, 0, i), 0
	}
}
