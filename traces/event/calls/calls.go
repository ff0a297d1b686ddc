// Package calls defines the events in which a node records the calls of its state machine and the results of appends.
// They are entries of its recording. Earlier releases wrote them to calls-N.ndjson. Package traces/calls validates them.
package calls

import (
	"hash/crc32"
)

// Version is the version of the format.
const Version = 1

// Action is the kind of an event.
type Action string

// Actions.
const (
	Start    Action = "Start"    // a process starts, with an empty state machine
	Load     Action = "Load"     // the machine loads the snapshot that ends at End, in Epoch
	Apply    Action = "Apply"    // it applies the batch from Base to End, of Epoch; a control batch has no Records
	Snapshot Action = "Snapshot" // it is captured for a snapshot that ends at End, in Epoch
	Lead     Action = "Lead"     // it is told that this node leads Epoch
	Close    Action = "Close"    // the node has stopped

	Propose   Action = "Propose"   // a client appends Records
	Committed Action = "Committed" // it is told that they are committed from Base on, in Epoch
	Failed    Action = "Failed"    // it is told that they were not written
)

// Event is one line. An append with an unknown outcome has a Propose event only. In a recording, each digest is hashed
// again with the key that its segment names.
type Event struct {
	Version int    `json:"v"`
	Action  Action `json:"action"`
	Base    int64  `json:"base,omitempty"`
	End     int64  `json:"end,omitempty"`
	Epoch   int32  `json:"epoch,omitempty"`
	// Records has the [Digest] of each record.
	Records []uint64 `json:"records,omitempty"`
	// Batch is a digest of all that an Apply gave to the machine, or 0 for a control batch. Records is then optional.
	Batch uint64 `json:"batch,omitempty"`
	// State is the digest of the machine's state after a Load, a Snapshot or an Apply, or 0 if none was taken.
	State uint64 `json:"state,omitempty"`
}

// Shorten converts a hash to a digest that is not 0, and that any JSON reader keeps exactly.
func Shorten(hash uint64) uint64 { return 1 + (hash^hash>>52)&(1<<52-1) }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Digest returns 53 bits that identify a record's value, and that any JSON reader keeps exactly: the low
// 21 bits of its CRC-32, then its CRC-32C.
func Digest(value []byte) uint64 {
	return uint64(crc32.ChecksumIEEE(value)&(1<<21-1))<<32 | uint64(crc32.Checksum(value, castagnoli))
}
