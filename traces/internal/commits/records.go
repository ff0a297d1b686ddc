package commits

// This file tracks which records of each epoch are known to be committed.

import (
	"slices"
	"sort"

	"github.com/quorate/quorate/spec/kraft"
)

// span is the first and the last record of an epoch that are known to be committed.
type span struct {
	epoch       kraft.Epoch
	first, last mark
}

// mark is an offset, and the event that shows it.
type mark struct {
	offset kraft.Offset
	at     Place
}

func (s *span) fact(m mark) Fact {
	return m.at.shows("a record of epoch %d is committed at offset %d", s.epoch, m.offset)
}

// addRecords adds the records of a replica between two offsets, which are committed.
func (l *Ledger) addRecords(o *Observation, from, end kraft.Offset) *Conflict {
	if o.Guessed {
		return nil
	}
	from = max(from, o.LogStart-1)                                   // a snapshot shows only the epoch of its last record
	if epoch := o.epochBefore(end); epoch == o.epochBefore(from+1) { // nearly always
		return l.addSpan(span{epoch, mark{from, o.At}, mark{end - 1, o.At}})
	}
	records := o.Log.Slice(from, end)
	for _, run := range records.Runs() {
		next := from + kraft.Offset(run.Count)
		if c := l.addSpan(span{run.Epoch, mark{from, o.At}, mark{next - 1, o.At}}); c != nil {
			return c
		}
		from = next
	}
	return nil
}

func (l *Ledger) addSpan(add span) *Conflict {
	i := sort.Search(len(l.spans), func(i int) bool { return l.spans[i].epoch >= add.epoch })
	if i == len(l.spans) || l.spans[i].epoch != add.epoch {
		l.spans = slices.Insert(l.spans, i, add)
	}
	s := &l.spans[i]
	if add.first.offset < s.first.offset {
		s.first = add.first
	}
	if add.last.offset > s.last.offset {
		s.last = add.last
	}
	for j := max(i, 1); j <= i+1 && j < len(l.spans); j++ {
		earlier, later := &l.spans[j-1], &l.spans[j]
		if earlier.last.offset >= later.first.offset {
			return conflict(committedStable, earlier.fact(earlier.last), later.fact(later.first))
		}
	}
	return l.epoch(s.epoch).checkEnd(s)
}

// span returns the committed records of an epoch, or nil.
func (l *Ledger) span(epoch kraft.Epoch) *span {
	i := sort.Search(len(l.spans), func(i int) bool { return l.spans[i].epoch >= epoch })
	if i == len(l.spans) || l.spans[i].epoch != epoch {
		return nil
	}
	return &l.spans[i]
}
