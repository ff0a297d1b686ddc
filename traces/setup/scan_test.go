package setup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
	entry "github.com/quorate/quorate/traces/event"
	event "github.com/quorate/quorate/traces/event/setup"
)

// Positions in scanningNode.
const (
	atStart, atFirstRead, atIDRead, atEndRead, atAdopt, atSetMemory, atReplica, atMachine = 0, 2, 3, 4, 5, 8, 9, 10
)

// scanningNode returns the entries of a controller that learns the id A from a transaction of two batches, and then applies it.
func scanningNode() (entries []entry.Entry) {
	bare := event.Meta{Form: event.V2, Directory: "wFQ-guhvRCSM2RRhNjbR6A"}
	stored := event.Meta{Form: event.V1, Cluster: "A", Directory: bare.Directory}
	opening := []event.Record{{Kind: event.Begin}, {Kind: event.MetaVersion, Level: idLevel}, {Kind: event.ClusterIDRec, Cluster: "A"}}
	closing := []event.Record{{Kind: event.EndOfTx}}
	add := func(concern string, events ...event.Event) {
		for _, e := range events {
			e.Concern = concern
			entries = append(entries, entry.Entry{Setup: &e})
		}
	}
	add(event.ClusterID,
		event.Event{Action: "Start", Found: &event.Found{Role: event.Observer, Dirs: []event.Meta{bare}}, ID: new(""), Scans: true},
		event.Event{Action: "SetMemory", ID: new("")},
		event.Event{Action: "Read", Connection: 1, End: 1, HighWatermark: 4, StaticVoters: []int32{1}},
		event.Event{Action: "Read", Connection: 1, Base: 1, End: 4, HighWatermark: 4, Records: opening},
		event.Event{Action: "Read", Connection: 1, Base: 9, End: 10, HighWatermark: 10, Records: closing},
		event.Event{Action: "Adopt", ID: new("A")},
		event.Event{Action: "WriteMeta", Meta: &stored},
		event.Event{Action: "FlushMeta"},
		event.Event{Action: "SetMemory", ID: new("A")},
	)
	entries = append(entries, entry.Entry{Replica: &entry.Replica{Inc: 1, Cluster: "A"}})
	add(event.Bootstrap,
		event.Event{Action: "Start", Image: &event.Image{}},
		event.Event{Action: "Replay", Epoch: 1, Base: 1, End: 4, Records: opening, Image: &event.Image{Open: true}},
		event.Event{Action: "Replay", Epoch: 1, Base: 9, End: 10, Records: closing, Image: &event.Image{Level: idLevel, Cluster: "A"}},
	)
	return entries
}

func TestEditedScan(t *testing.T) {
	type entries = []entry.Entry
	validate := func(list entries) *Rejection {
		s := NewStream(Options{})
		for i, e := range list {
			if e.Setup != nil {
				e.Setup.Node = 2
			}
			if !s.Take(&traces.Item{Entry: e, Node: 2, Line: int64(i + 1), Break: i == 0}) {
				break
			}
		}
		return s.Result().Rejection
	}
	require.Nil(t, validate(scanningNode()))
	for _, c := range []struct {
		name, want string
		edit       func(entries)
	}{
		{"uncommitted", "above the high watermark", func(e entries) { e[atEndRead].Setup.HighWatermark = 9 }},
		{"open transaction", "IDCommitted", func(e entries) { e[atEndRead].Setup.Records = nil }},
		{"aborted", "IDCommitted", func(e entries) { e[atEndRead].Setup.Records = []event.Record{{Kind: event.Abort}} }},
		{"resumed", "base", func(e entries) { e[atEndRead].Setup.Connection = 2 }},
		{"not from the start", "base", func(e entries) { e[atFirstRead] = e[atIDRead] }},
		{"older snapshot", "the snapshot ends before", func(e entries) { e[atEndRead].Setup.Snap = &event.Snap{End: 2} }},
		{"a voter's node id", "has the same node id", func(e entries) { e[atFirstRead].Setup.StaticVoters = []int32{1, 2} }},
		{"another id", "clusterId", func(e entries) { e[atAdopt].Setup.ID = new("B") }},
		{"not in the log", "committed records there", func(e entries) { e[atEndRead].Setup.Base, e[atEndRead].Setup.End = 5, 6 }},
		{"early replica", noReplicaYet, func(e entries) { slices.Reverse(e[atSetMemory : atReplica+1]) }},
		{"replica without the id", "requests carry the cluster id none", func(e entries) { e[atReplica].Replica.Cluster = "" }},
		{"early state machine", noReplicaYet, func(e entries) { e[atAdopt] = e[atMachine] }},
		{"log kept", "fatal", func(e entries) { e[atStart].Setup.Found.Log = true }},
		{"log dropped", "fatal", func(e entries) { e[atStart].Setup.Found.Log, e[atStart].Setup.Drops = true, true }},
		{"read by a replica", "only a node without", func(e entries) { e[atStart].Setup.Scans = false }},
	} {
		list := scanningNode()
		c.edit(list)
		rejection := validate(list)
		require.NotNil(t, rejection, c.name)
		require.Contains(t, rejection.Text(), c.want, c.name)
	}
}
