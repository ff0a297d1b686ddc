// Package concern has the old names of package impl/internal/setup.
//
// Deprecated: use impl/internal/setup.
package concern

import "github.com/quorate/quorate/impl/internal/setup"

// Old names.
type (
	Recorder = setup.Recorder
)

// Old names.
var (
	Digest    = setup.Digest
	FileOf    = setup.FileOf
	MetaOf    = setup.MetaOf
	New       = setup.New
	Open      = setup.Open
	RecordOf  = setup.RecordOf
	RecordsOf = setup.RecordsOf
)
