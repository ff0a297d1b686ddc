package traces

// This file converts the traces of a rejected run to a recording, which can be shrunk further.

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// AsRecording writes the remaining events to a directory as a recording, which [Stream.Shrink] can cut off at its beginning too. It
// reports whether that recording has the same rejection. It may not, since a recording has neither hidden steps nor duplicated
// requests. run may be nil.
func (s *Shrunk) AsRecording(dir string, run *Run) (isRejected bool, err error) {
	ids := slices.Sorted(maps.Keys(s.Events))
	if run == nil {
		run = &Run{Voters: ids, PreVote: PreVote{All: true}}
	}
	if run.Kafka != nil || run.Unlogged != nil && len(run.Unlogged.Actions) > 0 {
		return false, nil
	}
	if err := makeRunDir(dir); err != nil {
		return false, err
	}
	// Most rejections need only their own node, whose messages are then assumed.
	own := s.Rejection.Node
	for _, added := range [][]int32{{own}, slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return id == own })} {
		for _, id := range added {
			if err := writeAsRecording(dir, s.Events[id], run); err != nil {
				return false, err
			}
		}
		if isRejected, err = s.isRejectedIn(dir); isRejected || err != nil {
			break
		}
	}
	return isRejected, err
}

// isRejectedIn reports whether a recording has the same rejection.
func (s *Shrunk) isRejectedIn(dir string) (bool, error) {
	res, err := Stream{Paths: []string{dir}}.Validate(context.Background(), Options{})
	if _, isMalformed := errors.AsType[*MalformedError](err); isMalformed {
		return false, nil
	} else if err != nil {
		return false, err
	}
	got, want := res.Rejection, s.Rejection
	return res.Verdict == Rejected && got.Node == want.Node && got.Inc == want.Inc && got.Seq == want.Seq && sameReason(got, want), nil
}

func writeAsRecording(dir string, events []event.Event, run *Run) (err error) {
	w := &rewriter{node: events[0].Node.ID, dir: dir, ext: event.BinaryExt}
	for _, entry := range entriesOf(events, run) {
		err = cmp.Or(err, w.write(&entry))
	}
	return errors.Join(err, w.close())
}

// entriesOf returns what a node would have recorded with its events, if each incarnation were a process.
func entriesOf(events []event.Event, run *Run) (entries []event.Entry) {
	for i, e := range events {
		if i == 0 || e.Inc != events[i-1].Inc {
			replica := &event.Replica{Dir: e.Node.Dir, Inc: e.Inc, PreVote: run.PreVote.Has(e.Node.ID), DoubtsDisk: run.DoubtsDisk}
			if run.KRaftVersion == 0 {
				replica.Voters = run.Voters
			}
			if run.Unlogged != nil {
				replica.Omits = run.Unlogged.Fields
			}
			segment := &event.Segment{Node: e.Node.ID, File: 1, Process: int64(e.Inc)}
			entries = append(entries, event.Entry{Segment: segment}, event.Entry{Replica: replica})
		}
		if i == 0 {
			e.Attach = &event.Attach{Voters: e.State.Voters}
		}
		entries = append(entries, event.Entry{Event: &e})
	}
	return entries
}
