package audit

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
)

// A change that moves pins is not called safe if it also breaks the symmetry, since -update-pins would then pin that.
func TestBrokenSymmetryIsNoMovedPin(t *testing.T) {
	for unreduced, isSymmetric := range map[uint64]bool{12: true, 10: false, 13: false} {
		full := &checker.Result{Distinct: 12}
		g := &gate.Gate{Out: io.Discard, Results: map[string]*checker.Result{"pair": full}}
		g.Mark(full, full.Distinct, 10)
		markUnreduced(g, "pair", &checker.Result{Unreduced: unreduced})
		assert.Equal(t, isSymmetric, g.OnlyMoved(), "the orbits stand for %d states", unreduced)
	}
}
