package recovery

import (
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
)

func TestFoldedScanListsOnlyWhatIsCompared(t *testing.T) {
	const batches = 20_000
	fsys := fs.NewDouble()
	require.NoError(t, fs.MkdirAll(fsys, path.Join("/node", metadata.LogDir)))
	l, _, err := log.Open(fsys, path.Join("/node", metadata.LogDir), log.Config{SegmentBytes: 1 << 19})
	require.NoError(t, err)
	for i := range batches {
		_, err := l.AppendData(1, [][]byte{{byte(i)}}, int64(i))
		require.NoError(t, err)
	}
	require.NoError(t, l.Close())
	scan := func(folds bool) *replica {
		r, err := openReplica(fsys, "/node", log.Config{})
		require.NoError(t, err)
		t.Cleanup(r.close)
		r.folds = folds
		require.NoError(t, r.scan())
		require.Len(t, r.runs, 1)
		return r
	}
	plain, folded := scan(false), scan(true)
	require.Len(t, plain.runs[0], batches)
	require.Less(t, len(folded.runs[0]), 50)

	served, err := damagedSource{own: folded}.Batches(t.Context(), batches-100)
	require.NoError(t, err)
	want, err := damagedSource{own: plain}.Batches(t.Context(), batches-100)
	require.NoError(t, err)
	require.Equal(t, want, served)

	part := &replica{intact: intact{runs: [][]batch{plain.runs[0][5000:5003]}}}
	require.NoError(t, folded.unfold([]*replica{folded, part}))
	require.Less(t, len(folded.runs[0]), batches/10)
	for _, b := range plain.runs[0][4999:5004] {
		own := folded.batchAt(b.base)
		own.segment = b.segment
		require.Equal(t, b, own)
	}
}
