package log

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"

	"github.com/quorate/quorate/traces/event"
)

// A batch is the unit of writing, fetching and truncating. Its checksum covers neither its base offset, its length nor its
// epoch, so [Batches] checks the first and the last against the previous batch.

// These constants describe the big-endian layout of a record batch (Apache Kafka, DefaultRecordBatch).
const (
	posLength      = 8  // int32: bytes after this field
	posEpoch       = 12 // int32: partition leader epoch; outside the checksum
	posMagic       = 16 // int8: 2
	posCRC         = 17 // uint32: CRC-32C of all bytes after it
	posAttributes  = 21 // int16
	posLastDelta   = 23 // int32: offset of the last record - base offset
	posFirstTime   = 27 // int64, milliseconds
	posMaxTime     = 35 // int64, milliseconds
	posProducer    = 43 // int64 id, int16 epoch, int32 sequence: all -1
	posRecordCount = 57 // int32

	// HeaderSize is the number of bytes of a batch before its records.
	HeaderSize = 61
	// MaxBatchBytes is the largest batch that is accepted, in bytes with its
	// header. Kafka's leader builds batches of at most 8 MiB.
	MaxBatchBytes = 16 << 20

	lengthOverhead   = posEpoch // bytes that the length field does not count
	magic            = 2
	attributeControl = 0x20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Batch is one record batch: a validated header, and the batch's bytes.
type Batch struct {
	// Base is the offset of the first record, End the offset after the last.
	Base, End int64
	// Epoch is the epoch of the leader that appended the batch.
	Epoch int32
	// Control is set if the batch holds control records, such as LeaderChange.
	Control bool
	// Timestamp is the largest record timestamp, in milliseconds since 1970.
	Timestamp int64
	// Bytes is the whole batch with its header. It is part of the buffer that was
	// parsed.
	Bytes []byte
}

// AppendRuns adds the batch's records to runs, extending the last run if they are of the same kind. Control records
// that KRaft does not write count as LeaderChange.
func (b Batch) AppendRuns(runs []event.Run) []event.Run {
	if !b.Control {
		return event.AppendRun(runs, event.Run{Epoch: b.Epoch, Kind: event.Data, Count: b.End - b.Base})
	}
	n := len(runs)
	err := b.Records(func(r Record) error {
		run := event.Run{Epoch: b.Epoch, Kind: event.LeaderChange, Count: 1}
		switch r.Control() {
		case ControlKRaftVersion:
			run.Kind = event.KRaftVersion
		case ControlKRaftVoters:
			run.Kind = event.KRaftVoters
			voters, err := ParseKRaftVoters(r.Value)
			if err != nil {
				return err
			}
			run.Voters = keys(voters)
		}
		runs = event.AppendRun(runs, run)
		return nil
	})
	if err != nil { // the checksum is valid, so another implementation wrote these records
		return event.AppendRun(runs[:n], event.Run{Epoch: b.Epoch, Kind: event.LeaderChange, Count: b.End - b.Base})
	}
	return runs
}

// BatchError describes an invalid batch.
type BatchError struct {
	// Pos is the position of the invalid batch in the input, in bytes.
	Pos int
	// Offset is the expected base offset of the batch, or -1 if any offset is allowed.
	Offset int64
	// Incomplete is set if the input ends inside the batch.
	Incomplete bool
	Reason     string
}

// Error implements error.
func (e *BatchError) Error() string {
	if e.Offset < 0 {
		return fmt.Sprintf("record batch at byte %d: %s", e.Pos, e.Reason)
	}
	return fmt.Sprintf("record batch at byte %d (offset %d): %s", e.Pos, e.Offset, e.Reason)
}

// parse reads the batch at the start of b. The reason is empty if the batch is valid on its own: complete, in
// format 2, with a correct checksum and a plausible header.
func parse(b []byte) (batch Batch, reason string, incomplete bool) { return parseAs(b, false) }

// parseAs is parse. With checked, the checksum is known to be correct.
func parseAs(b []byte, checked bool) (batch Batch, reason string, incomplete bool) {
	if len(b) < lengthOverhead {
		return batch, fmt.Sprintf("%d bytes are too few for a header", len(b)), true
	}
	length := int64(int32(binary.BigEndian.Uint32(b[posLength:])))
	if length < HeaderSize-lengthOverhead || length > MaxBatchBytes-lengthOverhead {
		return batch, fmt.Sprintf("length %d is out of range", length), false
	}
	size := int(length) + lengthOverhead
	if len(b) > posMagic && b[posMagic] != magic {
		return batch, fmt.Sprintf("magic %d is not %d", b[posMagic], magic), false
	}
	if size > len(b) {
		return batch, fmt.Sprintf("%d of %d bytes", len(b), size), true
	}
	b = b[:size:size]
	if !checked {
		if want, have := binary.BigEndian.Uint32(b[posCRC:]), crc32.Checksum(b[posAttributes:], castagnoli); want != have {
			return batch, fmt.Sprintf("stored checksum %08x does not match computed checksum %08x", want, have), false
		}
	}
	attributes := binary.BigEndian.Uint16(b[posAttributes:])
	if attributes&^attributeControl != 0 {
		return batch, fmt.Sprintf("attributes %#x are not supported", attributes), false
	}
	base := int64(binary.BigEndian.Uint64(b))
	epoch := int32(binary.BigEndian.Uint32(b[posEpoch:]))
	delta := int32(binary.BigEndian.Uint32(b[posLastDelta:]))
	count := int32(binary.BigEndian.Uint32(b[posRecordCount:]))
	if base < 0 || epoch < 0 || delta < 0 || base > math.MaxInt64-int64(delta)-1 {
		return batch, fmt.Sprintf("base offset %d, epoch %d, last offset delta %d", base, epoch, delta), false
	}
	if int64(count) != int64(delta)+1 {
		return batch, fmt.Sprintf("%d records with last offset delta %d", count, delta), false
	}
	return Batch{
		Base:      base,
		End:       base + int64(delta) + 1,
		Epoch:     epoch,
		Control:   attributes&attributeControl != 0,
		Timestamp: int64(binary.BigEndian.Uint64(b[posMaxTime:])),
		Bytes:     b,
	}, "", false
}

// Batches iterates over consecutive batches. It validates each batch's length, magic, checksum and header, and
// checks that offsets have no gaps and epochs do not decrease. It does not panic on any input.
//
//	it := log.NewBatches(bytes)
//	for it.Next() {
//		… it.Batch() …
//	}
//	if it.Err() != nil { … }
type Batches struct {
	rest    []byte
	pos     int
	next    int64 // the required offset of the next batch, or -1 for any
	epoch   int32 // the minimum epoch of the next batch
	batch   Batch
	err     *BatchError
	checked bool // the checksums are known to be correct
}

// NewBatches iterates over the batches in b, which may start at any offset.
func NewBatches(b []byte) Batches {
	return NewBatchesAt(b, -1, 0)
}

// NewBatchesAt iterates over the batches in b, the first of which must have the
// given offset (-1: any) and at least the given epoch.
func NewBatchesAt(b []byte, offset int64, epoch int32) Batches {
	return Batches{rest: b, next: offset, epoch: epoch}
}

// Next moves to the next batch. It returns false at the end and at the first bad
// batch.
func (it *Batches) Next() bool {
	if len(it.rest) == 0 || it.err != nil {
		return false
	}
	b, reason, incomplete := parseAs(it.rest, it.checked)
	if reason == "" {
		reason = it.chained(b)
	}
	if reason != "" {
		it.err = &BatchError{Pos: it.pos, Offset: it.next, Incomplete: incomplete, Reason: reason}
		return false
	}
	it.batch = b
	it.rest = it.rest[len(b.Bytes):]
	it.pos += len(b.Bytes)
	it.next, it.epoch = b.End, b.Epoch
	return true
}

func (it *Batches) chained(b Batch) string {
	if it.next >= 0 && b.Base != it.next {
		return fmt.Sprintf("base offset is %d", b.Base)
	}
	if b.Epoch < it.epoch {
		return fmt.Sprintf("epoch %d after epoch %d", b.Epoch, it.epoch)
	}
	return ""
}

// Batch returns the batch that Next moved to.
func (it *Batches) Batch() Batch { return it.batch }

// Pos returns the position in bytes after the last good batch.
func (it *Batches) Pos() int { return it.pos }

// Err returns a [*BatchError] for the batch that ended the iteration, nil if all
// were good.
func (it *Batches) Err() error {
	if it.err == nil {
		return nil
	}
	return it.err
}
