package clusterid

import "slices"

// The proof does not read this file, but relies on its contracts in internal/proof/meaning. A change needs the review that
// spec/reviewed.go describes.

// Apply replays a record.
func (m Image) Apply(r Record) Image {
	m.apply(r)
	return m
}

// Replayed returns the image after some records.
func (m Image) Replayed(records []Record) Image {
	for _, r := range records {
		m.apply(r)
	}
	return m
}

// Lists reports whether a node id is among some.
func Lists(nodes []int32, node int32) bool { return slices.Contains(nodes, node) }
