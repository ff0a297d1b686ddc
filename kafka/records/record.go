package records

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
)

// Record is a metadata record: a pointer to one of the types of generated.go.
type Record interface {
	// Type returns the record's type number (MetadataRecordType).
	Type() uint64
	read(d *decoder, version int16)
	append(b []byte, version int16) []byte
	structure
}

type kind struct {
	name   string
	newest int16
	make   func() Record
}

// frameVersion is the version of the frame around a record (MetadataRecordSerde).
const frameVersion = 1

// These are the errors of [Decode].
var (
	// ErrRecord means that the bytes are not a metadata record.
	ErrRecord = errors.New("not a metadata record")
	// ErrUnknown means that the record's type or one of its fields is newer than the schemas.
	ErrUnknown = errors.New("unknown")
)

// Decode decodes a metadata record, which shares no memory with b. It tries to read a newer version as the newest
// known one, and then returns the record together with an error that wraps ErrUnknown.
func Decode(b []byte) (Record, int16, error) { return decode(&decoder{b: b}, nil) }

// Decoder decodes a series of records, and reuses memory.
type Decoder struct {
	decoder    decoder
	reuseCache reuseCache
	partition  PartitionRecord
	change     PartitionChangeRecord
}

// Decode is like the function [Decode], but a PartitionRecord or PartitionChangeRecord is valid only until the next
// call.
func (l *Decoder) Decode(b []byte) (Record, int16, error) {
	l.decoder = decoder{b: b}
	return decode(&l.decoder, l)
}

// make returns a record to decode into, reusing one if it can.
func (l *Decoder) make(number uint64, k kind) Record {
	if l == nil || number != l.partition.Type() && number != l.change.Type() {
		return k.make()
	}
	l.reuseCache.int32s, l.reuseCache.uuids = l.reuseCache.int32s[:0], l.reuseCache.uuids[:0]
	l.decoder.reuseCache = &l.reuseCache
	if number == l.partition.Type() {
		l.partition = PartitionRecord{}
		return &l.partition
	}
	l.change = PartitionChangeRecord{}
	return &l.change
}

// Frame splits a record into its type, its version and its body, which is part of b.
func Frame(b []byte) (number uint64, version int16, body []byte, err error) {
	d := decoder{b: b}
	number, version, err = d.frame()
	return number, version, d.b, err
}

func (d *decoder) frame() (uint64, int16, error) {
	frame, number, version := d.uvarint(), d.uvarint(), d.uvarint()
	switch {
	case d.err != nil:
		return 0, 0, fmt.Errorf("%w: %w", ErrRecord, d.err)
	case frame != frameVersion:
		return 0, 0, fmt.Errorf("%w: frame version %d, want %d", ErrRecord, frame, frameVersion)
	case version > 1<<15-1:
		return 0, 0, fmt.Errorf("%w: version %d", ErrRecord, version)
	}
	return number, int16(version), nil
}

// DecodeBody reads the body that [Frame] returned into r. It skips unknown tagged fields. After an
// error, r holds the fields that were read before it.
func DecodeBody(body []byte, r Record, version int16) error {
	d := decoder{b: body}
	d.record(r, version)
	if d.err != nil {
		return fmt.Errorf("%w: %w", ErrRecord, d.err)
	}
	return nil
}

func (d *decoder) record(r Record, version int16) {
	r.read(d, version)
	if d.err == nil && len(d.b) > 0 {
		d.fail("%d bytes after the end of the record", len(d.b))
	}
}

func decode(d *decoder, l *Decoder) (Record, int16, error) {
	number, v, err := d.frame()
	if err != nil {
		return nil, 0, err
	}
	k, ok := known[number]
	if !ok {
		return nil, v, fmt.Errorf("%w record type %d, version %d", ErrUnknown, number, v)
	}
	r := l.make(number, k)
	d.record(r, min(v, k.newest))
	switch {
	case d.err != nil && v > k.newest:
		return nil, v, fmt.Errorf("%w version %d of %s; the newest known version is %d", ErrUnknown, v, k.name, k.newest)
	case d.err != nil:
		return nil, v, fmt.Errorf("%w: %s: %w", ErrRecord, k.name, d.err)
	case d.unknown > 0:
		return r, v, fmt.Errorf("%w field (tag %d) in version %d of %s", ErrUnknown, d.unknown-1, v, k.name)
	}
	return r, v, nil
}

// Append appends a record in a version, with its frame.
func Append(b []byte, r Record, version int16) []byte {
	b = binary.AppendUvarint(append(b, frameVersion), r.Type())
	return r.append(binary.AppendUvarint(b, uint64(version)), version)
}

// Name returns the name of a record's type, such as TopicRecord.
func Name(r Record) string { return TypeName(r.Type()) }

// TypeName returns the name of a record type, or "" if the type is unknown.
func TypeName(number uint64) string {
	if number == clusterIDType {
		return "ClusterIdRecord"
	}
	return known[number].name
}

// UUID is an id of a topic, a directory or an incarnation.
type UUID [16]byte

// String returns the id as Kafka prints it.
func (u UUID) String() string { return base64.RawURLEncoding.EncodeToString(u[:]) }

// MarshalText implements [encoding.TextMarshaler].
func (u UUID) MarshalText() ([]byte, error) { return []byte(u.String()), nil }
