package users

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
)

// notAlone says, for each property of the users without a mutation that only it catches, why there is none.
var notAlone = map[string]string{
	"AppliedOnce": "a second effect also makes the state differ from a replay, so StateIsReplay implies it; it names the consequence",
}

// Each property of the users is the only one that some mutation violates, in the whole of its model. The
// properties of the replica are tested in package kraft.
func TestEachPropertyIsNeeded(t *testing.T) {
	m := Module()
	for _, p := range Properties[inherited:] {
		if p.Kind == contract.Sometimes {
			continue
		}
		var others []string
		for _, other := range Properties {
			if other.Name != p.Name {
				others = append(others, other.Name)
			}
		}
		caught := 0
		alone := slices.ContainsFunc(m.Mutations, func(mu module.Mutation) bool {
			if mu.Property != p.Name {
				return false
			}
			caught++
			r, err := gate.Explore(m, mu.Model, nil, module.Variant{Mutation: mu.ID}, checker.Options{Properties: others, SkipValidation: true})
			require.NoError(t, err)
			return r.Status == checker.Holds
		})
		assert.Positive(t, caught, "no mutation tests %s", p.Name)
		assert.Equal(t, notAlone[p.Name] == "", alone, "%s: add a mutation that only it catches, or a reason to notAlone", p.Name)
	}
}
