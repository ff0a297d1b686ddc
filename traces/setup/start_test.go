package setup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	event "github.com/quorate/quorate/traces/event/setup"
)

// A node restarts with a snapshot that it has not written, and no recorded node has applied the records before that.
func TestSnapshotOfUnknownRecords(t *testing.T) {
	const cluster = "4L6g3nShT-eMCtK--X86sw"
	dirs := []event.Meta{{Form: "V1", Cluster: cluster, Directory: "wFQ-guhvRCSM2RRhNjbR6A"}}
	validate := func(first, second event.Image) *Rejection {
		var events []event.Event
		for i, image := range []event.Image{first, second} {
			end := int64(20 * (i + 1))
			found := &event.Found{Role: event.StaticVoter, Dirs: dirs, Log: true, Snapshot: end, SnapID: image.Cluster}
			begin := event.Event{Concern: event.Bootstrap, Action: "Start", Image: &image, Memory: cluster, End: end}
			begin.Snap = &event.Snap{End: end, Epoch: 1}
			for seq, e := range []event.Event{
				{Concern: event.ClusterID, Action: "Start", Found: found, ID: new(cluster)},
				{Concern: event.ClusterID, Action: "FlushMeta"},
				{Concern: event.ClusterID, Action: "SetMemory", ID: new(cluster)},
				begin,
			} {
				e.V, e.Node, e.Process, e.Seq = 1, 1, int32(i+1), int64(seq+1)
				events = append(events, e)
			}
		}
		result, err := Validate([]Input{Events("node-1", events)}, Options{})
		require.NoError(t, err)
		return result.Rejection
	}
	old, upgraded := event.Image{Level: 33}, event.Image{Level: idLevel, Cluster: cluster}
	require.Nil(t, validate(old, upgraded))
	require.Nil(t, validate(event.Image{Level: 27}, old))
	require.Contains(t, validate(upgraded, old).Text(), "snapshot.clusterId")
}

// A process installs a snapshot, deletes its zero checkpoint, and ends before it has recorded either.
func TestZeroIsGoneOnlyBesideASnapshot(t *testing.T) {
	const cluster = "4L6g3nShT-eMCtK--X86sw"
	dirs := []event.Meta{{Form: "V1", Cluster: cluster, Directory: "wFQ-guhvRCSM2RRhNjbR6A"}}
	validate := func(snapshot int64, exitsEarly bool) *Rejection {
		events := []event.Event{
			{Concern: event.ClusterID, Action: "Start", ID: new(cluster), Found: &event.Found{Role: event.StaticVoter, Dirs: dirs, Zero: true}},
			{Concern: event.ClusterID, Action: "FlushMeta"},
			{Concern: event.ClusterID, Action: "SetMemory", ID: new(cluster)},
			{Concern: event.Bootstrap, Action: "Start", Image: new(event.Image), Memory: cluster, Zero: &event.File{Records: 1, Level: 33}},
		}
		for i := range events {
			events[i].V, events[i].Node, events[i].Process, events[i].Seq = 1, 1, 1, int64(i+1)
		}
		restart := events[0]
		restart.Process = 2
		if exitsEarly { // a process in between opens its log, which deletes the file, and never starts its state machine
			restart.Found = &event.Found{Role: event.StaticVoter, Dirs: dirs, Zero: true, Log: true, Snapshot: snapshot}
			events = append(events, restart)
			restart.Process = 3
		}
		restart.Found = &event.Found{Role: event.StaticVoter, Dirs: dirs, Log: true, Snapshot: snapshot}
		result, err := Validate([]Input{Events("node-1", append(events, restart))}, Options{Hidden: 1})
		require.NoError(t, err)
		return result.Rejection
	}
	for _, exitsEarly := range []bool{false, true} {
		require.Nil(t, validate(20, exitsEarly))
		require.Contains(t, validate(0, exitsEarly).Text(), "zero checkpoint")
	}
}

// A process can end between renaming a snapshot and flushing its directory. The next one finds that snapshot, but makes it
// durable only when it opens its log.
func TestFoundSnapshotIsDurableOnceTheStateMachineStarts(t *testing.T) {
	const cluster = "4L6g3nShT-eMCtK--X86sw"
	dirs := []event.Meta{{Form: "V1", Cluster: cluster, Directory: "wFQ-guhvRCSM2RRhNjbR6A"}}
	start := func(process int32, snapshot int64) event.Event {
		found := &event.Found{Role: event.StaticVoter, Dirs: dirs, Zero: true, Log: process > 1, Snapshot: snapshot}
		return event.Event{Process: process, Concern: event.ClusterID, Action: "Start", ID: new(cluster), Found: found}
	}
	run := func(process int32, snap *event.Snap) []event.Event {
		begin := event.Event{Process: process, Concern: event.Bootstrap, Action: "Start", Image: new(event.Image), Memory: cluster, Snap: snap}
		if snap == nil {
			begin.Zero = &event.File{Records: 1, Level: 33}
		}
		return []event.Event{
			{Process: process, Concern: event.ClusterID, Action: "FlushMeta"},
			{Process: process, Concern: event.ClusterID, Action: "SetMemory", ID: new(cluster)},
			begin,
		}
	}
	validate := func(second []event.Event) *Rejection {
		events := slices.Concat([]event.Event{start(1, 0)}, run(1, nil), []event.Event{start(2, 54)}, second, []event.Event{start(3, 0)})
		recorded := map[int32]int64{}
		for i := range events {
			e := &events[i]
			recorded[e.Process]++
			e.V, e.Node, e.Seq = 1, 1, recorded[e.Process]
		}
		result, err := Validate([]Input{Events("node-1", events)}, Options{Hidden: 1})
		require.NoError(t, err)
		return result.Rejection
	}
	require.Nil(t, validate(nil))
	require.Contains(t, validate(run(2, &event.Snap{End: 54})).Text(), "snapshot: specification 54, recorded 0")
}
