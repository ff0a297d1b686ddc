package report_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/sample"
)

// A violation's report states its limits: other properties may be violated, and the violation may be harmless.
func TestViolationNotes(t *testing.T) {
	const ended, harmless = "-keep-going shows which other properties", "this model shows no harm"
	for _, c := range []struct {
		grid      sample.Grid
		opt       explore.Options
		says, not string
	}{
		{sample.Grid{Side: 9, Wall: 5}, explore.Options{}, ended, harmless},
		{sample.Grid{Side: 9, Wall: 5}, explore.Options{KeepGoing: true}, "violates NotOnWall", ended},
		{sample.Grid{Side: 9, Wall: 50}, explore.Options{}, harmless, ended},
		{sample.Grid{Side: 9, Wall: 50}, explore.Options{Properties: []string{"Straight"}}, "violates Straight", harmless},
	} {
		c.grid.Properties = []contract.Property{{Name: "Inside", Kind: contract.Invariant}}
		r, err := explore.Run(newGrid(c.grid), c.opt)
		require.NoError(t, err)
		var text strings.Builder
		require.NoError(t, r.WriteBrief(&text))
		assert.Contains(t, text.String(), c.says, "%+v", c.grid)
		assert.NotContains(t, text.String(), c.not, "%+v", c.grid)
	}
}

// The legend comes before the steps that it explains.
func TestLegendComesFirst(t *testing.T) {
	r, err := explore.Run(newGrid(sample.Grid{Side: 9, Wall: 5}), explore.Options{})
	require.NoError(t, err)
	r.Legend = "x goes right"
	var text strings.Builder
	require.NoError(t, r.WriteBrief(&text))
	assert.Contains(t, text.String(), " steps\n  (x goes right)\n\n")
}
