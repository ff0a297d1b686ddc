package setup

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	implnode "github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/traces"
	entry "github.com/quorate/quorate/traces/event"
	event "github.com/quorate/quorate/traces/event/setup"
)

func TestExitsNeedACause(t *testing.T) {
	const cluster = "4L6g3nShT-eMCtK--X86sw"
	found := func(defect string) *event.Found {
		dirs := []event.Meta{{Form: "V1", Cluster: cluster, Directory: "wFQ-guhvRCSM2RRhNjbR6A"}}
		return &event.Found{Role: event.StaticVoter, Dirs: dirs, Defect: defect}
	}
	refuses := func(defect string) []event.Event {
		return []event.Event{{Action: "Start", Found: found(defect), Fatal: "refused"}}
	}
	exits := func(why string, system bool) []event.Event {
		return []event.Event{
			{Action: "Start", Found: found(event.NoDefect), ID: new(cluster)},
			{Action: "FlushMeta"},
			{Action: "SetMemory", ID: new(cluster)},
			{Action: "Exit", Fatal: why, System: system},
		}
	}
	lastHasID := found("")
	lastHasID.Dirs = append([]event.Meta{{Form: "V2", Directory: "a"}, {Form: "V2", Directory: "b"}}, lastHasID.Dirs...)
	runs := func(f *event.Found) []event.Event {
		return []event.Event{{Action: "Start", Found: f, ID: new(cluster)}}
	}
	for name, row := range map[string]struct {
		events []event.Event
		want   string
	}{
		"id in the last directory": {runs(lastHasID), ""},
		"runs on another node's":   {runs(found(event.OtherNodeID)), "fatal"},
		"usable directory":         {refuses(event.NoDefect), "can start on these directories"},
		"another node's":           {refuses(event.OtherNodeID), ""},
		"an earlier release":       {refuses(""), ""},
		"unneeded file":            {exits("bootstrap.checkpoint is too old", false), "not about to write a bootstrap"},
		"failing disk":             {exits("remove bootstrap.checkpoint: input/output error", true), ""},
		"another history":          {exits(implnode.ErrOtherHistory.Error(), false), "cannot follow"},
		"lost commits":             {exits(new(implnode.LossError).Error(), false), "were lost"},
		"a peer's refusal":         {exits("node 2 answers "+refusalCode, false), "not at its deadline"},
	} {
		for i := range row.events {
			e := &row.events[i]
			e.V, e.Concern, e.Node, e.Process, e.Seq = 1, event.ClusterID, 1, 1, int64(i+1)
		}
		result, err := Validate([]Input{Events("node-1", row.events)}, Options{})
		require.NoError(t, err, name)
		if row.want == "" {
			assert.Nil(t, result.Rejection, name)
		} else if assert.NotNil(t, result.Rejection, name) {
			assert.Contains(t, result.Rejection.Text(), row.want, name)
		}
	}
}

// The zero checkpoint lists an initial voter for ever. Only its replica's voter set shows whether it has a deadline.
func TestOnlyARemovedVoterTimesOut(t *testing.T) {
	const cluster, dir = "A", "wFQ-guhvRCSM2RRhNjbR6A"
	self, other := entry.Node{ID: 1, Dir: dir}, entry.Node{ID: 2, Dir: "b"}
	for name, c := range map[string]struct {
		role     string
		sets     [][]entry.Node // of successive events
		accepted bool
	}{
		"removed":           {event.DynamicVoter, [][]entry.Node{{other}}, true},
		"another directory": {event.DynamicVoter, [][]entry.Node{{{ID: 1, Dir: "c"}, other}}, true},
		"a voter":           {event.DynamicVoter, [][]entry.Node{{self, other}}, false},
		"added again":       {event.DynamicVoter, [][]entry.Node{{other}, {self, other}}, false},
		"no known set":      {event.DynamicVoter, [][]entry.Node{{}}, false},
		"a static voter":    {event.StaticVoter, [][]entry.Node{{other}}, false},
	} {
		step := func(e event.Event) entry.Entry {
			e.Concern, e.Node = event.ClusterID, 1
			return entry.Entry{Setup: &e}
		}
		found := &event.Found{Role: c.role, Zero: true, Dirs: []event.Meta{{Form: event.V1, Cluster: cluster, Directory: dir}}}
		entries := []entry.Entry{
			step(event.Event{Action: "Start", Found: found, ID: new(cluster)}),
			step(event.Event{Action: "FlushMeta"}),
			step(event.Event{Action: "SetMemory", ID: new(cluster)}),
			{Replica: &entry.Replica{Inc: 1, Cluster: cluster, Dir: dir}},
		}
		for i, voters := range c.sets {
			state := entry.State{Has: entry.HasVoters, Voters: voters}
			entries = append(entries, entry.Entry{Event: &entry.Event{Node: self, Inc: 1, Seq: int64(i + 1), State: state}})
		}
		s := NewStream(Options{})
		for i, e := range append(entries, step(event.Event{Action: "Timeout", Fatal: "timed out"})) {
			s.Take(&traces.Item{Entry: e, Node: 1, Line: int64(i + 1), Break: i == 0})
		}
		if r := s.Result().Rejection; c.accepted {
			assert.Nil(t, r, name)
		} else if assert.NotNil(t, r, name) {
			assert.Contains(t, r.Text(), "guard IsWaiting", name)
		}
	}
}
