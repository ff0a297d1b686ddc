package records

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// Batch is a record batch. Segments and snapshots consist of batches.
type Batch struct {
	// Base is the offset of the first record, and Epoch the leader epoch of the batch.
	Base  int64
	Epoch int32
	// Time is the timestamp of the first record, in milliseconds since 1970.
	Time int64
	// Control is set if the batch has control records for the replicas, not metadata records.
	Control bool
	Count   int32
	// Checksum is the batch's CRC, which does not cover the base offset and the epoch.
	Checksum uint32

	body []byte
}

// headerSize is the size of a batch without records. The next constant is the size of the prefix that its length
// field does not count.
const (
	headerSize = 61
	lengthSize = 12
)

// maxBatch bounds the size of a batch: Kafka's controllers write at most 8 MiB.
const maxBatch = 256 << 20

// ErrTorn means that a file ends inside a batch, as it may after a crash.
var ErrTorn = errors.New("the file ends inside a batch")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Reader reads the batches of a file in order.
type Reader struct {
	r *bufio.Reader
	// Position is where the next batch begins.
	Position int64
	buf      bytes.Buffer
	batch    Batch
}

// NewReader reads batches from r.
func NewReader(r io.Reader) *Reader { return &Reader{r: bufio.NewReaderSize(r, 1<<20)} }

// Next returns the next batch, which is valid until the next call. At the end it returns io.EOF, or an error that
// wraps ErrTorn.
func (r *Reader) Next() (*Batch, error) {
	head, err := r.r.Peek(lengthSize)
	if len(head) == 0 && err == io.EOF {
		return nil, io.EOF
	}
	if err != nil && err != io.EOF {
		return nil, err
	}
	if len(head) < lengthSize {
		return nil, fmt.Errorf("%w: byte %d", ErrTorn, r.Position)
	}
	size := int64(int32(binary.BigEndian.Uint32(head[8:])))
	switch {
	case size == 0 && binary.BigEndian.Uint64(head) == 0:
		return nil, fmt.Errorf("%w: zeros from byte %d on", ErrTorn, r.Position)
	case bytes.Count(head, []byte{0x7f}) == lengthSize: // the padding that an embedded node writes
		return nil, fmt.Errorf("%w: padding from byte %d on", ErrTorn, r.Position)
	case size < headerSize-lengthSize || size > maxBatch:
		return nil, fmt.Errorf("byte %d: not a batch: its length is %d", r.Position, size)
	}
	size += lengthSize
	r.buf.Reset()
	if _, err := io.CopyN(&r.buf, r.r, size); err == io.EOF { // allocate for the bytes that exist, not for the claimed size
		return nil, fmt.Errorf("%w: byte %d", ErrTorn, r.Position)
	} else if err != nil {
		return nil, err
	}
	if err := r.batch.parse(r.buf.Bytes()); err != nil {
		return nil, fmt.Errorf("byte %d: %w", r.Position, err)
	}
	r.Position += size
	return &r.batch, nil
}

// CutBatch parses the batch at the start of raw, and returns the bytes after it. The batch refers to raw.
func CutBatch(raw []byte) (b Batch, rest []byte, err error) {
	if len(raw) < headerSize {
		return b, raw, ErrTorn
	}
	size := lengthSize + int64(int32(binary.BigEndian.Uint32(raw[8:])))
	if size < headerSize || size > int64(len(raw)) {
		return b, raw, ErrTorn
	}
	err = b.parse(raw[:size])
	return b, raw[size:], err
}

func (b *Batch) parse(raw []byte) error {
	if magic := raw[16]; magic != 2 {
		return fmt.Errorf("not a batch: magic %d, want 2", magic)
	}
	attributes := binary.BigEndian.Uint16(raw[21:])
	*b = Batch{
		Base: int64(binary.BigEndian.Uint64(raw)), Epoch: int32(binary.BigEndian.Uint32(raw[12:])), Checksum: binary.BigEndian.Uint32(raw[17:]),
		Time: int64(binary.BigEndian.Uint64(raw[27:])), Control: attributes>>5&1 == 1, Count: int32(binary.BigEndian.Uint32(raw[57:])), body: raw[headerSize:],
	}
	if sum := crc32.Checksum(raw[21:], castagnoli); sum != b.Checksum {
		return fmt.Errorf("offset %d: the computed checksum is %08x, but the batch header has %08x", b.Base, sum, b.Checksum)
	}
	if c := attributes & 7; c != 0 {
		return fmt.Errorf("offset %d: the batch is compressed (type %d), which is not supported in a metadata log", b.Base, c)
	}
	return nil
}

// End returns the offset after the last record.
func (b *Batch) End() int64 { return b.Base + int64(b.Count) }

// Entry is a record in a batch. Its bytes belong to the batch.
type Entry struct {
	Offset     int64
	Key, Value []byte
}

// Elected returns the new leader's id if the entry is a LeaderChange record.
func (e *Entry) Elected() (id int32, ok bool) {
	if len(e.Key) < 4 || binary.BigEndian.Uint16(e.Key[2:]) != 2 || len(e.Value) < 6 {
		return 0, false
	}
	return int32(binary.BigEndian.Uint32(e.Value[2:])), true
}

// Records calls f with each record until f returns false.
func (b *Batch) Records(f func(e *Entry) bool) error {
	d := decoder{b: b.body}
	for i := range b.Count {
		size := d.varint()
		if d.err != nil || size < 0 || size > int64(len(d.b)) {
			return fmt.Errorf("offset %d: a record does not fit in its batch", b.Base+int64(i))
		}
		r := decoder{b: d.b[:size]}
		d.b = d.b[size:]
		r.take(1) // attributes
		r.varint()
		e := Entry{Offset: b.Base + r.varint()}
		if n := r.varint(); n > 0 {
			e.Key = r.take(uint64(n))
		}
		if n := r.varint(); n > 0 {
			e.Value = r.take(uint64(n))
		}
		if r.err != nil {
			return fmt.Errorf("offset %d: bad record: %w", b.Base+int64(i), r.err)
		}
		if !f(&e) {
			return nil
		}
	}
	return nil
}

// varint reads a signed varint, as used by the records in a batch.
func (d *decoder) varint() int64 {
	v, n := binary.Varint(d.b)
	if n <= 0 {
		d.fail("bad varint")
		return 0
	}
	d.b = d.b[n:]
	return v
}

// AppendBatch appends a batch of framed records. Tests use it to build logs.
func AppendBatch(dst []byte, b Batch, values ...[]byte) []byte {
	var body []byte
	for i, value := range values {
		r := binary.AppendVarint(binary.AppendVarint([]byte{0}, 0), int64(i))
		r = append(binary.AppendVarint(append(r, 1), int64(len(value))), value...) // 1: no key
		r = append(r, 0)                                                           // no headers
		body = append(binary.AppendVarint(body, int64(len(r))), r...)
	}
	from := len(dst)
	dst = binary.BigEndian.AppendUint64(dst, uint64(b.Base))
	dst = binary.BigEndian.AppendUint32(dst, uint32(headerSize-lengthSize+len(body)))
	dst = binary.BigEndian.AppendUint32(dst, uint32(b.Epoch))
	dst = append(dst, 2, 0, 0, 0, 0)
	attributes := uint16(0)
	if b.Control {
		attributes = 1 << 5
	}
	dst = binary.BigEndian.AppendUint16(dst, attributes)
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(values)-1))
	dst = binary.BigEndian.AppendUint64(dst, uint64(b.Time))
	dst = binary.BigEndian.AppendUint64(dst, uint64(b.Time))
	for range 14 { // no producer
		dst = append(dst, 0xff)
	}
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(values)))
	dst = append(dst, body...)
	binary.BigEndian.PutUint32(dst[from+17:], crc32.Checksum(dst[from+21:], castagnoli))
	return dst
}
