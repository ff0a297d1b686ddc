package explore

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// What happens between two levels: the workers and the ranks pool their results, and all take the same decision about the
// next level. A level that was not expanded to its end decides nothing, and ends the search as partial.

// ending holds the reasons for which a search ends before its last level.
type ending struct {
	ended     context.Context
	halt      atomic.Bool // workers take no further chunk
	overfull  atomic.Bool // halt was set for Options.MaxDistinct
	limitedBy string      // the name of the limit, or ""
	partial   bool        // the last level was not expanded to its end
	validated bool        // validateEarly has run

	levelBegan, sizeNow atomic.Int64 // of the current level, for stop

	failed       sync.Once
	failure      error   // the first
	failedWorker *worker // the worker that had it
}

// beginLevel divides the level among the workers.
func (s *search) beginLevel() {
	s.levelBegan.Store(time.Now().UnixNano())
	s.sizeNow.Store(int64(len(s.level)))
	s.taken.Store(0)
	if s.ended.Err() != nil { // stop may already have checked the previous level
		s.stop()
	}
	s.share()
}

// active returns one worker for each piece of work, but at least one and at most all workers.
func (s *search) active(pieces int) []*worker {
	if s.serial {
		pieces = 1
	}
	return s.workers[:max(1, min(len(s.workers), pieces))]
}

// endLevel resolves the states that may be on disk, and returns the failure of any rank.
func (s *search) endLevel() error {
	if s.failure == nil {
		s.failure = s.resolveLevel()
	}
	return s.locatedFailure()
}

// betweenLevels tests the search's assumptions, and saves a checkpoint if one is due. more is set if a level follows.
func (s *search) betweenLevels(more bool) error {
	if err := s.requireNoNewAction(); err != nil {
		return err
	}
	if more {
		if err := s.validateEarly(); err != nil {
			return err
		}
		if s.outgrown() {
			return errOutgrown
		}
	}
	return s.checkpoint(more)
}

// summarize combines the summaries of all ranks, so that all ranks make the same decisions.
func (s *search) summarize() levelSummary {
	mine := levelSummary{
		Width:    s.width,
		Distinct: s.distinct(),
		Findings: map[int]finding{},
		Partial:  s.halt.Load() && s.taken.Load() < s.sizeNow.Load(),
		Overfull: s.overfull.Load(),
		Canceled: s.ended.Err() != nil,
		Due:      time.Since(s.saved) >= s.opt.CheckpointEvery,
	}
	_, mine.Unreduced = s.orbits()
	for _, w := range s.workers {
		mine.Reached = mine.Reached.Or(w.sink.reached)
		for p := range each(w.foundNow) {
			mine.recordViolation(p, w.findings[p])
		}
		w.foundNow = contract.PropSet{}
	}
	all := levelSummary{Findings: map[int]finding{}}
	for _, r := range gather(s.peers, mine) {
		all.add(&r)
	}
	s.elsewhere.Store(all.Distinct - mine.Distinct)
	return all
}

func (l *levelSummary) add(r *levelSummary) {
	l.Width += r.Width
	l.Distinct += r.Distinct
	l.Unreduced += r.Unreduced
	l.Reached = l.Reached.Or(r.Reached)
	l.Partial = l.Partial || r.Partial
	l.Overfull = l.Overfull || r.Overfull
	l.Canceled = l.Canceled || r.Canceled
	l.Due = l.Due || r.Due
	for p, f := range r.Findings {
		l.recordViolation(p, f)
	}
}

// levelSummary is one rank's status after a level.
type levelSummary struct {
	Width, Distinct, Unreduced       uint64
	Reached                          contract.PropSet
	Findings                         map[int]finding // the smallest finding of this level, by property
	Partial, Overfull, Canceled, Due bool
}

func (l *levelSummary) recordViolation(property int, f finding) {
	if least, ok := l.Findings[property]; !ok || f.less(least) {
		l.Findings[property] = f
	}
}

// refOf returns the step by which a state was reached. All ranks must call it together.
func (s *search) refOf(o store.Ordinal) (r store.Ref, err error) {
	if o.Rank() == s.peers.rank() {
		r, err = s.log(o.Worker()).At(o.Index())
	}
	return gather(s.peers, r)[o.Rank()], s.peers.agree(err)
}

// publishLevel passes a new level to the progress report, and notes its width without symmetry.
func (s *search) publishLevel(all *levelSummary) {
	s.levelsNow.Store(new(s.levels))
	unreduced := all.Unreduced // of all levels so far
	for _, width := range s.fullLevels {
		unreduced -= width
	}
	s.fullLevels = append(s.fullLevels, unreduced)
}

// goesOn reports whether the new level is to be expanded. If a limit prevents that, it sets limitedBy. It also
// notes whether a checkpoint is due first.
func (s *search) goesOn(all *levelSummary) bool {
	s.due = all.Due
	switch {
	case all.Partial:
		s.partial = true
		s.limitedBy = "canceled"
		if all.Overfull {
			s.limitedBy = "states"
		}
		return false
	case s.partial || s.endedByViolation() || all.Width == 0:
		return false
	}
	s.limitedBy = s.limit(all)
	return s.limitedBy == ""
}

// haltIfOverfull ends a level at twice Options.MaxDistinct. The limit itself applies only between levels, where the counts do
// not depend on the workers' order.
func (s *search) haltIfOverfull() {
	if s.opt.MaxDistinct > 0 && s.distinctNow() > 2*s.opt.MaxDistinct {
		s.overfull.Store(true)
		s.halt.Store(true)
	}
}

// endedByViolation reports whether a violation ends the search, which leaves the other properties undecided.
func (s *search) endedByViolation() bool {
	return s.known.Without(s.restating).Any() && !s.opt.KeepGoing
}

// limit returns the name of the limit that ends the search between two levels, or "".
func (s *search) limit(all *levelSummary) string {
	switch {
	case all.Canceled:
		return "canceled"
	case s.opt.MaxDistinct > 0 && all.Distinct >= s.opt.MaxDistinct:
		return "states"
	case s.opt.MaxDepth > 0 && s.depth >= s.opt.MaxDepth:
		return "depth"
	}
	return ""
}

// stop is called when the context is canceled. It halts the search immediately, unless checkpoints are enabled and
// the level will end soon. In that case the level is finished, so that a checkpoint can be written.
func (s *search) stop() {
	if s.opt.Checkpoint != "" {
		taken, size := s.taken.Load(), s.sizeNow.Load()
		spent := time.Since(time.Unix(0, s.levelBegan.Load()))
		if taken > 0 && float64(spent)/float64(taken)*float64(size-taken) < float64(s.opt.gracePeriod()) {
			return
		}
	}
	s.halt.Store(true)
}

// distinct returns the number of this rank's states. It may be called only between two levels, whereas distinctNow
// estimates the total of all ranks at any time.
func (s *search) distinct() uint64 {
	n := s.before
	for _, w := range s.workers {
		n += w.log.Used
	}
	return n
}

func (s *search) distinctNow() uint64 {
	n := s.before + s.elsewhere.Load()
	for _, w := range s.workers {
		n += w.distinctNow.Load()
	}
	return n
}
