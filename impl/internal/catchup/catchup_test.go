package catchup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/snapshot"
)

var (
	served = core.SnapshotID{End: 50, Epoch: 1}
	bytes  = make([]byte, 8<<20)
)

// chunk has replica 2 request a chunk on connection 1, answers it in full, and returns its size.
func chunk(t *Tracker, now core.Ticks, position int64) int64 {
	m := core.Message{Kind: core.FetchSnapshot, From: core.ReplicaKey{ID: 2}, SnapshotID: served, Position: position, MaxBytes: 8 << 20}
	t.Request(now, 1, &m)
	t.Response(now, 2, &core.Message{Kind: core.FetchSnapshot, SnapshotID: served, Chunk: bytes[:m.MaxBytes]})
	return int64(m.MaxBytes)
}

func TestRepeatedRequestsShrinkResponses(t *testing.T) {
	tracker := NewTracker(core.Config{})
	now := core.Ticks(0)
	for _, want := range []int64{8 << 20, 2 << 20, 512 << 10, 128 << 10, 32 << 10, 16 << 10, 16 << 10} {
		require.Equal(t, want, chunk(tracker, now, 0))
		now += 2000 // after a timeout, a Kafka voter starts over with a Fetch
		tracker.Request(now, 1, &core.Message{Kind: core.Fetch, From: core.ReplicaKey{ID: 2}, MaxBytes: 8 << 20})
		tracker.Response(now, 2, &core.Message{Kind: core.Fetch, SnapshotID: served})
	}
	position := int64(16 << 10)
	next := func(after core.Ticks) int64 {
		now += after
		size := chunk(tracker, now, position)
		position += size
		return size
	}
	require.EqualValues(t, 16<<10, next(1000))
	require.EqualValues(t, 16<<10, next(1000), "slow responses keep their size")
	require.EqualValues(t, 32<<10, next(10), "quick ones grow")
	for range 8 {
		next(10)
	}
	require.EqualValues(t, 8<<20, next(10))
}

func TestOnlyProgressKeepsANeed(t *testing.T) {
	tracker := NewTracker(core.Config{})
	chunk(tracker, 0, 0)
	require.Equal(t, []Need{{2, 50}}, tracker.Needs(1_000_000), "the chunk may be in transit")
	require.Empty(t, tracker.Needs(1_100_000))
	tracker.Disconnected(2, 1)
	require.Zero(t, tracker.InTransit(2))
	require.NotEmpty(t, tracker.Needs(9000), "it may reconnect")
	require.Empty(t, tracker.Needs(10_000))
	for now := core.Ticks(2000); now <= 20_000; now += 2000 {
		chunk(tracker, now, 0)
	}
	require.Empty(t, tracker.Needs(20_000), "repeating a request is no progress")
}

// kilobytes is a log from offset 10 to 100, with 1000 bytes per record.
type kilobytes struct{}

func (kilobytes) StartOffset() int64           { return 10 }
func (kilobytes) BytesFrom(offset int64) int64 { return (100 - offset) * 1000 }

func TestRetain(t *testing.T) {
	ids := []snapshot.ID{{End: 10, Epoch: 1}, {End: 50, Epoch: 1}, {End: 90, Epoch: 1}}
	for _, c := range []struct {
		needs  []Need
		budget int64
		want   Decision
	}{
		{[]Need{{2, 5}, {3, 90}}, 90_000, Decision{Start: ids[2], HeldFor: core.NoReplica}},
		{[]Need{{2, 10}, {3, 60}}, 90_000, Decision{HeldFor: 2}},
		{[]Need{{2, 10}, {3, 60}}, 89_999, Decision{Start: ids[1], HeldFor: 3, OverBudget: []core.ReplicaID{2}}},
		{[]Need{{2, 89}}, 49_999, Decision{Start: ids[2], HeldFor: core.NoReplica, OverBudget: []core.ReplicaID{2}}},
	} {
		require.Equal(t, c.want, Retain(kilobytes{}, ids, ids[2], c.needs, c.budget), "%+v", c)
	}
}
