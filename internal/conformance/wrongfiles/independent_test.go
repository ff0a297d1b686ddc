package wrongfiles_test

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"path"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/quorumstate"
)

// This file reads a directory without the implementation's code.

// The positions of a batch's fields, from Kafka's DefaultRecordBatch.
const (
	lengthAt     = 8
	epochAt      = 12
	magicAt      = 16
	checksumAt   = 17
	attributesAt = 21
	controlFlag  = 0x20
)

const (
	segmentSuffix  = ".log"
	snapshotSuffix = ".checkpoint"
)

// readIndependently returns the contents of a directory whose log starts at an offset.
func readIndependently(files []file, logStart int64) (c contents, err error) {
	for _, f := range files {
		var records []record
		switch {
		case f.name == quorumstate.FileName:
			c.election, c.floor, err = decodeElection(f.content)
		case path.Ext(f.name) == segmentSuffix:
			records, err = decodeBatches(f.content, logStart)
			c.log = append(c.log, records...)
		case path.Ext(f.name) == snapshotSuffix:
			records, err = decodeBatches(f.content, 0)
			for _, r := range records {
				if !r.isControl {
					c.snapshot = append(c.snapshot, r.value)
				}
			}
		}
		if err != nil {
			return c, fmt.Errorf("%s: %w", f.name, err)
		}
	}
	return c, nil
}

// batchSize returns the size of the batch at the start of some bytes.
func batchSize(b []byte) int { return epochAt + int(binary.BigEndian.Uint32(b[lengthAt:])) }

// decodeBatches returns the records of the batches that begin at or after an offset.
func decodeBatches(content []byte, from int64) (records []record, err error) {
	for len(content) > 0 {
		var batch kmsg.RecordBatch
		if err := batch.ReadFrom(content); err != nil {
			return nil, err
		}
		content = content[batchSize(content):]
		if batch.FirstOffset < from {
			continue
		}
		rest := batch.Records
		for range batch.NumRecords {
			length, used := binary.Varint(rest)
			if used <= 0 || length < 0 || length > int64(len(rest)-used) {
				return nil, errors.New("a record ends after its batch")
			}
			var r kmsg.Record
			if err := r.ReadFrom(rest[:used+int(length)]); err != nil {
				return nil, err
			}
			offset, isControl := batch.FirstOffset+int64(r.OffsetDelta), batch.Attributes&controlFlag != 0
			records = append(records, record{offset, batch.PartitionLeaderEpoch, isControl, string(r.Key), string(r.Value)})
			rest = rest[used+int(length):]
		}
		if len(rest) > 0 {
			return nil, errors.New("a batch has bytes after its records")
		}
	}
	return records, nil
}

func decodeElection(content []byte) (core.Election, core.Position, error) {
	var stored struct {
		LeaderEpoch       *core.Epoch
		LeaderID, VotedID *core.ReplicaID
		VotedDirectoryID  string
		Floor             struct {
			Offset core.Offset
			Epoch  core.Epoch
		}
	}
	if err := json.Unmarshal(content, &stored); err != nil {
		return core.Election{}, core.Position{}, err
	}
	if stored.LeaderEpoch == nil || stored.LeaderID == nil || stored.VotedID == nil {
		return core.Election{}, core.Position{}, errors.New("a required field is missing")
	}
	e := core.Election{Epoch: *stored.LeaderEpoch, Leader: *stored.LeaderID, Voted: core.ReplicaKey{ID: *stored.VotedID}}
	directory, err := base64.RawURLEncoding.DecodeString(stored.VotedDirectoryID)
	copy(e.Voted.Directory[:], directory)
	return e, core.Position{End: stored.Floor.Offset, Epoch: stored.Floor.Epoch}, err
}
