package spec

import (
	"io/fs"

	"github.com/quorate/quorate/spec/internal/tables"
)

// CheckDerived returns an error unless the tables in another copy of the folder spec follow from its declarations.
func CheckDerived(source fs.FS) error { return tables.Verify(source, derivedFrom) }
