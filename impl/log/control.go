package log

import (
	"encoding/binary"
	"fmt"
)

// Control records are written by the protocol itself. The key has the type, and the value is one of Kafka's messages: a version
// of two bytes, its fields, and a section of tagged fields, which is a single 0 if there are none.

// ControlType is the type of a control record (ControlRecordType).
type ControlType int16

// These are the control record types that KRaft defines. Kafka's reader crashes on any other type.
const (
	ControlLeaderChange   ControlType = 2
	ControlSnapshotHeader ControlType = 3
	ControlSnapshotFooter ControlType = 4
	ControlKRaftVersion   ControlType = 5
	ControlKRaftVoters    ControlType = 6
)

var controlNames = map[ControlType]string{
	ControlLeaderChange:   "LeaderChange",
	ControlSnapshotHeader: "SnapshotHeader",
	ControlSnapshotFooter: "SnapshotFooter",
	ControlKRaftVersion:   "KRaftVersion",
	ControlKRaftVoters:    "KRaftVoters",
}

// String returns Kafka's name of the type.
func (t ControlType) String() string {
	if name, ok := controlNames[t]; ok {
		return name
	}
	return fmt.Sprintf("control record of type %d", int16(t))
}

// key returns the key of a control record: int16 version 0, int16 type.
func (t ControlType) key() []byte {
	return binary.BigEndian.AppendUint16(make([]byte, 2, 4), uint16(t))
}

// Control returns the type of a control record, or -1 if its key has no type.
func (r Record) Control() ControlType {
	if len(r.Key) < 4 {
		return -1
	}
	return ControlType(binary.BigEndian.Uint16(r.Key[2:]))
}

// snapshotVersion is the version of SnapshotHeaderRecord and SnapshotFooterRecord.
const snapshotVersion = 0

// AppendSnapshotHeaderBatch appends the first control batch of a snapshot. The lastTimestamp is the timestamp of
// the last record that the snapshot covers; both timestamps are in milliseconds since 1970. The records in more go
// into the same batch: with kraft.version 1 or later, they are KRaftVersion and KRaftVoters.
func AppendSnapshotHeaderBatch(dst []byte, base int64, epoch int32, lastTimestamp, timestamp int64, more ...ControlRecord) []byte {
	value := binary.BigEndian.AppendUint16(nil, snapshotVersion)
	value = binary.BigEndian.AppendUint64(value, uint64(lastTimestamp))
	header := ControlRecord{ControlSnapshotHeader, append(value, 0)}
	return appendControlBatch(dst, base, epoch, timestamp, append([]ControlRecord{header}, more...)...)
}

// AppendSnapshotFooterBatch appends the control batch that a snapshot ends with.
func AppendSnapshotFooterBatch(dst []byte, base int64, epoch int32, timestamp int64) []byte {
	value := binary.BigEndian.AppendUint16(nil, snapshotVersion)
	return appendControlBatch(dst, base, epoch, timestamp, ControlRecord{ControlSnapshotFooter, append(value, 0)})
}

// appendControlBatch appends a control batch.
func appendControlBatch(dst []byte, base int64, epoch int32, timestamp int64, records ...ControlRecord) []byte {
	start := len(dst)
	dst = appendHeader(dst, base, epoch, attributeControl, len(records), timestamp)
	for i, r := range records {
		dst = appendRecord(dst, i, r.Kind.key(), r.Value)
	}
	return seal(dst, start)
}

// ParseSnapshotHeader decodes the value of a SnapshotHeader record. It returns the timestamp of the last record
// that the snapshot covers, in milliseconds since 1970, or false if the value is malformed.
func ParseSnapshotHeader(value []byte) (lastTimestamp int64, ok bool) {
	const size = 2 + 8 // the version and the timestamp
	if len(value) < size || binary.BigEndian.Uint16(value) != snapshotVersion || !onlyTags(value[size:]) {
		return 0, false
	}
	return int64(binary.BigEndian.Uint64(value[2:])), true
}

// ParseSnapshotFooter reports whether value is a valid SnapshotFooter record.
func ParseSnapshotFooter(value []byte) bool {
	return len(value) >= 2 && binary.BigEndian.Uint16(value) == snapshotVersion && onlyTags(value[2:])
}

// onlyTags reports whether b consists only of a tagged field section. It accepts any tags, since a newer Kafka may
// add some.
func onlyTags(b []byte) bool {
	count, used := binary.Uvarint(b)
	if used <= 0 {
		return false
	}
	b = b[used:]
	for ; count > 0; count-- {
		_, used := binary.Uvarint(b) // tag
		if used <= 0 {
			return false
		}
		b = b[used:]
		size, used := binary.Uvarint(b)
		if used <= 0 || size > uint64(len(b)-used) {
			return false
		}
		b = b[used+int(size):]
	}
	return len(b) == 0
}
