package metadata

import (
	"encoding/binary"

	"github.com/quorate/quorate/kafka/records"
)

// ConfigRecord sets or deletes one configuration of a resource.
type ConfigRecord struct {
	ResourceType int8
	ResourceName string
	Name         string
	Value        *string // nil deletes the configuration
}

// Append appends the record with its frame.
func (r ConfigRecord) Append(dst []byte) []byte {
	return records.Append(dst, (*records.ConfigRecord)(&r), 0)
}

// AppendFeatureLevel appends a FeatureLevelRecord with its frame.
func AppendFeatureLevel(dst []byte, feature string, level int16) []byte {
	return records.Append(dst, &records.FeatureLevelRecord{Name: feature, FeatureLevel: level}, 0)
}

// AppendNoOp appends a NoOpRecord with its frame.
func AppendNoOp(dst []byte) []byte { return records.Append(dst, &records.NoOpRecord{}, 0) }

// AppendClusterID appends a ClusterIdRecord (KIP-1262) with its frame. The id must not be empty.
func AppendClusterID(dst []byte, id string) []byte {
	return records.Append(dst, &records.ClusterIDRecord{ClusterID: id}, 0)
}

// AppendBeginTransaction appends a BeginTransactionRecord (KIP-868) with its frame. An
// empty name is left out.
func AppendBeginTransaction(dst []byte, name string) []byte {
	return records.Append(dst, &records.BeginTransactionRecord{Name: unlessEmpty(name)}, 0)
}

// AppendEndTransaction appends an EndTransactionRecord with its frame.
func AppendEndTransaction(dst []byte) []byte {
	return records.Append(dst, &records.EndTransactionRecord{}, 0)
}

// AppendAbortTransaction appends an AbortTransactionRecord with its frame. An empty
// reason is left out.
func AppendAbortTransaction(dst []byte, reason string) []byte {
	return records.Append(dst, &records.AbortTransactionRecord{Reason: unlessEmpty(reason)}, 0)
}

func unlessEmpty(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// AppendFrame appends the frame of a record. To write a whole record, use [records.Append].
func AppendFrame(dst []byte, kind, version uint64) []byte {
	const frameVersion = 1
	return binary.AppendUvarint(binary.AppendUvarint(append(dst, frameVersion), kind), version)
}

// AppendString appends a compact string. To write a whole record, use [records.Append].
func AppendString(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))+1), s...)
}
