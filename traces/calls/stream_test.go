package calls

import (
	"testing"

	"github.com/stretchr/testify/require"

	entries "github.com/quorate/quorate/traces/event"
	event "github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/event/setup"
	"github.com/quorate/quorate/traces/internal/segments"
)

// Earlier digests of a controller cover settings that Kafka's snapshots lack. Nothing else excuses a difference.
func TestEarlierDigestsAfterKafkasSnapshot(t *testing.T) {
	controller := new(setup.Event)
	for name, c := range map[string]struct {
		segment  entries.Segment
		first    event.Event
		accepted bool
	}{
		"an earlier controller": {entries.Segment{StateVersion: 1, Controller: controller}, event.Event{Action: event.Apply}, true},
		"a recorded snapshot":   {entries.Segment{StateVersion: 1, Controller: controller}, event.Event{Action: event.Snapshot}, false},
		"a current controller":  {entries.Segment{StateVersion: 2, Controller: controller}, event.Event{Action: event.Apply}, false},
		"another machine":       {entries.Segment{StateVersion: 1}, event.Event{Action: event.Apply}, false},
	} {
		var s Stream
		for i, e := range []event.Event{c.first, {Action: event.Load}} {
			var it segments.Item
			it.Node, it.Segment = int32(i), &c.segment
			e.End, e.State = 10, uint64(1+i)
			s.compareState(&it, s.node(&it), &e, position{})
		}
		require.Equal(t, c.accepted, s.v.Violation == nil, name)
		require.Equal(t, c.accepted, s.v.State.Undecided != "", name)
	}
}
