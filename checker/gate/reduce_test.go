package gate_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft/catalogue"
)

// Symmetry is used only where it gives the pinned counts.
func TestDefaultSymmetry(t *testing.T) {
	for change, reduced := range map[string]bool{"none": true, "orbits": false, "states": false, "forbidden": false} {
		c, err := gate.Find([]*module.Module{catalogue.Module()}, "commit")
		require.NoError(t, err)
		want := c.Distinct
		switch change {
		case "orbits":
			c.Orbits--
		case "states":
			c.Distinct++
		}
		r, err := c.Run(module.Variant{}, checker.Options{}, change != "forbidden")
		require.NoError(t, err)
		require.Equal(t, want, r.Distinct, change)
		require.Equal(t, reduced, r.Orbits > 0, change)
	}
}
