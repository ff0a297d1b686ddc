package traces

// This file finds out whether traces contain an upgrade of kraft.version.

import (
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

// showsUpgrade reports whether the traces show an upgrade of kraft.version: the action itself, or a KRaftVersion
// record that does not follow a LeaderChange. A recorder cannot declare an upgrade in run.json, which it writes
// first. Without this evidence, voter sets in a static run more likely mean that run.json is wrong.
func showsUpgrade(inputs []Input) (shown bool) {
	look := func(runs []event.Run) {
		for i, r := range runs {
			shown = shown || r.Kind == event.KRaftVersion && (i == 0 || runs[i-1].Kind != event.LeaderChange)
		}
	}
	for _, in := range queued(inputs) {
		// Validation reports a trace that cannot be read.
		_ = in.Each(func(e *event.Event) {
			shown = shown || e.Action == kraft.ActionUpgradeKRaftVersion.String()
			if e.Log != nil {
				look(e.Log.Appended)
			}
			if e.Attach != nil {
				look(e.Attach.Log)
			}
		})
	}
	return shown
}
