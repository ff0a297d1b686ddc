package conform

import (
	"context"
	"slices"
	"sort"
)

// This file handles a log whose time runs backwards. A logger reads the clock before it takes its lock, so the lines of concurrent
// goroutines overtake each other. But a clock may also have been set back, and logs may have been joined. So neither the lines nor the
// times are trusted: the log is validated in both orders, and has a verdict only if they agree.

// readAhead returns the number of events within which each of some logs can be sorted by time.
func readAhead(logs int) int { return max(1<<16/max(logs, 1), 1<<10) }

// insert adds the event that was read last.
func (s *stream) insert(e *event) {
	at := len(s.events)
	if s.byTime && at > 0 && !e.time.IsZero() && e.time.Before(s.events[at-1].time) {
		at = sort.Search(at, func(i int) bool { return s.events[i].time.After(e.time) })
		if s.first+at < s.offered {
			at, s.unsorted = len(s.events), true
		}
	}
	s.events = slices.Insert(s.events, at, e)
}

// sortedByTime returns a second stream, which continues from the same place.
func (s *stream) sortedByTime() *stream {
	fixed := min(s.offered-s.first, len(s.events))
	sorted := &stream{source: s.source, events: slices.Clone(s.events[:fixed]), first: s.first, ahead: s.ahead, offered: s.offered, byTime: true}
	for _, e := range s.events[fixed:] {
		sorted.insert(e)
	}
	s.streams = append(s.streams, sorted)
	return sorted
}

// withSetback returns a log whose time has run backwards by more than the skew, or nil.
func (r *run) withSetback() *stream {
	for _, s := range r.streams {
		if s.setback > r.options.Skew && !r.options.Unordered {
			return s
		}
	}
	return nil
}

// sortedByTime returns a second run, which continues from the same candidates.
func (r *run) sortedByTime() *run {
	second := *r
	second.result = &Result{Events: r.result.Events}
	second.next, second.candidates, second.key = slices.Clone(r.next), nil, nil
	second.seen = map[string]bool{}
	for _, c := range second.next {
		second.seen[string(second.keyOf(c.state, c.consumed))] = true
	}
	second.streams = nil
	for _, s := range r.streams {
		second.streams = append(second.streams, s.sortedByTime())
	}
	return &second
}

// validate takes all events in the order of their lines. From the first setback that was read ahead, a second run takes them in the
// order of their times. It returns that run, if there is one. Both take their events in turn, so that few stay in memory.
func (r *run) validate(ctx context.Context) (byTime *run, err error) {
	for _, s := range r.streams {
		s.readUpTo(s.ahead)
	}
	for r.result.Verdict == "" || byTime != nil && byTime.result.Verdict == "" {
		if byTime == nil && r.withSetback() != nil {
			byTime = r.sortedByTime()
		}
		for _, each := range []*run{r, byTime} {
			if each != nil && each.result.Verdict == "" {
				if err := each.step(ctx); err != nil {
					return nil, err
				}
			}
		}
	}
	return byTime, nil
}

// checkSetbacks withdraws a verdict that the order of the times does not confirm.
func (r *run) checkSetbacks(byTime *run) {
	s := r.withSetback()
	if s == nil || r.result.Verdict == NoVerdict {
		return
	}
	if byTime != nil && byTime.ties.isOpen && !r.ties.isOpen {
		r.ties = byTime.ties
	}
	isSorted := byTime != nil && !slices.ContainsFunc(byTime.streams, func(s *stream) bool { return s.unsorted || s.setback > 0 && s.untimed > 0 })
	switch {
	case isSorted && byTime.result.Verdict != r.result.Verdict:
		r.withdraw("%s:%d: the time runs backwards, by %s, and the order of the lines gives %q, but that of the times %q: "+
			"log under the lock that orders the events, and give each process a log of its own",
			s.name, s.setbackLine, s.setback, r.result.Verdict, byTime.result.Verdict)
	case !isSorted && r.result.Verdict == Accepted:
		r.withdraw("%s:%d: the time runs backwards, by %s, and the lines could not be sorted by time: give each process a log of its own, with a time in each line",
			s.name, s.setbackLine, s.setback)
	}
}
