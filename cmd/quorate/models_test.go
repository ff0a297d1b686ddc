package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The short listing names every model that was not generated, so that scripts can search it. -all names all.
func TestModelsListing(t *testing.T) {
	code, short, stderr := quorate("models")
	require.Equal(t, exitHolds, code, stderr)
	code, long, stderr := quorate("models", "-all")
	require.Equal(t, exitHolds, code, stderr)
	assert.NotContains(t, short, "both-")
	assert.NotContains(t, short, "voters-1-with-")
	inShort, inLong := strings.Fields(short), strings.Fields(long)
	for _, m := range program.Modules {
		assert.Contains(t, short, m.Name+": "+m.Doc)
		generated := 0
		for _, model := range slices.Concat(m.Models, m.Families) {
			assert.True(t, slices.Contains(inLong, model.Name), model.Name)
			assert.Equal(t, !model.Generated, slices.Contains(inShort, model.Name), model.Name)
			if model.Generated {
				generated++
			}
		}
		if generated > 0 {
			assert.Contains(t, short, fmt.Sprintf("and %d generated", generated))
		}
		for _, l := range m.Lives {
			assert.True(t, slices.Contains(inShort, l.Name), l.Name)
		}
	}
}
