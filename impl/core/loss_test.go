package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Records that an earlier process knew to be committed are never truncated, even before the high watermark is
// known, and Loss reports the leader that requested it. Later records are truncated as usual.
func TestCommittedOffsetSurvivesRestart(t *testing.T) {
	disk := logOf(6, EpochStart{1, 0})
	disk.Committed = 5
	g := newRig(t, disk, nil).follow(4)
	require.Equal(t, UnknownOffset, g.state().HighWatermark)
	require.Empty(t, g.answer(g.request(2, Fetch), Message{Epoch: 4, Leader: 2, Diverging: EpochEnd{1, 3}}))
	require.Equal(t, &Loss{From: 3, To: 5, Leader: 2, Epoch: 4}, g.r.Loss())
	require.Equal(t, Offset(6), g.state().LogEnd)

	g = newRig(t, disk, nil).follow(4)
	g.answer(g.request(2, Fetch), Message{Epoch: 4, Leader: 2, Diverging: EpochEnd{1, 5}})
	require.Equal(t, Offset(5), g.has(OpTruncate).End)
	require.Nil(t, g.r.Loss())

	// A snapshot that would replace the log is also rejected if it ends below the committed offset.
	for end, want := range map[Offset]*Loss{5: {From: 0, To: 5, Leader: 2, Epoch: 4}, 9: nil} {
		g = newRig(t, disk, nil).follow(4)
		g.answer(g.request(2, Fetch), Message{Epoch: 4, Leader: 2, SnapshotID: SnapshotID{end, 3}})
		require.Equal(t, want, g.r.Loss())
	}
}

// The log is truncated at a batch boundary, and fetching resumes there.
func TestTruncateAtBatchBoundary(t *testing.T) {
	g := newRig(t, logOf(6, EpochStart{1, 0}), nil).follow(4)
	g.answer(g.request(2, Fetch), Message{Epoch: 4, Leader: 2, Diverging: EpochEnd{1, 4}, InBatch: 3})
	require.Equal(t, Offset(1), g.has(OpTruncate).End)
	g.flush()
	require.Equal(t, Offset(1), g.request(2, Fetch).Message.Offset)
}
