// Package metadata defines the levels of metadata.version and a cluster's bootstrap records.
//
// Read [Bootstrap], [Decode] and [Format] first. A Bootstrap holds the records that formatting prepared for the
// first leader. It is read from the zero checkpoint (KIP-1170) or from a legacy bootstrap.checkpoint. Its records
// are not committed, and this package cannot apply them. The codecs are in kafka/records.
//
// Package controller chooses the records that a leader writes at activation, and package format chooses the records
// that formatting writes.
package metadata
