package log

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

func TestThinnedIndexStillLocatesDamage(t *testing.T) {
	const batches = 5000
	fsys := fs.NewDouble()
	full, _, err := Open(fsys, "/log", Config{})
	require.NoError(t, err)
	for i := range batches {
		_, err := full.AppendData(1, slices.Repeat([][]byte{{1}}, 1+i%3), 0)
		require.NoError(t, err)
	}
	require.NoError(t, full.Close())

	thinned, _, err := Open(fsys, "/log", Config{NoLookups: true})
	require.NoError(t, err)
	defer thinned.Close()
	require.Less(t, len(thinned.active().index), batches/100)
	for offset := int64(0); offset <= full.end; offset += 7 {
		require.Equal(t, full.CorruptAt(offset, ""), thinned.CorruptAt(offset, ""))
	}
	require.Panics(t, func() { thinned.active().find(1) })
}
