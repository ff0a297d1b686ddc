package explore

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Run explores the reachable states of spec, breadth first.
//
// The verdict, the counts and the length of counterexamples do not depend on
// the number of workers: a level in which a property is violated is explored to
// its end, and of the states that violate it the one with the least fingerprint
// is reported. Which of several equally short ways to it is shown may differ.
func Run[S any](spec Spec[S], opt Options) (*report.Result, error) {
	if opt.Counterexamples < 0 {
		return nil, fmt.Errorf("%d counterexamples: want a number from 1", opt.Counterexamples)
	}
	if opt.Coverage && (opt.Order != report.BreadthFirst || opt.Counterexamples > 1 || opt.Mem > 0 || opt.Resume != "") {
		return nil, fmt.Errorf("coverage goes with a breadth-first search in memory, for one counterexample, from the beginning")
	}
	run := depthFirst[S]
	switch {
	case opt.Counterexamples > 1:
		run = severalCounterexamples[S]
	case opt.Order == report.BreadthFirst:
		return Search(spec, opt, nil)
	case opt.Order != report.DepthFirst:
		return nil, fmt.Errorf("unknown order of search %q", opt.Order)
	case opt.Symmetry:
		return nil, fmt.Errorf("%s: only a breadth-first search goes up to symmetry", spec.Info().Name)
	}
	r, err := run(spec, opt)
	if err != nil || !opt.Explain {
		return r, err
	}
	selected, err := opt.selected(spec.Info())
	r.Explanation = explain[S](spec, &opt, selected, r, nil)
	return r, err
}

// search is one run.
type search[S any] struct {
	info       *contract.Info
	opt        Options
	goal       func(*S) contract.Props // of questions: which answers a state is; nil: judge properties
	seen       *store.Table
	seenToo    *store.Table // without budgets
	finger     contract.Fingerprinter[S]
	archive    *store.Archive // nil: only fingerprints are kept
	chunks     *chunkPool
	spec       Spec[S]
	others     []*store.ParentLog // of workers of the run that was resumed, beyond those of this
	before     uint64             // states in them
	stoodFor   uint64             // by all states of that run, up to symmetry
	number     int                // of the last checkpoint
	last       *report.SavedAt    // that checkpoint
	saved      time.Time          // when that was
	claim      *os.File           // keeps other runs from the directory for checkpoints
	disk       *disk              // nil: everything is in memory
	dir        *workDir
	memory     report.Memory
	mostPacked int
	workers    []*worker[S]
	selected   contract.Props
	unjudged   contract.Props // asked for, but newer than the checkpoint that was resumed
	newer      int            // how many properties that checkpoint does not know
	restating  contract.Props
	known      contract.Props // violated on an earlier level
	found      [64]finding
	reached    contract.Props
	depth      int
	levels     []uint64
	levelsNow  atomic.Pointer[[]uint64] // for the progress report
	began      time.Time
	limitedBy  string
	partial    bool
	serial     bool // Next writes to the specification, so only one worker may call it

	level    []*chunk
	shares   [2][]share // of the chunks in memory, and of those on disk
	taken    atomic.Int64
	halt     atomic.Bool
	overfull atomic.Bool
	// for stop
	levelBegan, sizeNow atomic.Int64

	ended   context.Context
	failure error
	culprit *worker[S] // that failed
	failed  sync.Once
}

func Search[S any](spec Spec[S], opt Options, goal func(*S) contract.Props) (result *report.Result, err error) {
	selected, err := opt.selected(spec.Info())
	if err != nil {
		return nil, err
	}
	if spec, err = reduce(spec, &opt, selected, goal != nil); err != nil {
		return nil, err
	}
	defer Recover(&err)
	s, err := newSearch(spec, opt, goal)
	if err != nil {
		return nil, err
	}
	defer s.free()
	if err := s.claimCheckpoints(); err != nil {
		return nil, err
	}
	if opt.Mem > 0 || opt.ParentsOnDisk {
		if err := s.useDisk(); err != nil {
			return nil, err
		}
	}
	stopProgress := s.reportProgress()
	defer stopProgress()
	unhook := context.AfterFunc(s.ended, s.stop)
	defer unhook()

	start := s.begin
	if opt.Resume != "" {
		start = s.resume
	}
	more, err := start()
	if err != nil {
		return nil, err
	}
	for more {
		if err = s.expandLevel(); err != nil {
			return nil, err
		}
		if more, err = s.nextLevel(); err != nil {
			return nil, err
		}
		s.checkpoint(more)
	}
	if err := s.auditTable(); err != nil {
		return nil, err
	}
	for _, w := range s.workers {
		w.valid.Finish()
	}
	if result, err = s.result(); err != nil {
		return nil, err
	}
	if s.limitedBy == "" && !s.endedByViolation() {
		if err := validateMerging(s.workers[0].spec, &opt, selected, result.Distinct); err != nil {
			return nil, err
		}
	}
	return result, nil
}

// begin makes the initial states the first level, and says whether to expand it.
func (s *search[S]) begin() (more bool, err error) {
	w := s.workers[0]
	if w.begin(); s.failure != nil {
		return false, s.locateFailure()
	}
	clear(w.sink.fired[:])
	if err := s.settleLevel(); err != nil {
		return false, err
	}
	if w.log.Used == 0 {
		return false, fmt.Errorf("%s has no initial state", s.info.Name)
	}
	return s.nextLevel()
}

func newSearch[S any](spec Spec[S], opt Options, goal func(*S) contract.Props) (*search[S], error) {
	info := spec.Info()
	if err := CheckSpec(spec); err != nil {
		return nil, err
	}
	s := &search[S]{info: info, opt: opt, goal: goal, began: time.Now(), ended: ContextOf(&opt), spec: spec}
	var err error
	if s.selected, err = opt.selected(info); err != nil {
		return nil, err
	}
	s.restating = restating(info)
	s.finger, _ = spec.(contract.Fingerprinter[S])
	if err := checkPackable[S](); err != nil {
		return nil, err
	}
	if err := opt.checkDisk(); err != nil {
		return nil, err
	}
	s.saved = s.began
	projector, _ := spec.(contract.Projector[S])
	if opt.Projected && projector == nil {
		return nil, fmt.Errorf("%s cannot leave budgets out of a fingerprint", info.Name)
	}
	first := 1 << 18
	if opt.tableBits != 0 {
		first = 1 << opt.tableBits
	}
	s.mostPacked = store.Codec[S]{}.Most()
	s.chunks = &chunkPool{room: chunkRoom(s.mostPacked), slab: slabBytes}
	if opt.Mem > 0 {
		budget, err := store.NewBudget(opt.Mem, opt.workers(), s.chunks.room)
		if err != nil {
			return nil, err
		}
		first = min(first, budget.Slots)
	}
	if err := CheckPlain[S](); opt.Exact && err != nil {
		return nil, err
	}
	s.seen = store.NewTable(first)
	if opt.Exact {
		s.archive, s.chunks.room, s.seen.Refill = &store.Archive{}, 0, s.refill
	}
	if opt.Projected {
		s.seenToo = store.NewTable(first)
	}
	for id := range opt.workers() {
		w := &worker[S]{run: s, id: id, spec: Fork(spec), sink: new(Sink[S])}
		w.finger, _ = w.spec.(contract.Fingerprinter[S])
		if opt.Symmetry {
			w.canon, _ = w.spec.(contract.SymmetricSpec[S])
		}
		w.hinted, _ = w.spec.(hinted[S])
		if opt.Explain && goal == nil && opt.Resume == "" {
			w.cuts = newCutTally(w.spec)
		}
		w.sink.canon, w.sink.finger = w.canon, w.finger
		w.sink.w, w.valid = w, NewValidator(w.spec, &opt)
		if goal != nil { // a question ignores properties
			w.valid.Bits = PropertyBits{}
		}
		if opt.Coverage {
			w.tally = &actionMeter{}
			w.sink.tally, w.sink.aside = w.tally, true
		}
		w.seen = s.seen.Handle()
		w.seen.Ahead = store.CanPrefetch
		if opt.Projected {
			w.projector, _ = w.spec.(contract.Projector[S])
			w.seenToo = s.seenToo.Handle()
		}
		w.shelf.packed = make([]byte, s.mostPacked)
		s.workers = append(s.workers, w)
	}
	return s, nil
}

func (s *search[S]) free() {
	if s.claim != nil {
		s.claim.Close()
	}
	s.seen.Free()
	if s.seenToo != nil {
		s.seenToo.Free()
	}
	for _, l := range s.others {
		l.Free()
	}
	for _, w := range s.workers {
		w.log.Free()
	}
	s.chunks.release()
	s.leaveDisk()
	if s.archive != nil {
		s.archive.Free()
	}
}

// nextLevel collects what the workers found, and says whether to expand it.
func (s *search[S]) nextLevel() (bool, error) {
	s.level = s.level[:0]
	width := uint64(0)
	for _, w := range s.workers {
		w.closeChunk()
		for _, c := range w.next {
			width += uint64(c.n)
		}
		s.reached |= w.sink.reached
	}
	if err := s.line(); err != nil {
		return false, err
	}
	s.noteMemory()
	s.collectFindings()
	if width > 0 {
		s.depth++
		s.levels = append(s.levels, width)
		s.levelsNow.Store(new(s.levels))
	}
	if s.halt.Load() && s.taken.Load() < s.sizeNow.Load() {
		s.partial = true
		s.limitedBy = "canceled"
		if s.overfull.Load() {
			s.limitedBy = "states"
		}
	}
	if s.partial || s.endedByViolation() || width == 0 {
		return false, nil
	}
	s.limitedBy = s.limit(s.distinct())
	return s.limitedBy == "", nil
}

// endedByViolation says that a violation ends the search, and leaves other properties open.
func (s *search[S]) endedByViolation() bool {
	return s.known&^s.restating != 0 && !s.opt.KeepGoing
}

// limit says what ends the search between two levels, "" if nothing does.
func (s *search[S]) limit(distinct uint64) string {
	switch {
	case s.ended.Err() != nil:
		return "canceled"
	case s.opt.MaxDistinct > 0 && distinct >= s.opt.MaxDistinct:
		return "states"
	case s.opt.MaxDepth > 0 && s.depth >= s.opt.MaxDepth:
		return "depth"
	}
	return ""
}

// collectFindings keeps, for each property first violated on this level, the
// least finding of all workers.
func (s *search[S]) collectFindings() {
	var now contract.Props
	for _, w := range s.workers {
		for p := range each(w.foundNow) {
			if now>>p&1 == 0 || w.findings[p].less(s.found[p]) {
				s.found[p] = w.findings[p]
			}
			now |= 1 << p
		}
		w.foundNow = 0
	}
	s.known |= now
}

// stop ends the search when its context does: at once, unless there are checkpoints
// and the level will be at its end soon. Then there is one to be written.
func (s *search[S]) stop() {
	if s.opt.Checkpoint != "" {
		taken, size := s.taken.Load(), s.sizeNow.Load()
		spent := time.Since(time.Unix(0, s.levelBegan.Load()))
		if taken > 0 && float64(spent)/float64(taken)*float64(size-taken) < float64(s.opt.patience()) {
			return
		}
	}
	s.halt.Store(true)
}

func (s *search[S]) expandLevel() error {
	s.levelBegan.Store(time.Now().UnixNano())
	s.sizeNow.Store(int64(len(s.level)))
	s.taken.Store(0)
	if s.ended.Err() != nil { // perhaps stop has judged the level before
		s.stop()
	}
	s.share()
	active := s.workers[:min(len(s.workers), len(s.level))]
	if s.serial {
		active = active[:1]
	} else if len(active) == 1 {
		defer s.watchSharing()()
	}
	var wg sync.WaitGroup
	for _, w := range active[1:] {
		wg.Go(func() { s.expandSome(w) })
	}
	s.expandSome(active[0])
	wg.Wait()
	if s.failure != nil {
		return s.locateFailure()
	}
	if err := s.auditLevel(); err != nil {
		return err
	}
	return s.settleLevel()
}

// recoverInto makes a panic the failure of the run.
func (s *search[S]) recoverInto() {
	if p := recover(); p != nil {
		s.failed.Do(func() { s.failure = AsError(p) })
		s.halt.Store(true)
	}
}

// recoverWorker is recoverInto for a worker, which knows the state that it was working on.
func (s *search[S]) recoverWorker(w *worker[S]) {
	if p := recover(); p != nil {
		s.failed.Do(func() { s.failure, s.culprit = AsError(p), w })
		s.halt.Store(true)
	}
}

// locateFailure adds the path to the failure of a worker, once all workers have stopped.
func (s *search[S]) locateFailure() error {
	w := s.culprit
	if w == nil {
		return s.failure
	}
	if i := w.checking - 1; i >= 0 {
		return Locate(s.failure, w.spec, &w.sink.ring[i], func() ([]report.TraceStep, error) { return s.Trace(w.sink.refs[i]) })
	}
	return Locate(s.failure, w.spec, w.sink.current, func() ([]report.TraceStep, error) {
		ref, err := s.refOf(w.sink.parent)
		if err != nil {
			return nil, err
		}
		return s.Trace(ref)
	})
}

func (s *search[S]) expandSome(w *worker[S]) {
	defer s.recoverWorker(w)
	for !s.halt.Load() {
		i := s.take(w.id)
		if i < 0 {
			break
		}
		s.taken.Add(1)
		w.expand(s.level[i])
		s.level[i] = nil
		if s.opt.MaxDistinct > 0 && s.distinctNow() > 2*s.opt.MaxDistinct {
			s.overfull.Store(true)
			s.halt.Store(true)
		}
	}
	w.drain()
}

// distinct counts the states between two levels, distinctNow about as many at any time.
func (s *search[S]) distinct() uint64 {
	n := s.before
	for _, w := range s.workers {
		n += w.log.Used
	}
	return n
}

func (s *search[S]) distinctNow() uint64 {
	n := s.before
	for _, w := range s.workers {
		n += w.distinctNow.Load()
	}
	return n
}

// refOf says how a state was reached.
func (s *search[S]) refOf(o store.Ordinal) (store.Ref, error) {
	return s.log(o.Worker()).At(o.Index())
}
