package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/quorate/quorate/traces"
	entry "github.com/quorate/quorate/traces/event"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file converts the concerns-N.ndjson of earlier releases, with the traces beside them, to the entries of a
// recording.

// oldFile is the setup events of one node that are not passed on yet.
type oldFile struct {
	name    string
	lines   []line
	process int32 // of the last event
	// foreign is the number of events up to the last start that dropped the log, because its cluster was unknown.
	foreign int

	trace   traces.Source // nil if there is none, or no more
	waiting *entry.Event  // its next event
	inc     int32         // of its last event
}

// convert passes the entries of some inputs to take, until it returns false.
func convert(inputs []Input, take func(*traces.Item) bool) error {
	var files []*oldFile
	for _, in := range inputs {
		f, err := load(in)
		if err != nil {
			return err
		}
		if c, ok := f.trace.(io.Closer); ok {
			defer c.Close()
		}
		if len(f.lines) > 0 {
			files = append(files, f)
		}
	}
	for len(files) > 0 {
		f := slices.MinFunc(files, func(a, b *oldFile) int {
			return cmp.Or(cmp.Compare(a.turn(), b.turn()), cmp.Compare(a.lines[0].Node, b.lines[0].Node))
		})
		if more, err := f.pass(take); !more || err != nil {
			return err
		}
		files = slices.DeleteFunc(files, func(f *oldFile) bool { return len(f.lines) == 0 })
	}
	return nil
}

// turn orders the next events of the nodes, so that a snapshot is loaded after its records were applied somewhere.
func (f *oldFile) turn() int64 {
	switch e := &f.lines[0]; {
	case e.Found != nil:
		return 2*e.Found.Snapshot + 1
	case e.Snap != nil && e.Action != "TakeSnapshot":
		return 2*e.Snap.End + 1
	default:
		return 2 * e.End
	}
}

// pass passes the next setup event to take, after the events of the replica that precede it.
func (f *oldFile) pass(take func(*traces.Item) bool) (more bool, err error) {
	next := &f.lines[0]
	f.lines = f.lines[1:]
	// These files were written synchronously, so no process lacks more than its last step.
	it := traces.Item{Node: next.Node, File: f.name, Line: next.number, Break: next.Process != f.process, AfterClose: true}
	f.process = next.Process
	f.foreign--
	if f.foreign >= 0 {
		it.Group = fmt.Sprint("unknown to node ", next.Node)
	}
	give := func(e entry.Entry) bool {
		it.Entry = e
		more := take(&it)
		it.Break = false
		return more
	}
	for f.trace != nil && next.Inc > 0 && !it.Break {
		if f.waiting == nil {
			f.waiting = new(entry.Event)
			if err := f.trace.Read(f.waiting); err == io.EOF {
				f.trace = nil
				break
			} else if err != nil {
				return false, err
			}
		}
		e := f.waiting
		if e.Inc > next.Inc || e.Inc == next.Inc && e.Seq > next.After {
			break
		}
		if e.Inc != f.inc {
			give(entry.Entry{Replica: &entry.Replica{Inc: e.Inc, Committed: -1}})
		}
		give(entry.Entry{Event: e})
		f.waiting, f.inc = nil, e.Inc
	}
	return give(entry.Entry{Setup: &next.Event}), nil
}

func load(in Input) (*oldFile, error) {
	source, err := in.Open()
	if err != nil {
		return nil, err
	}
	if c, ok := source.(io.Closer); ok {
		defer c.Close()
	}
	f := &oldFile{name: in.Name}
	for {
		var e event.Event
		err := source.Read(&e)
		_, unreadable := errors.AsType[*fs.PathError](err)
		switch {
		case err == io.EOF && in.Replica != nil:
			f.trace, err = in.Replica.Open()
			return f, err
		case err == io.EOF:
			return f, nil
		case unreadable:
			return nil, err
		case err != nil:
			return nil, &traces.MalformedError{Name: in.Name, Line: source.Line(), Err: err}
		}
		if e.Drops {
			f.foreign = len(f.lines)
		}
		f.lines = append(f.lines, line{e, source.Line()})
	}
}
