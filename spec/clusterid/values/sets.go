package values

import "math/bits"

// Set is a set of clusters, directories or cluster ids.
type Set = uint8

// Has reports whether i is in a set.
func Has(s Set, i int) bool { return s>>i&1 == 1 }

// With returns a set with i added.
func With(s Set, i int) Set { return s | 1<<i }

// Size returns the number of members of a set.
func Size(s Set) int { return bits.OnesCount8(s) }
