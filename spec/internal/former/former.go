// Package former holds the names and fields that the specifications had in release f2d244ae. Checkpoints of that release
// and of earlier ones do not list them, and need them to resume. The data never changes.
package former

import (
	_ "embed"

	"github.com/quorate/quorate/checker/contract"
)

//go:embed schemas.jsonl
var schemas string

var sizes = map[string]int{"kraft.Replica": 784, "kraft.Msg": 280, "kraft.Ghost": 960}

// Checkpoints returns the value for [contract.Info.Former].
func Checkpoints(conversions ...contract.Conversion) *contract.Former {
	return &contract.Former{Schemas: schemas, Conversions: conversions, Sizes: sizes}
}
