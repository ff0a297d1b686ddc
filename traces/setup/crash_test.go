package setup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	event "github.com/quorate/quorate/traces/event/setup"
)

// restartAfter drops a node's events after an index, and appends a process that only starts.
func (r *run) restartAfter(node int32, last int, start event.Event) {
	events := r.events[node][:last+1]
	start.Process, start.Seq, start.Inc, start.After = events[last].Process+1, 1, 0, 0
	r.events = map[int32][]event.Event{node: append(slices.Clone(events), start)}
	r.alone = true
}

// nextStart returns a copy of the start of the process after an index.
func (r *run) nextStart(node int32, after int) event.Event {
	events := r.events[node][after:]
	start := events[slices.IndexFunc(events, func(e event.Event) bool { return e.Found != nil })]
	start.Found = new(*start.Found)
	start.Found.Dirs = slices.Clone(start.Found.Dirs)
	return start
}

// The end of a process flushes nothing, so a power loss after the next start may undo its last change.
func TestPowerLossAfterRestart(t *testing.T) {
	t.Run("the zero checkpoint returns", func(t *testing.T) {
		r := open(t)
		deleted := r.find(1, "DeleteZero", 0)
		without, with := r.nextStart(1, deleted), r.nextStart(1, deleted)
		require.False(t, without.Found.Zero)
		with.Found.Zero = true
		r.restartAfter(1, deleted, without)
		r.restartAfter(1, deleted+1, with)
		require.Nil(t, r.validate(Options{}).Rejection)
	})
	t.Run("meta.properties is gone again", func(t *testing.T) {
		r := open(t)
		written := r.find(4, "WriteMeta", 0)
		write, without, with := r.events[4][written], r.nextStart(4, 0), r.nextStart(4, 0)
		with.Found.Dirs[write.Dir] = *write.Meta
		r.restartAfter(4, written, with)
		r.restartAfter(4, written+1, without)
		require.Nil(t, r.validate(Options{}).Rejection)
	})
}
