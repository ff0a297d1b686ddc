// Package store holds the data of a search: the table of fingerprints (table.go, grow.go), packed states (codec.go,
// archive.go), parent links (parents.go), and interned values (pages.go). Large arrays are allocated outside the Go
// heap. The package works on bytes and numbers, and does not depend on any specification.
package store
