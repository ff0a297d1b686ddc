package traces

// This file removes information from a run, to test what the validator can still decide.

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/traces/event"
)

// Degrade removes information from a run, as a less complete recorder would. without names the fields to remove,
// from [Degradable], and nodes the nodes whose traces to drop. It returns the description of the resulting run.
// Events that become empty are dropped, and their actions are declared unlogged. StartRead and ServeRead keep their
// names, since only they carry a read's number.
func Degrade(run *Run, events map[int32][]event.Event, without []string, nodes []int32) (*Run, map[int32][]event.Event, error) {
	members, err := run.members()
	if err != nil {
		return nil, nil, err
	}
	out := *run
	unsaid := Unlogged{}
	if run.Unlogged != nil {
		unsaid = *run.Unlogged
		unsaid.Fields, unsaid.Actions = slices.Clone(unsaid.Fields), slices.Clone(unsaid.Actions)
	}
	var hidden event.StateFields
	names := false
	for _, name := range without {
		has, isState := degradable[name]
		switch {
		case !isState:
			return nil, nil, notDegradable(name)
		case name == "action":
			names = true
		case has == 0:
			if !slices.Contains(unsaid.Fields, name) {
				unsaid.Fields = append(unsaid.Fields, name)
			}
		}
		hidden |= has
	}
	for _, id := range nodes {
		if members.Index(id) < 0 {
			return nil, nil, fmt.Errorf("node %d is not in the run (replicas %v)", id, members.IDs)
		}
	}
	left := map[int32][]event.Event{}
	for id, list := range events {
		if slices.Contains(nodes, id) {
			continue
		}
		inc, seq, silence := int32(0), int64(0), 0
		for i := range list {
			e := list[i]
			if names && e.Args.Read == 0 {
				e.Action, e.Args = "", event.Args{}
			}
			e.State.Has &^= hidden
			if e.State.Has == 0 {
				e.State = event.State{More: e.State.More}
			}
			if slices.Contains(unsaid.Fields, UnloggedLog) {
				e.Log = nil
			}
			if slices.Contains(unsaid.Fields, UnloggedDurable) {
				e.Durable = nil
			}
			first := e.Inc != inc
			if first {
				inc, seq = e.Inc, 0
			}
			silent := names && list[i].Action != "" && e.Action == "" && e.Recv == nil && len(e.Send) == 0 && e.State.IsEmpty() && e.Log == nil && e.Durable == nil
			if silent && first {
				e.Action, silent = list[i].Action, false // a restart is always known
			}
			if silent {
				if name := list[i].Action; !slices.Contains(unsaid.Actions, name) {
					unsaid.Actions = append(unsaid.Actions, name)
				}
				silence++
				unsaid.Hidden = min(max(unsaid.Hidden, silence), MaxHidden)
				continue
			}
			silence = 0
			seq++
			e.Seq = seq
			left[id] = append(left[id], e)
		}
	}
	slices.Sort(unsaid.Actions)
	if len(unsaid.Fields)+len(unsaid.Actions) > 0 {
		out.Unlogged = &unsaid
	}
	return &out, left, nil
}

// ErrNeedsSearch means that a recording cannot do without some fields.
var ErrNeedsSearch = errors.New("a recording is checked without a search, and so needs action, log, " +
	"and either durable or flushed")

// Degrade is like the function [Degrade], but writes a recording to a directory. The events that hold a replica's whole
// state keep their fields. It returns the number of events of each node, and what was left out of the original.
func (s Stream) Degrade(dir string, without []string, nodes []int32) (map[int32]int, []Omission, error) {
	var hidden event.StateFields
	for _, name := range without {
		if _, known := degradable[name]; !known {
			return nil, nil, notDegradable(name)
		}
		hidden |= degradable[name]
	}
	durable := slices.Contains(without, UnloggedDurable)
	hidesFlushes := durable && hidden&event.HasFlushed != 0
	if slices.Contains(without, "action") || slices.Contains(without, UnloggedLog) || hidesFlushes {
		return nil, nil, ErrNeedsSearch
	}
	events := map[int32]int{}
	omitted, err := s.rewrite(dir, event.BinaryExt, func(it *Item) []event.Entry {
		entry := it.Entry
		if r := entry.Replica; r != nil {
			entry.Replica = new(*r)
			entry.Replica.Omits = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Omits, without))))
		}
		if e := entry.Event; e != nil {
			events[it.Node]++
			if e.Attach == nil && e.Detach == nil && !it.Trace {
				e.State.Has &^= hidden
				if durable {
					e.Durable = nil
				}
			}
		}
		if slices.Contains(nodes, it.Node) {
			return nil
		}
		return []event.Entry{entry}
	})
	return events, omitted, err
}

func notDegradable(name string) error {
	return fmt.Errorf("field %q cannot be omitted: want one of %s", name, strings.Join(Degradable(), ", "))
}

var degradable = map[string]event.StateFields{
	"action": 0, UnloggedLog: 0, UnloggedDurable: 0,
	"role": event.HasRole, "epoch": event.HasEpoch, "leader": event.HasLeader, "voted": event.HasVoted, "hw": event.HasHighWatermark,
	"logStart": event.HasLogStart, "logEnd": event.HasLogEnd, "lastEpoch": event.HasLastEpoch, "flushed": event.HasFlushed,
	"digest": event.HasDigest, "snapshot": event.HasSnapshot, "fetching": event.HasFetching,
}

// Degradable returns the names of the fields that Degrade can remove.
func Degradable() []string {
	return slices.Sorted(maps.Keys(degradable))
}
