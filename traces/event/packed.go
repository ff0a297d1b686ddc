package event

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"
	"math/bits"
	"slices"

	"github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// A recording whose name ends in BinaryExt packs its events and calls. A packed line is packedMark followed by base64
// of some frames and their CRC-32C. Since it is a line, a reader finds the next process after a torn write.
//
// A frame holds the difference between an entry's binary form and that of the previous entry in the same slot, within
// the segment: the slot, the length, and edits up to that length. An edit is a byte with the number of bytes to keep
// (5 bits) and to replace (3 bits), followed by the new bytes.
const (
	packedMark           = '='
	callSlot             = 0     // all other slots hold events
	lineSlot             = slots // marks a line of JSON for the Packer
	slots                = 255
	maxKept, maxReplaced = 31, 7
	packedLineBytes      = 32 << 10 // a line ends after the frame that exceeds this
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// AppendUnpacked appends an entry for [Packer.Pack], as its slot, its length and its bytes. Packing many entries at
// once takes much less time than packing each, because the previous ones are then in the processor's cache.
func AppendUnpacked(dst []byte, e *Entry) []byte {
	at := len(dst)
	switch {
	case e.Event != nil:
		dst = putEventEntry(append(dst, slotOf(e.Event), 0, 0, 0, 0), e)
	case e.Call != nil:
		dst = putCall(append(dst, callSlot, 0, 0, 0, 0), e.Call)
	default:
		dst = AppendEntry(append(dst, lineSlot, 0, 0, 0, 0), e)
	}
	binary.LittleEndian.PutUint32(dst[at+1:], uint32(len(dst)-at-unpackedHead))
	return dst
}

const unpackedHead = 5

// Packer packs the entries of one segment, after its first line. The zero value is ready.
type Packer struct {
	lines, frames []byte
	previous      [slots][]byte
}

// Pack converts results of [AppendUnpacked] to lines, which are valid until its next call.
func (c *Packer) Pack(entries []byte) []byte {
	c.lines = c.lines[:0]
	for len(entries) > 0 {
		slot, end := entries[0], unpackedHead+binary.LittleEndian.Uint32(entries[1:])
		if slot == lineSlot {
			c.endLine()
			c.lines = append(c.lines, entries[unpackedHead:end]...)
		} else {
			c.pack(slot, entries[unpackedHead:end])
		}
		entries = entries[end:]
	}
	c.endLine()
	return c.lines
}

// slotOf puts events with the same action, peer and parts into one slot. Any choice would be correct.
func slotOf(e *Event) byte {
	h := uint32(len(e.Action))*2 + uint32(flag(e.Log != nil, 1))
	if m := e.Recv; m != nil {
		h = h*31 + uint32(m.Conn.From)*7 + uint32(m.Conn.N)
	}
	if len(e.Send) > 0 {
		h = h*31 + uint32(e.Send[0].Conn.To)*2 + uint32(len(e.Send[0].Records))
	}
	return byte(1 + h%(slots-1))
}

func (c *Packer) pack(slot byte, now []byte) {
	old := c.previous[slot]
	out := binary.AppendUvarint(append(c.frames, slot), uint64(len(now)))
	shared := min(len(old), len(now))
	for at := 0; at < len(now); {
		kept := 0
		if at < shared {
			kept = commonPrefix(old[at:shared], now[at:shared])
		}
		at += kept
		for ; kept > maxKept; kept -= maxKept {
			out = append(out, maxKept<<3)
		}
		edit := len(out)
		out = append(out, byte(kept<<3))
		for end := min(len(now), at+maxReplaced); at < end && (at >= shared || old[at] != now[at]); at++ {
			out = append(out, now[at])
			out[edit]++
		}
	}
	c.frames, c.previous[slot] = out, append(old[:0], now...)
	if len(out) > packedLineBytes {
		c.endLine()
	}
}

// commonPrefix returns the number of equal bytes at the start of two slices of one length.
func commonPrefix(a, b []byte) (n int) {
	for ; n+8 <= len(a); n += 8 {
		if x := binary.LittleEndian.Uint64(a[n:]) ^ binary.LittleEndian.Uint64(b[n:]); x != 0 {
			return n + bits.TrailingZeros64(x)/8
		}
	}
	for n < len(a) && a[n] == b[n] {
		n++
	}
	return n
}

func (c *Packer) endLine() {
	if len(c.frames) == 0 {
		return
	}
	c.frames = binary.LittleEndian.AppendUint32(c.frames, crc32.Checksum(c.frames, castagnoli))
	c.lines = append(base64.RawStdEncoding.AppendEncode(append(c.lines, packedMark), c.frames), '\n')
	c.frames = c.frames[:0]
}

func putEventEntry(dst []byte, e *Entry) []byte {
	dst = AppendBinary(putInt(dst, e.Millis), e.Event)
	if q := e.Request; q != nil {
		dst = putNode(putNode(putText(dst, q.Cluster), q.From), q.To)
	}
	return dst
}

func putCall(dst []byte, c *calls.Event) []byte {
	dst = putText(dst, string(c.Action))
	dst = putInt(putInt(putInt(dst, c.Base), c.End), int64(c.Epoch))
	dst = binary.LittleEndian.AppendUint64(dst, c.Batch)
	dst = binary.LittleEndian.AppendUint64(dst, c.State)
	for _, digest := range c.Records {
		dst = binary.LittleEndian.AppendUint64(dst, digest)
	}
	return dst
}

// unpacker decodes the packed lines of one segment.
type unpacker struct {
	line, rest []byte // the current line without base64, and its unread frames
	previous   [slots][]byte
	requests   [slots]struct { // the last request in each slot, which most events repeat
		encoded string
		decoded *Request
	}
	names ndjson.Scanner
}

var (
	errChecksum = errors.New("the line does not match its checksum")
	errFrame    = errors.New("invalid frame in a packed line")
)

// begin makes a packed line the current one.
func (u *unpacker) begin(line []byte) (err error) {
	u.line, err = base64.RawStdEncoding.AppendDecode(u.line[:0], bytes.TrimSpace(line[1:]))
	n := len(u.line) - crc32.Size
	if err != nil || n <= 0 || binary.LittleEndian.Uint32(u.line[n:]) != crc32.Checksum(u.line[:n], castagnoli) {
		return errChecksum
	}
	u.rest = u.line[:n]
	return nil
}

// frame applies the next frame to its slot.
func (u *unpacker) frame() (slot byte, err error) {
	slot = u.rest[0]
	if slot >= slots {
		return 0, errFrame
	}
	old := u.previous[slot]
	size, n := binary.Uvarint(u.rest[1:])
	if n <= 0 || size > uint64(len(old)+len(u.rest)) {
		return 0, errFrame
	}
	edits := u.rest[1+n:]
	now := slices.Grow(old, max(0, int(size)-len(old)))[:size]
	for at := 0; at < len(now); {
		if len(edits) == 0 {
			return 0, errFrame
		}
		at += int(edits[0] >> 3)
		replaced := int(edits[0] & maxReplaced)
		if at+replaced > len(now) || replaced >= len(edits) {
			return 0, errFrame
		}
		for _, b := range edits[1 : 1+replaced] { // faster than copy, for so few
			now[at] = b
			at++
		}
		edits = edits[1+replaced:]
	}
	u.previous[slot], u.rest = now, edits
	return slot, nil
}

// next decodes the next entry of the current line.
func (u *unpacker) next(node Node, e *Entry) error {
	slot, err := u.frame()
	if err != nil {
		return err
	}
	d := binaryDecoder{b: u.previous[slot], names: &u.names}
	if slot == callSlot {
		*e = Entry{Call: d.call(), room: e.room}
		return d.err
	}
	e.reset()
	d.room, e.Event.Node, e.Millis = e.room, node, d.offset("ms")
	d.event(e.Event)
	if rest, last := d.b[d.at:], &u.requests[slot]; len(rest) > 0 {
		if string(rest) != last.encoded {
			last.encoded = string(rest)
			last.decoded = &Request{Cluster: d.text("request"), From: d.statedKey(), To: d.statedKey()}
		}
		e.Request = last.decoded
	}
	return d.err
}

func (d *binaryDecoder) statedKey() Node {
	return Node{ID: d.int32("request", -1), Dir: d.text("request")}
}

func (d *binaryDecoder) call() *calls.Event {
	c := &calls.Event{Version: calls.Version, Action: calls.Action(d.text("call"))}
	c.Base, c.End, c.Epoch = d.offset("call.base"), d.offset("call.end"), d.int32("call.epoch", math.MinInt32)
	c.Batch, c.State = d.digest("call.batch"), d.digest("call.state")
	for d.at < len(d.b) {
		c.Records = append(c.Records, d.digest("call.records"))
	}
	return c
}
