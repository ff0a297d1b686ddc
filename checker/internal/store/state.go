package store

import (
	"reflect"
	"unsafe"
)

// Searches learn the type of their states at run time, so that they are compiled only once. This file has all
// conversions between states and addresses. States are allocated and copied as values of their own type, so the
// garbage collector sees any pointers in them.

// State is the address of a value of some [Type].
type State unsafe.Pointer

// StateOf erases the type of a state.
func StateOf[S any](s *S) State { return State(unsafe.Pointer(s)) }

// As is the inverse of StateOf.
func As[S any](s State) *S { return (*S)(unsafe.Pointer(s)) }

// Type is the type of a specification's states.
type Type struct {
	Reflect reflect.Type
	Size    int
	// New allocates a zero state.
	New  func() State
	Copy func(dst, src State)
	// Box returns a copy of a state as a value of its own type. Unbox returns a copy of such a value.
	Box   func(State) any
	Unbox func(any) State

	newArray func(n int) Array
}

// TypeOf describes S.
//
//go:noinline
func TypeOf[S any]() *Type {
	return &Type{
		Reflect:  reflect.TypeFor[S](),
		Size:     int(unsafe.Sizeof(*new(S))),
		New:      func() State { return StateOf(new(S)) },
		Copy:     func(dst, src State) { *As[S](dst) = *As[S](src) },
		Box:      func(s State) any { return *As[S](s) },
		Unbox:    func(v any) State { return StateOf(new(v.(S))) },
		newArray: func(n int) Array { return ArrayOf(make([]S, n)) },
	}
}

// Clone returns a copy of s.
func (t *Type) Clone(s State) State {
	clone := t.New()
	t.Copy(clone, s)
	return clone
}

// Bytes returns the memory of s.
func (t *Type) Bytes(s State) []byte { return bytesAt(s, t.Size) }

// Words returns the whole words of s.
func (t *Type) Words(s State) []uint64 { return wordsAt(s, t.Size) }

func bytesAt(s State, size int) []byte   { return unsafe.Slice(As[byte](s), size) }
func wordsAt(s State, size int) []uint64 { return unsafe.Slice(As[uint64](s), uint(size)/8) }

// Scratch allocates a zero state that one worker overwrites often.
func (t *Type) Scratch() State { return t.ScratchArray(1).At(0) }

// ScratchArray is like Scratch for n states. Padding keeps those of different workers on different cache lines.
func (t *Type) ScratchArray(n int) Array {
	const padding = 128
	return t.newArray(n + 1 + padding/max(t.Size, 1)).Prefix(n)
}

// Single returns the array that consists of s.
func (t *Type) Single(s State) Array { return Array{s, t.Size, 1} }

// Array is a slice of states.
type Array struct {
	first   State
	size, n int
}

// ArrayOf erases the type of a slice.
func ArrayOf[S any](states []S) Array {
	return Array{StateOf(unsafe.SliceData(states)), int(unsafe.Sizeof(states[0])), len(states)}
}

// AsSlice is the inverse of ArrayOf.
func AsSlice[S any](a Array) []S { return unsafe.Slice(As[S](a.first), a.n) }

const outOfRange = "checker: the index of a state is out of range"

func (a Array) Len() int { return a.n }

func (a Array) At(i int) State {
	if uint(i) >= uint(a.n) {
		panic(outOfRange)
	}
	return State(unsafe.Add(unsafe.Pointer(a.first), i*a.size))
}

// Prefix returns the first n states.
func (a Array) Prefix(n int) Array {
	if uint(n) > uint(a.n) {
		panic(outOfRange)
	}
	return Array{a.first, a.size, n}
}

// Hash sets fps to the hashes of the first states. Their size must be a multiple of 8.
func (a Array) Hash(fps []uint64) { HashStates(fps, wordsAt(a.first, a.n*a.size), a.size/8) }
