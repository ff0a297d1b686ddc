// Package daemon is the former location of [kraftd].
//
// Deprecated: use impl/kraftd.
package daemon

import "github.com/quorate/quorate/impl/kraftd"

// Deprecated: use the same names in impl/kraftd.
var (
	Start       = kraftd.Start
	Directories = kraftd.Directories
	TLS         = kraftd.TLS
)
