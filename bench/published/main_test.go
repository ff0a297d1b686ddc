package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Every edit still matches the source of the specification.
func TestEditsApply(t *testing.T) {
	_, err := writeOverlay("../..", t.TempDir())
	require.NoError(t, err)
	require.Len(t, bugs, 66)
}
