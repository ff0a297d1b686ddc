package setup

// This file takes the action that a setup event names.

import (
	"fmt"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	event "github.com/quorate/quorate/traces/event/setup"
)

// step applies the action that an event names, or returns the reason why it is not allowed.
func (v *validator) step(n *node, s *state, e *event.Event) (r *refusal) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case *refusal:
			r = p
		default:
			panic(p)
		}
	}()
	if s.stopped && (e.Action == "Exit" || e.Action == "Rejected") { // other goroutines record these
		s.idle = true
		return nil
	}
	need(!s.stopped, "the process has already recorded its shutdown")
	take := v.actions()[e.Concern][e.Action]
	need(take != nil, "the specification has no node action with this name")
	if e.Concern == event.Bootstrap && len(s.dirs) == 0 && e.Action == "Start" {
		s.dirs = []directory{{now: clusterid.Meta{Form: clusterid.ByFormat}, known: false}}
	}
	if e.Found != nil {
		s.scans = e.Scans || e.Fatal != "" // today's rules refuse every start that the former did
	}
	v.ids.Rules = v.formerIDs
	if s.scans {
		v.ids.Rules = v.rules.ClusterID
	}
	need(e.Concern != event.Bootstrap || !s.awaitsID(), noReplicaYet)
	agree(e.Action, "node", n.id, e.Node)
	take(n, s, e)
	if own := v.clusterName(s.n.Mem); own != "" && e.Memory != "" {
		agree(e.Action, "memory", own, e.Memory)
	}
	return nil
}

// action applies an event to a state. If the event is not allowed, need, enabled or agree panics with a refusal.
type action func(n *node, s *state, e *event.Event)

func (v *validator) actions() map[string]map[string]action {
	format := map[string]action{
		"Start": v.begin, "Replay": v.replay, "Claim": v.claim, "Activate": v.activate, "AppendChunk": v.appendChunk,
		"AppendOrdinary": v.appendOrdinary, "UpgradeFeatures": v.upgradeFeatures, "StepDown": v.stepDown,
		"TakeSnapshot": v.takeSnapshot, "InstallSnapshot": v.installSnapshot, "DeleteZero": v.deleteZero, "DeleteLegacy": v.deleteLegacy,
		"BeginFormat": v.beginFormat,
	}
	for _, a := range v.rules.Bootstrap.FormatSteps() {
		format[a.String()] = v.formatStep
	}
	return map[string]map[string]action{
		event.Bootstrap: format,
		event.ClusterID: {
			"Start": v.start, "Format": v.format, "WriteMeta": v.writeMeta, "FlushMeta": v.flushMeta, "FailMeta": v.failMeta,
			"SetMemory": v.setMemory, "Adopt": v.adopt, "Fetch": v.fetch, "Register": v.register,
			"AutoJoin": v.join, "AddVoter": v.join, "Timeout": v.timeout, "Read": v.read, "Rejected": v.rejected, "Exit": v.exit,
		},
	}
}

// need rejects the event unless the condition holds.
func need(holds bool, format string, args ...any) {
	if !holds {
		panic(because(format, args...))
	}
}

// enabled rejects the event, naming the guard, unless its action was taken.
func (v *validator) enabled(e *event.Event, taken bool) {
	if taken {
		return
	}
	need(v.refused.Guard != 0, "%s changes nothing", e.Action)
	name, action := "", ""
	if e.Concern == event.Bootstrap {
		name, action = bootstrap.GuardNames()[v.refused.Guard], bootstrap.Action(v.refused.Action).String()
	} else {
		name, action = clusterid.GuardNames()[v.refused.Guard], clusterid.Action(v.refused.Action).String()
	}
	r := because("%s is not enabled: guard %s is false", action, name)
	r.guard = name
	panic(r)
}

// agree rejects the event if any of the fields differ.
func agree(action string, fields ...any) { differ(action, fields...).raise() }

// differ reports the fields that differ. Each field is three arguments: its name, the specification's value and the
// recorded value.
func differ(action string, fields ...any) *refusal {
	var list []Difference
	for i := 0; i < len(fields); i += 3 {
		if a, b := show(fields[i+1]), show(fields[i+2]); a != b {
			list = append(list, Difference{Field: fields[i].(string), Spec: a, Recorded: b})
		}
	}
	if list == nil {
		return nil
	}
	r := because("%s is possible, but with a different effect", action)
	r.differences = list
	return r
}

func show(x any) string {
	if t, ok := x.(string); ok && t == "" {
		return "none"
	}
	return fmt.Sprint(x)
}

// image compares the state machine's expected image with the observed one. A difference violates the properties.
func (v *validator) image(s *state, w *view, e *event.Event, properties ...string) {
	if e.Image == nil {
		because("the event lacks the state machine's image").raise(properties...)
	}
	if s.c.Old == 1 || w.Old == 1 {
		return // before KIP-1170, no log records which data is loaded as committed
	}
	m := w.ImageAt(w.Loaded)
	_, ids := s.applied()
	differ(e.Action,
		"image.level", v.file(m.Stable().Version).Level, e.Image.Level,
		"image.clusterId", v.clusterName(ids.Stable().ID), e.Image.Cluster,
		"image.open", m.Tx != 0, e.Image.Open).raise(properties...)
}

// rightID checks that the records that a node applied belong to the cluster whose id it has.
func (v *validator) rightID(s *state, e *event.Event) {
	own := v.clusterName(s.n.Mem)
	isForeign := own != "" && e.Image != nil && e.Image.Cluster != "" && e.Image.Cluster != own
	switch {
	case e.Fatal != "" && s.namesCauses && !isForeign:
		because("the records are of the node's own cluster, but it exits: %s", e.Fatal).raise("NoNeedlessFailure")
	case e.Fatal != "":
		s.stopped = true
	case isForeign:
		because("a node of cluster %q has applied the id of cluster %q", own, e.Image.Cluster).raise("RightID")
	}
}
