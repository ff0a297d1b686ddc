// Package values stores the ids, records, logs and sets that the specification of cluster-id discovery is written in. It has no rule
// of the protocol. Checkpoints depend on its encodings.
package values

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/spec/internal/values"
)

// ID is a cluster id.
type ID uint8

// Values of ID. OfA is the id that this cluster was formatted with, and OfB that of another cluster. The others are
// drawn at random by leaders of revision 2, each by one leader.
const (
	NoID ID = iota
	OfA
	OfB
	Drawn1
	Drawn2
	Drawn3
	Drawn4
)

func (i ID) String() string {
	if i >= Drawn1 {
		return fmt.Sprintf("G%d", i-Drawn1+1)
	}
	return [...]string{"-", "A", "B"}[i]
}

// Kind is the type of a record.
type Kind uint8

// Kinds of records. Begin, End and Abort mark a transaction (KIP-868).
const (
	NoRecord Kind = iota
	LeaderChange
	Begin
	End
	Abort
	// Version is a metadata.version that does not support ClusterIdRecord. NewVersion supports it.
	Version
	NewVersion
	// ClusterID is the ClusterIdRecord. Upgrade is a NewVersion followed by a ClusterIdRecord in one batch.
	ClusterID
	Upgrade
	// Downgrade returns to a Version and drops the id.
	Downgrade
)

// Record is a record of the log. It has a Kind, an Epoch, perhaps an ID, and as a ghost its Origin: the number, from 1,
// of the cluster that wrote it. See [NewRecord].
type Record uint16

// NewRecord returns a record of a cluster, which is 0 for A.
func NewRecord(k Kind, epoch uint8, cluster int, id ID) Record {
	if epoch > 0xf || id > 0x3f {
		panic(errors.New("a record's epoch is at most 15, and its id at most 63: lower epochs"))
	}
	return Record(k) | Record(epoch)<<4 | Record(cluster+1)<<8 | Record(id)<<10
}

// Kind and the following methods return the parts of a record.
func (r Record) Kind() Kind    { return Kind(r & 0xf) }
func (r Record) Epoch() uint8  { return uint8(r >> 4 & 0xf) }
func (r Record) Origin() uint8 { return uint8(r >> 8 & 3) }
func (r Record) ID() ID        { return ID(r >> 10) }

// MaxLog is the most records that a log has.
const MaxLog = 16

// Log holds the records of a node or a leader, from offset 0 and without gaps. Entries after the end are zero.
type Log [MaxLog]Record

// End returns the offset of the next record.
func (l *Log) End() uint8 { return values.LogEnd(l[:]) }

// At returns the record at an offset, or zero from the end on.
func (l *Log) At(offset uint8) Record { return l[offset] }

// Last returns the last record, or zero if there is none.
func (l *Log) Last() Record { return values.LastOfLog(l[:]) }

// Records returns the records from one offset to before another.
func (l *Log) Records(from, to uint8) []Record { return values.PartOfLog(l[:], from, to) }

// Append adds a record at the end.
func (l *Log) Append(r Record) { l[l.End()] = r }

// TruncateTo removes the records from an offset on.
func (l *Log) TruncateTo(end uint8) { clear(l[end:]) }

// CommonPrefix returns the offset up to which two logs hold the same records.
func CommonPrefix(a, b *Log) uint8 { return values.PrefixOfLogs(a[:], b[:]) }
