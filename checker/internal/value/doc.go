// Package value implements the checker's state operations for ordinary Go types: a canonical encoding, deep copies,
// permutation of symmetric values, printing, and comparison with JSON.
//
// [Compile] turns a type into a list of operations on its memory, so that encoding and decoding
// use no reflection, except for maps. Equal values have equal encodings: a nil slice or map equals
// an empty one, and the order of a map or a [Collection] does not count.
//
// [Dictionaries] make a second, shorter and faster encoding, in which common values are numbers. A [Permuter] finds
// the canonical form of either encoding: it sorts the symmetric values by their signatures, and permutes only ties.
package value
