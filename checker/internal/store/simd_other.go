//go:build !amd64 || race || purego

package store

// useSIMD is false, so the functions below are never called.
var useSIMD = false

func insertSIMD(_, _ []uint64) (fresh, left uint64)                      { panic("no assembly") }
func prefetchSIMD([]uint64, []uint32, []uint64)                          { panic("no assembly") }
func packSIMD(*byte, []uint64, *uint64, uint64) int                      { panic("no assembly") }
func unpackSIMD(*byte, int, []uint64, *uint64, int) (unpacked, read int) { panic("no assembly") }
