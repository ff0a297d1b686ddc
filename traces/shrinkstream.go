package traces

// This file reduces a rejected recording to a short excerpt.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/segments"
)

// Shrink writes a small excerpt of a rejected recording to a directory, as a recording in JSON. Package judge calls it:
// reason validates a stream, and returns a text that identifies its rejection, or "".
//
// Each reduction only loses information, as if less had been recorded: a node, a kind of entries, or the end or the
// beginning of a node's entries. A new beginning states the replica as the specification had it there. tries and watch
// are as in [Shrink]. The result has only its counts.
func (s Stream) Shrink(dir string, opt Options, reason func(Stream) (string, error), tries int,
	watch func(tries, left int) bool) (*Shrunk, error) {
	temp, err := os.MkdirTemp("", "quorate-shrink")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp)
	r := &reducer{opt: opt, reason: reason, limit: tries, watch: watch, temp: temp}
	// The first candidate is a copy, since the original may still grow.
	if _, err := r.validate(s, excerpt{}); err != nil {
		return nil, err
	}
	if r.want == "" {
		return nil, ErrNotRejected
	}
	if err := makeRunDir(dir); err != nil {
		return nil, err
	}
	r.Before = r.Left
	for before := -1; before != r.entries() && r.err == nil; {
		before = r.entries()
		r.reduce()
	}
	if r.err != nil {
		return nil, r.err
	}
	_, err = r.best.rewrite(dir, ".ndjson", func(it *Item) []event.Entry { return []event.Entry{it.Entry} })
	return &r.Shrunk, err
}

// reducer holds the smallest rejected excerpt so far.
type reducer struct {
	Shrunk
	opt    Options
	reason func(Stream) (string, error)
	limit  int
	watch  func(tries, left int) bool
	temp   string
	err    error // the first, which ends the reduction

	want string
	best Stream
	// size has the number of each node's entries in best, and accepted those before the rejection.
	size, accepted map[int32]int
}

// excerpt describes a part of a recording. The zero value is all of it.
type excerpt struct {
	ends map[int32]int // the number of a node's entries that are kept
	// The first skip entries of one node are replaced with start.
	node    int32
	skip    int
	start   []event.Entry
	without func(*event.Entry) bool
}

func (r *reducer) entries() (sum int) {
	for _, n := range r.size {
		sum += n
	}
	return sum
}

// reduce tries each kind of reduction, the largest first.
func (r *reducer) reduce() {
	read := map[int32]int{}
	for id, size := range r.size {
		read[id] = min(size, r.accepted[id]+1)
	}
	if !maps.Equal(read, r.size) {
		r.try(excerpt{ends: read})
	}
	for _, id := range slices.Sorted(maps.Keys(r.size)) {
		if len(r.size) > 1 {
			r.try(excerpt{ends: map[int32]int{id: 0}})
		}
	}
	r.try(excerpt{without: func(e *event.Entry) bool { return e.Call != nil }})
	r.try(excerpt{without: func(e *event.Entry) bool { return e.Setup != nil }})
	r.try(excerpt{without: func(e *event.Entry) bool { return e.Event != nil }})
	for _, id := range slices.Sorted(maps.Keys(r.size)) {
		dropLast := func(n int) bool { return r.try(excerpt{ends: map[int32]int{id: r.size[id] - n}}) }
		if r.size[id] > 1 && dropLast(1) { // otherwise the last entry is the rejected one
			r.halve(id, dropLast)
		}
		r.halve(id, func(n int) bool {
			x := r.beginning(id, n)
			return x.skip > len(x.start) && r.try(x)
		})
	}
}

// halve drops as many of a node's entries as it can, in ever smaller numbers.
func (r *reducer) halve(id int32, drop func(n int) bool) {
	for n := r.size[id] / 2; n > 0 && r.mayTry(); {
		if drop(n) {
			n = min(n, r.size[id]-1)
		} else {
			n /= 2
		}
	}
}

func (r *reducer) mayTry() bool {
	if r.err != nil || r.Tries >= r.limit {
		return false
	}
	r.Stopped = r.Stopped || r.watch != nil && !r.watch(r.Tries, r.Left)
	return !r.Stopped
}

// try makes an excerpt the best recording, if it is smaller and has the same rejection.
func (r *reducer) try(x excerpt) (better bool) {
	if r.mayTry() {
		better, r.err = r.validate(r.best, x)
	}
	return better
}

func (r *reducer) validate(from Stream, x excerpt) (better bool, err error) {
	dir := filepath.Join(r.temp, fmt.Sprint(r.Tries))
	read, size, accepted := map[int32]int{}, map[int32]int{}, map[int32]int{}
	events := 0
	_, err = from.rewrite(dir, event.BinaryExt, func(it *Item) []event.Entry {
		read[it.Node]++
		kept := x.keep(it, read[it.Node])
		for i := range kept {
			size[it.Node]++
			if kept[i].Event != nil {
				events++
			}
		}
		return kept
	})
	if err != nil || r.want != "" && maps.Equal(size, r.size) {
		return false, errors.Join(err, os.RemoveAll(dir))
	}
	r.Tries++
	got, err := r.reason(Stream{Paths: []string{dir}, Observe: func(it *Item) bool {
		accepted[it.Node]++
		return true
	}})
	if _, malformed := errors.AsType[*MalformedError](err); malformed && r.want != "" {
		err = nil
	}
	if err != nil || r.want != "" && got != r.want {
		return false, errors.Join(err, os.RemoveAll(dir))
	}
	if r.want != "" {
		err = os.RemoveAll(r.best.Paths[0])
	}
	r.want, r.best, r.size, r.accepted, r.Left = got, Stream{Paths: []string{dir}}, size, accepted, events
	return true, err
}

// keep returns what the excerpt has of a node's entry with some number, from 1.
func (x *excerpt) keep(it *Item, number int) []event.Entry {
	end, ends := x.ends[it.Node]
	switch {
	case it.Node == x.node && number == x.skip:
		return x.start
	case it.Node == x.node && number < x.skip, ends && number > end, x.without != nil && x.without(&it.Entry):
		return nil
	}
	return []event.Entry{it.Entry}
}

// beginning returns the excerpt that drops most of a node's first n entries, or fewer. It begins with a segment, or with
// a checkpoint in place of an event.
func (r *reducer) beginning(id int32, n int) excerpt {
	const nearby = 64 // some event among so many has a state that a checkpoint can hold
	x, number := excerpt{node: id}, 0
	var header *event.Segment
	var index int64     // of the process's next entry
	var committed int64 // a state machine may still be applying what an earlier leader has committed
	p := &pass{Stream: r.best, opt: r.opt, files: &segments.Files{Selection: r.best.selection()}}
	defer p.files.Close()
	p.Observe = func(it *Item) bool {
		if it.Node != id {
			return true
		}
		number, index = number+1, index+1
		switch {
		case it.Segment != nil:
			header, index = it.Segment, it.Segment.Index
			x.skip, x.start = number, []event.Entry{it.Entry}
		case it.Replica != nil:
			committed = it.Replica.Committed
		case it.Event != nil:
			committed = max(committed, it.Event.State.HighWatermark)
		}
		if it.Event != nil && number > n-nearby {
			if replica, state := p.engine.Checkpoint(id); state != nil {
				h := *header
				h.Index, h.Lost, h.Controller, h.Snapshot = index, false, nil, nil
				replica.Committed = committed
				x.skip, x.start = number, []event.Entry{{Segment: &h}, {Replica: replica}, {Event: state, Millis: it.Millis}}
			}
		}
		return number < n+checkpointEntries
	}
	p.begin()
	if f := p.run(context.Background()); f != nil && f.Err != nil {
		r.err = f.Err
	}
	return x
}

// checkpointEntries is the number of entries with which an excerpt begins: a segment, a replica and its state.
const checkpointEntries = 3
