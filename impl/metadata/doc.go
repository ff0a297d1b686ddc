// Package metadata has the levels of metadata.version and the records that a cluster begins with.
//
// Read [Bootstrap], [Decode] and [Format] first. A Bootstrap is what format wrote for the first
// leader. It is read from the zero checkpoint (KIP-1170) or from a legacy bootstrap.checkpoint. Its
// records are not committed, and this package cannot apply them. The codecs are in kafka/records.
//
// Package controller decides what a leader writes at activation, and package format decides what
// format writes.
package metadata
