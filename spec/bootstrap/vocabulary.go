package bootstrap

import "github.com/quorate/quorate/spec/bootstrap/values"

// The values that the protocol is written in. Package values stores and describes them.
type (
	// Content identifies a set of bootstrap records by its source.
	Content = values.Content
	// Record has a Kind, an epoch, and perhaps a Content. A Log is a sequence of them.
	Record = values.Record
	Kind   = values.Kind
	Log    = values.Log
	// Temporaries is the state of format's two temporary files.
	Temporaries = values.Temporaries
	Temporary   = values.Temporary
)

// MaxLog is the most records that a log has.
const MaxLog = values.MaxLog

// Values of Content.
const (
	NoContent = values.NoContent
	Default   = values.Default
	OfLegacy  = values.OfLegacy
	OfZero    = values.OfZero
	OfOther   = values.OfOther
	Ancient   = values.Ancient
	Both      = values.Both
	Empty     = values.Empty
)

// Kinds of records.
const (
	NoRecord           = values.NoRecord
	LeaderChange       = values.LeaderChange
	LeaderChangeVoters = values.LeaderChangeVoters
	Begin              = values.Begin
	End                = values.End
	Abort              = values.Abort
	Version            = values.Version
	Rest               = values.Rest
	Whole              = values.Whole
	Ordinary           = values.Ordinary
)

// NewRecord returns a record.
func NewRecord(k Kind, epoch uint8, c Content) Record { return values.NewRecord(k, epoch, c) }

// CommonPrefix returns the offset up to which two logs hold the same records.
func CommonPrefix(a, b *Log) uint8 { return values.CommonPrefix(a, b) }

// TemporariesIn decodes [Controller.Temp].
func TemporariesIn(bits uint8) Temporaries { return values.TemporariesIn(bits) }
