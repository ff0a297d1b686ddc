//go:build !race && !purego

package store

import (
	"math/bits"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScatterUndoesGather(t *testing.T) {
	for m := range 256 {
		for n := range bits.OnesCount8(uint8(m)) {
			require.EqualValues(t, n, scatter[m][gather[m][n]])
		}
	}
}
