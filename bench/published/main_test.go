package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Each edit still finds its place in the specification.
func TestEditsApply(t *testing.T) {
	_, err := writeOverlay("../..", t.TempDir())
	require.NoError(t, err)
	require.Len(t, bugs, 20)
}
