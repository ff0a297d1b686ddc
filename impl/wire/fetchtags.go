package wire

import (
	"encoding/binary"

	"github.com/quorate/quorate/impl/core"
)

// pipelineTag is a tagged field in the headers of Fetch requests and responses (docs/pipelining.md). Kafka
// does not have it. In a request it is one byte: whether the fetch is pipelined. In a response it is the
// window (int8), and the offset (int64) and the preceding epoch (int32) to which the response refers.
const pipelineTag = nodeTag

// tagFetch adds pipelineTag to the header that ends dst, if the message has a window.
func tagFetch(dst []byte, m *core.Message) []byte {
	if m.Kind != core.Fetch || m.Window == 0 {
		return dst
	}
	dst[len(dst)-1] = 1 // the number of tagged fields
	dst = binary.AppendUvarint(dst, pipelineTag)
	switch {
	case m.Response:
		dst = binary.BigEndian.AppendUint64(append(dst, 13, byte(m.Window)), uint64(m.Offset))
		return binary.BigEndian.AppendUint32(dst, uint32(m.LastEpoch))
	case m.Pipelined:
		return append(dst, 1, 1)
	}
	return append(dst, 1, 0)
}

// readFetchTag reads pipelineTag into m from the tagged fields of a header, which skipTags has validated.
func readFetchTag(tags []byte, m *core.Message) error {
	count, tags, _ := uvarint(tags)
	for range count {
		tag, rest, _ := uvarint(tags)
		size, rest, _ := uvarint(rest)
		value := rest[:size]
		tags = rest[size:]
		switch {
		case tag != pipelineTag:
		case !m.Response && size == 1:
			m.Window, m.Pipelined = 1, value[0] != 0
		case m.Response && size == 13 && value[0] > 0:
			m.Window, m.Offset, m.LastEpoch = int(value[0]), core.Offset(binary.BigEndian.Uint64(value[1:])), core.Epoch(binary.BigEndian.Uint32(value[9:]))
		default:
			return malformed("invalid pipelining field of %d bytes in the header", size)
		}
	}
	return nil
}
