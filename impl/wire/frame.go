package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/quorate/quorate/internal/node/observe"
)

// These constants limit the frames that a replica accepts, in bytes.
const (
	// MaxRequest bounds all requests and responses that have no specific limit below.
	MaxRequest = 1 << 20
	// MaxBrokerRequest bounds the requests in which a broker reports on all of its partitions, or
	// forwards a client's request (socket.request.max.bytes).
	MaxBrokerRequest = 100 << 20
	// MaxMessage bounds replica requests, which have a few hundred bytes plus a client id of at most 32 KiB. A
	// decoded body may be a hundred times as large in memory.
	MaxMessage = 64 << 10
	// MaxRecords caps the bytes that a Fetch or FetchSnapshot gets, unless a single batch is larger
	// (KafkaRaftClient.MAX_FETCH_SIZE_BYTES).
	MaxRecords = 8 << 20
	// MaxResponse bounds responses. A Fetch response has at most the requested number of bytes, or one batch.
	MaxResponse = 32 << 20
)

// firstRead is the number of bytes of a frame that are read before its declared length is trusted.
const firstRead = 64 << 10

// ErrMalformed is wrapped by every error about invalid bytes. The caller should close the connection.
var ErrMalformed = errors.New("malformed")

func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

const alterPartition, assignReplicasToDirs API = 56, 73

// LimitOf returns the size limit of the request whose frame starts with the given bytes.
func LimitOf(frame []byte) int {
	if len(frame) >= 6 {
		switch API(binary.BigEndian.Uint16(frame[4:])) {
		case alterPartition, assignReplicasToDirs, Envelope:
			return MaxBrokerRequest
		}
	}
	return MaxRequest
}

// ReadFrame reads a frame of at most limit bytes and returns its content, in buf if it is large enough.
// Memory grows with the bytes that arrive, not with the length that is announced. The error is io.EOF
// only between frames.
func ReadFrame(r io.Reader, limit int, buf []byte) ([]byte, error) {
	// The length is read into buf too: a local array would escape to the heap.
	if cap(buf) < 4 {
		buf = make([]byte, 0, 512)
	}
	if _, err := io.ReadFull(r, buf[:4]); err != nil {
		return nil, err
	}
	size := int64(int32(binary.BigEndian.Uint32(buf[:4])))
	if size < 0 || size > int64(limit) {
		return nil, malformed("frame of %d bytes, at most %d are allowed", size, limit)
	}
	n := int(size)
	if cap(buf) >= n {
		buf = buf[:n]
		if _, err := io.ReadFull(r, buf); err != nil {
			return nil, inFrame(err)
		}
		return buf, nil
	}
	buf = buf[:0]
	observe.If(n > firstRead, observe.GrowingFrame)
	for want := firstRead; len(buf) < n; want *= 2 {
		have := len(buf)
		if have >= n/16 && n > MaxRequest {
			want = n // doubling further would leave as much garbage as the frame is large
		}
		grown := make([]byte, min(want, n))
		copy(grown, buf)
		if _, err := io.ReadFull(r, grown[have:]); err != nil {
			return nil, inFrame(err)
		}
		buf = grown
	}
	return buf, nil
}

func inFrame(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// beginFrame makes room for the length of a frame; endFrame fills it in.
func beginFrame(dst []byte) ([]byte, int) {
	return append(dst, 0, 0, 0, 0), len(dst)
}

// endFrame takes the result of beginFrame, and that with the message appended. kmsg returns nil for a message with a string
// that Kafka cannot read. endFrame then appends nothing.
func endFrame(begun, whole []byte, start int) []byte {
	if whole == nil {
		return begun[:start]
	}
	binary.BigEndian.PutUint32(whole[start:], uint32(len(whole)-start-4))
	return whole
}
