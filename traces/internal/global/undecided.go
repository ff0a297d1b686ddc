package global

import (
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// If an event has several explanations that leave its node in different states, one more logged field could have
// distinguished them. This file counts, for each omitted field, the events after which the remaining explanations
// differ in that field.

// comparedFields maps the state's fields to their names in a trace.
var comparedFields = []struct {
	name string
	has  event.StateFields
	same func(a, b *kraft.Replica) bool
}{
	{"role", event.HasRole, func(a, b *kraft.Replica) bool { return a.Role == b.Role }},
	{"epoch", event.HasEpoch, func(a, b *kraft.Replica) bool { return a.Election.Epoch == b.Election.Epoch }},
	{"leader", event.HasLeader, func(a, b *kraft.Replica) bool { return a.Election.Leader == b.Election.Leader }},
	{"voted", event.HasVoted, func(a, b *kraft.Replica) bool { return a.Election.Voted == b.Election.Voted }},
	{"hw", event.HasHighWatermark, func(a, b *kraft.Replica) bool { return a.HighWatermark == b.HighWatermark }},
	{"logStart", event.HasLogStart, func(a, b *kraft.Replica) bool { return a.LogStart == b.LogStart }},
	{"logEnd", event.HasLogEnd, func(a, b *kraft.Replica) bool { return a.Log.End() == b.Log.End() }},
	{"lastEpoch", event.HasLastEpoch, func(a, b *kraft.Replica) bool { return a.Log.LastEpoch() == b.Log.LastEpoch() }},
	{"flushed", event.HasFlushed, func(a, b *kraft.Replica) bool { return a.FlushedEnd() == b.FlushedEnd() }},
	{"digest", event.HasDigest, func(a, b *kraft.Replica) bool { return a.Log.SameAs(&b.Log) }},
	{"snapshot", event.HasSnapshot, func(a, b *kraft.Replica) bool { return a.Snapshots.Latest() == b.Snapshots.Latest() }},
	{"fetching", event.HasFetching, func(a, b *kraft.Replica) bool {
		return a.Fetching.Snapshot == b.Fetching.Snapshot && a.Fetching.Position == b.Fetching.Position
	}},
}

// memoryOnly stands for state that has no event field, such as a leader's or candidate's knowledge of other nodes.
// Logging action names and handled messages determines this state.
const memoryOnly = "what is in no field"

// Undecided counts the fields in which a node's possible states differ after an event.
func (ws *Engine) Undecided(e *event.Event, count int, state func(i int) *kraft.Replica) {
	if count < 2 {
		return
	}
	if ws.Queue.Stats.Undecided == nil {
		ws.Queue.Stats.Undecided = map[string]int{}
	}
	differ := func(same func(a, b *kraft.Replica) bool) bool {
		for i := 1; i < count; i++ {
			if !same(state(0), state(i)) {
				return true
			}
		}
		return false
	}
	some := false
	for _, f := range comparedFields {
		if e.State.Has&f.has == 0 && differ(f.same) {
			ws.Queue.Stats.Undecided[f.name]++
			some = true
		}
	}
	if !some && differ(step.SameReplica) {
		ws.Queue.Stats.Undecided[memoryOnly]++
	}
}
