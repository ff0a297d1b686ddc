package wire

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/quorate/quorate/impl/core"
)

// pipelineTag is a tagged field in the headers of Fetch requests and responses (docs/pipelining.md). Kafka
// does not have it. In a request it is one byte: whether the fetch is pipelined. In a response it is the
// window (int8), and the offset (int64) and the preceding epoch (int32) to which the response refers.
const pipelineTag = nodeTag

// checksumTag is a tagged field in the headers of Fetch requests, with [core.Message].LastChecksum (uint32). Kafka skips it.
const checksumTag = pipelineTag + 1

// OtherHistory is a leader's error for a Fetch whose last batch differs from its own at that offset and epoch. The code is that of
// INCONSISTENT_TOPIC_ID. It has this meaning only in the response to a request with a checksum, which Kafka never gets.
const OtherHistory core.ErrorCode = 103

// tagFetch adds the tagged fields of a Fetch to the header that ends dst, which has none yet.
func tagFetch(dst []byte, m *core.Message) []byte {
	if m.Kind != core.Fetch {
		return dst
	}
	countAt := len(dst) - 1
	if m.Window != 0 {
		dst[countAt]++
		dst = appendPipelineTag(dst, m)
	}
	if m.LastChecksum != 0 && !m.Response {
		dst[countAt]++
		dst = append(binary.AppendUvarint(dst, checksumTag), crc32.Size)
		dst = binary.BigEndian.AppendUint32(dst, m.LastChecksum)
	}
	return dst
}

func appendPipelineTag(dst []byte, m *core.Message) []byte {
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

// readFetchTag reads both tags into m from the tagged fields of a header, which skipTags has validated.
func readFetchTag(tags []byte, m *core.Message) error {
	count, tags, _ := uvarint(tags)
	for range count {
		tag, rest, _ := uvarint(tags)
		size, rest, _ := uvarint(rest)
		value := rest[:size]
		tags = rest[size:]
		switch {
		case tag == checksumTag && size == crc32.Size && !m.Response:
			m.LastChecksum = binary.BigEndian.Uint32(value)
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
