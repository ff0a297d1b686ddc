// Package values stores the records and the logs that the specification of bootstrap is written in. It has no rule of the protocol.
// Checkpoints depend on its encodings.
package values

import (
	"errors"

	"github.com/quorate/quorate/spec/internal/values"
)

// Content identifies a set of bootstrap records by its source. In the log, a set is two records: the
// metadata.version and the rest.
type Content uint8

// Values of Content. NoContent means that the file or value is absent.
const (
	NoContent Content = iota
	// Default is the bootstrap used when there is no file: the software's latest metadata.version.
	Default
	// OfLegacy comes from bootstrap.checkpoint, OfZero from the zero checkpoint, and OfOther from the zero
	// checkpoint of another run of format.
	OfLegacy
	OfZero
	OfOther
	// Ancient comes from a bootstrap.checkpoint whose version is below the software's minimum, so it is unusable.
	Ancient
	// Both and Empty result only from mutations, given two files or none.
	Both
	Empty
)

func (c Content) String() string {
	return [...]string{"-", "default", "legacy", "zero", "other", "ancient", "both", "empty"}[c]
}

// Kind is the type of a record.
type Kind uint8

// Kinds of records. Each record is its own batch, which is the finest possible granularity.
const (
	NoRecord Kind = iota
	// LeaderChange is a leader's first record. The next kind adds KRaftVersion and Voters in the same control
	// batch.
	LeaderChange
	LeaderChangeVoters
	// Begin, End and Abort mark a transaction (KIP-868).
	Begin
	End
	Abort
	// Version is the metadata.version record, Rest is the other bootstrap records, and Whole is both in one batch.
	Version
	Rest
	Whole
	// Ordinary is any other record.
	Ordinary
)

// Record is a record of the log. It has a Kind, an Epoch and, if it belongs to a bootstrap, a Content. See [NewRecord].
type Record uint16

// NewRecord returns a record. Its kind and its epoch take four bits each.
func NewRecord(k Kind, epoch uint8, c Content) Record {
	if epoch > 0xf {
		panic(errors.New("a record's epoch is at most 15: lower epochs"))
	}
	return Record(k) | Record(epoch)<<4 | Record(c)<<8
}

// Kind, Epoch and Content return the parts of a record.
func (r Record) Kind() Kind       { return Kind(r & 0xf) }
func (r Record) Epoch() uint8     { return uint8(r >> 4 & 0xf) }
func (r Record) Content() Content { return Content(r >> 8) }

// MaxLog is the most records that a log has.
const MaxLog = 22

// Log holds the records of a controller, from offset 0 and without gaps. Entries after the end are zero.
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
