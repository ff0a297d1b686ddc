package lastrun

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// A recording must allow for a repair whose only trace was in the second copy.
func TestLostSecondCopyMayHideARepair(t *testing.T) {
	d, election := fs.NewDouble(), elections(t)[0]
	require.NoError(t, fs.MkdirAll(d, "d/"+LogDir))
	require.NoError(t, fs.WriteFile(d, "d/"+LogDir+"/quorum-state", election))
	require.NoError(t, fs.WriteFile(d, "d/"+IncarnationFile, smallfile.Number(1)))
	intact := smallfile.State{Incarnation: 1, Election: election}
	for content, want := range map[string]bool{string(intact.Encode()): false, "damaged": true} {
		require.NoError(t, fs.WriteFile(d, "d/"+smallfile.StateFile, []byte(content)))
		last, err := Read(d, "d")
		require.NoError(t, err)
		require.Equal(t, want, last.Repaired)
	}
}

// Kafka creates a segment before it stores an epoch, so a directory with a snapshot, an epoch and no segment is not simply Kafka's.
func TestEpochWithoutASegmentIsALoss(t *testing.T) {
	d := fs.NewDouble()
	require.NoError(t, fs.MkdirAll(d, "d/"+LogDir))
	require.NoError(t, fs.WriteFile(d, "d/"+LogDir+"/quorum-state", elections(t)[0]))
	lacksRecoveryPoint := func() bool {
		last, err := Read(d, "d")
		require.NoError(t, err)
		return last.LacksRecoveryPoint(10)
	}
	require.True(t, lacksRecoveryPoint())
	require.NoError(t, fs.WriteFile(d, "d/"+LogDir+"/00000000000000000010.log", nil))
	require.False(t, lacksRecoveryPoint())
}
