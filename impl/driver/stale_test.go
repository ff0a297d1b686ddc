package driver

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/snapshot"
)

// The log of an earlier cluster may have a shorter snapshot of a later epoch. That would pass for the latest one.
func TestInstallationDeletesASnapshotOfALaterEpoch(t *testing.T) {
	d := &Driver{dir: t.TempDir()}
	d.snap.fsys = fs.OS{}
	installed := snapshot.ID{End: 29, Epoch: 2}
	for _, id := range []snapshot.ID{{End: 22, Epoch: 4}, installed} {
		w, err := snapshot.Create(d.snap.fsys, d.dir, id, 1)
		require.NoError(t, err)
		require.NoError(t, w.Freeze())
	}
	require.NoError(t, d.deleteBefore(installed.End))
	left, err := snapshot.List(d.snap.fsys, d.dir)
	require.NoError(t, err)
	require.Equal(t, []snapshot.ID{installed}, left)
}
