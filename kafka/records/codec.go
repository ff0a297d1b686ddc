package records

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
)

// decoder reads fields in the compact encoding with tagged fields, which all metadata records use. After an error
// it returns zeros.
type decoder struct {
	b   []byte
	err error
	// unknown is the first unknown tag plus 1, or 0 if there was none.
	unknown    uint64
	reuseCache *reuseCache
}

// reuseCache is reusable memory for a record's lists, valid until the next record is read. If it is nil, each list is
// allocated.
type reuseCache struct {
	int32s []int32
	uuids  []UUID
}

func (d *decoder) fail(format string, args ...any) {
	if d.err == nil {
		d.err = fmt.Errorf(format, args...)
	}
	d.b = nil
}

// take returns the next n bytes, which alias the input.
func (d *decoder) take(n uint64) []byte {
	if n > uint64(len(d.b)) {
		d.fail("%d bytes are missing", n-uint64(len(d.b)))
		return zeros[:min(n, uint64(len(zeros)))]
	}
	b := d.b[:n]
	d.b = d.b[n:]
	return b
}

var zeros [16]byte

func (d *decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 || v > math.MaxUint32 {
		d.fail("bad varint")
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *decoder) bool() bool       { return d.take(1)[0] != 0 }
func (d *decoder) int8() int8       { return int8(d.take(1)[0]) }
func (d *decoder) int16() int16     { return int16(binary.BigEndian.Uint16(d.take(2))) }
func (d *decoder) uint16() uint16   { return binary.BigEndian.Uint16(d.take(2)) }
func (d *decoder) int32() int32     { return int32(binary.BigEndian.Uint32(d.take(4))) }
func (d *decoder) int64() int64     { return int64(binary.BigEndian.Uint64(d.take(8))) }
func (d *decoder) float64() float64 { return math.Float64frombits(binary.BigEndian.Uint64(d.take(8))) }
func (d *decoder) uuid() UUID       { return UUID(d.take(16)) }

func (d *decoder) nullable() *string {
	n := d.uvarint()
	if n == 0 {
		return nil
	}
	b := d.take(n - 1)
	if d.err != nil {
		return nil
	}
	s := string(b)
	return &s
}

func (d *decoder) string() string {
	if s := d.nullable(); s != nil {
		return *s
	}
	d.fail("a non-nullable string is null")
	return ""
}

func (d *decoder) bytes() []byte { return []byte(d.string()) }

func (d *decoder) int32s(nullable bool) []int32 {
	if d.reuseCache == nil {
		return array(d, nullable, (*decoder).int32)
	}
	return arrayIn(&d.reuseCache.int32s, d, nullable, (*decoder).int32)
}

func (d *decoder) uuids(nullable bool) []UUID {
	if d.reuseCache == nil {
		return array(d, nullable, (*decoder).uuid)
	}
	return arrayIn(&d.reuseCache.uuids, d, nullable, (*decoder).uuid)
}

// array reads an array, and returns nil for a null one.
func array[T any](d *decoder, nullable bool, one func(*decoder) T) []T {
	var own []T
	return arrayIn(&own, d, nullable, one)
}

// arrayIn is like array, but allocates at the end of room.
func arrayIn[T any](room *[]T, d *decoder, nullable bool, one func(*decoder) T) []T {
	n := d.uvarint()
	if n == 0 {
		if !nullable {
			d.fail("a non-nullable array is null")
		}
		return nil
	}
	if n-1 > uint64(len(d.b)) { // every element takes at least one byte
		d.fail("an array of %d elements does not fit in %d bytes", n-1, len(d.b))
		return nil
	}
	list, from := *room, len(*room)
	if list == nil {
		list = make([]T, 0, min(n-1, 16)) // the claimed length is not trusted
	}
	for ; n > 1 && d.err == nil; n-- {
		list = append(list, one(d))
	}
	*room = list
	return list[from:len(list):len(list)]
}

// tag starts a tagged field and limits the decoder to its bytes. rest is the input after the field.
func (d *decoder) tag() (tag uint64, rest []byte) {
	tag = d.uvarint()
	b := d.take(d.uvarint())
	if d.err == nil {
		rest, d.b = d.b, b
	}
	return tag, rest
}

// skip skips a field that is in no schema.
func (d *decoder) skip(tag uint64) {
	if d.unknown == 0 && d.err == nil {
		d.unknown = tag + 1
	}
	d.b = nil
}

// end ends a tagged field.
func (d *decoder) end(rest []byte) {
	if len(d.b) > 0 {
		d.fail("%d bytes after a tagged field", len(d.b))
	}
	if d.err == nil {
		d.b = rest
	}
}

func appendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

func appendInt8(b []byte, v int8) []byte     { return append(b, byte(v)) }
func appendInt16(b []byte, v int16) []byte   { return binary.BigEndian.AppendUint16(b, uint16(v)) }
func appendUint16(b []byte, v uint16) []byte { return binary.BigEndian.AppendUint16(b, v) }
func appendInt32(b []byte, v int32) []byte   { return binary.BigEndian.AppendUint32(b, uint32(v)) }
func appendInt64(b []byte, v int64) []byte   { return binary.BigEndian.AppendUint64(b, uint64(v)) }
func appendUUID(b []byte, v UUID) []byte     { return append(b, v[:]...) }
func appendFloat64(b []byte, v float64) []byte {
	return binary.BigEndian.AppendUint64(b, math.Float64bits(v))
}

func appendString(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))+1), s...)
}

func appendBytes(b, v []byte) []byte { return appendString(b, string(v)) }

func appendNullable(b []byte, s *string) []byte {
	if s == nil {
		return append(b, 0)
	}
	return appendString(b, *s)
}

func appendArray[T any](b []byte, list []T, nullable bool, one func([]byte, T) []byte) []byte {
	if nullable && list == nil {
		return append(b, 0)
	}
	b = binary.AppendUvarint(b, uint64(len(list))+1)
	for _, x := range list {
		b = one(b, x)
	}
	return b
}

// tags writes tagged fields, in order.
type tags struct{ number, field int } // the positions of the field count and of the last field

func (t *tags) begin(b []byte) []byte {
	t.number = len(b)
	return append(b, 0)
}

// add starts a field, and end writes its length.
func (t *tags) add(b []byte, tag uint64) []byte {
	b[t.number]++ // one byte suffices: no record has 128 tagged fields
	b = append(binary.AppendUvarint(b, tag), 0)
	t.field = len(b)
	return b
}

func (t *tags) end(b []byte) []byte {
	n := len(b) - t.field
	if n < 0x80 {
		b[t.field-1] = byte(n)
		return b
	}
	return slices.Replace(b, t.field-1, t.field, binary.AppendUvarint(nil, uint64(n))...)
}
