package image

import (
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// Encode returns a framed record, in the record version that a metadata.version uses (MetadataVersion).
func Encode(r records.Record, v metadata.Version) []byte {
	return records.Append(nil, r, versionOf(r, v))
}

// Encoder is like [Encode], but allocates memory for many records at once.
type Encoder struct {
	Version metadata.Version
	room    []byte // the unused part of the current allocation
	piece   int
}

// Encode encodes a record.
func (e *Encoder) Encode(r records.Record) []byte {
	if len(e.room) < 256 {
		e.piece = min(2*e.piece+512, 64<<10)
		e.room = make([]byte, e.piece)
	}
	b := records.Append(e.room[:0], r, versionOf(r, e.Version))
	e.room = b[len(b):cap(b)]
	return b[:len(b):len(b)]
}

// since lists, for each record type, the metadata.version that introduced each of its versions 0, 1, 2, …
var since = map[uint64][]metadata.Version{
	new(records.RegisterBrokerRecord).Type():           {0, 0, 8, 17, 30},
	new(records.BrokerRegistrationChangeRecord).Type(): {0, 0, 17, 30},
	new(records.PartitionRecord).Type():                {0, 17, 23},
	new(records.PartitionChangeRecord).Type():          {0, 17, 23},
}

func versionOf(r records.Record, v metadata.Version) (version int16) {
	for n, from := range since[r.Type()] {
		if v >= from {
			version = int16(n)
		}
	}
	return version
}
