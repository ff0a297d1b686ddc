package machine

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"unsafe"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/conform"
	"github.com/quorate/quorate/checker/module"
)

// program is a Definition with its state type erased. The engine is instantiated for it once, in this package,
// instead of once for each specification.
type program interface {
	Initial() []string
	Describe(state []byte) []contract.Field
	env(state []byte) map[string]any
	acquire(drop dropped) evaluator
	release(evaluator)
	logSubject(drop dropped) conform.Subject
	Guards() [][]string
	noteCut(contract.ActionID)
	observer(drop dropped) func(state string) outcome
	audit(drop dropped, first map[string]outcome, r *checker.Result, symmetry bool) error
}

type evaluator interface {
	Next(state []byte, emit func(*Step))
	Check(state []byte) (violated, reached contract.Props)
	atoms(state []byte) contract.Atoms
	canonical(state []byte) []byte
}

// acquire returns a free worker. The engine calls a specification from several goroutines, and
// from within its own Next.
func (d *Definition[S]) acquire(drop dropped) evaluator {
	w, ok := d.workers.Get().(*Worker[S])
	if !ok {
		w = d.NewWorker()
	}
	w.dropped = drop
	return w
}

func (d *Definition[S]) release(w evaluator) { d.workers.Put(w) }

func (d *Definition[S]) noteCut(action contract.ActionID) {
	if d.rules[action].fair && !d.cutsFair.Load() {
		d.cutsFair.Store(true)
	}
}

// Guards returns the names of the guards of each action.
func (d *Definition[S]) Guards() (guards [][]string) {
	for _, r := range d.rules {
		guards = append(guards, r.guards)
	}
	return guards
}

// Info returns the definition's description for the engine. Build must have succeeded.
func (d *Definition[S]) Info() *contract.Info { return d.info }

// Subject adapts the definition to the engine. If guard is above 0, that guard of the action is dropped.
func (d *Definition[S]) Subject(action contract.ActionID, guard int) module.Subject {
	if guard > 0 {
		return newSubject(d, d.info, d.fairness(), dropped{action, guard})
	}
	d.subject.Do(func() { d.engine = newSubject(d, d.info, d.fairness(), dropped{}) })
	return d.engine
}

// fairness returns the liveness properties with their assumptions, or nil if there are none.
func (d *Definition[S]) fairness() *contract.Liveness {
	if !d.Live() {
		return nil
	}
	live := &contract.Liveness{Properties: d.liveness}
	for _, a := range d.atoms {
		live.Atoms = append(live.Atoms, a.name)
	}
	var assumed []string
	for id, r := range d.rules {
		if !r.fair {
			continue
		}
		add := func(name string, steps contract.StepSet) {
			steps.Actions = []contract.ActionID{contract.ActionID(id)}
			live.Fair = append(live.Fair, contract.Fairness{Name: name, Strong: r.strong, Steps: []contract.StepSet{steps}})
		}
		switch {
		case r.listed >= 0:
			for n := range uint32(r.listed) {
				add(r.Label(n), contract.StepSet{Mask: 1<<32 - 1, Args: n})
			}
		case r.actors && len(d.actors) > 0:
			for actor, name := range d.actors {
				add(r.name+" by "+name, contract.StepSet{Processes: []int{actor}})
			}
		default:
			add(r.name, contract.StepSet{})
		}
		assumed = append(assumed, map[bool]string{false: "weak", true: "strong"}[r.strong]+" fairness of "+r.name)
	}
	if live.Assumes = strings.Join(assumed, ", "); assumed == nil {
		live.Assumes = "no action is fair, so a behaviour may stop at any time"
	}
	return live
}

// newSubject picks the smallest state size that fits the states of a few random walks.
//
//go:noinline
func newSubject(p program, info *contract.Info, live *contract.Liveness, drop dropped) module.Subject {
	first, large := map[string]outcome{}, new(largeStates)
	if size := sampleSize(p, drop, first); size < 32 {
		return subjectOf(&spec[[4]uint64]{p, info, drop, first, large}, live)
	} else if size < 96 {
		return subjectOf(&spec[[12]uint64]{p, info, drop, first, large}, live)
	}
	return subjectOf(&spec[[32]uint64]{p, info, drop, first, large}, live)
}

// sampleSize also records in first the outcome of each state when it is first evaluated.
func sampleSize(p program, drop dropped, first map[string]outcome) (size int) {
	defer func() { _ = recover() }() // The search will meet the same panic, and report the path to it.
	const walks, steps = 16, 64
	w, observe, random := p.acquire(drop), p.observer(drop), rand.New(rand.NewPCG(1, 1))
	for range walks {
		state := []byte(p.Initial()[random.IntN(len(p.Initial()))])
		for range steps {
			size = max(size, len(state))
			from, n := string(state), 0
			if _, seen := first[from]; !seen {
				first[from] = observe(from)
			}
			w.Next([]byte(from), func(s *Step) {
				if s.Bound == 0 && string(s.State) != from {
					if n++; random.IntN(n) == 0 {
						state = append(state[:0], s.State...)
					}
				}
			})
		}
	}
	return size
}

func subjectOf[W any](s *spec[W], live *contract.Liveness) module.Subject {
	if live == nil {
		return module.Plain[W](s)
	}
	return module.Plain[W](liveSpec[W]{s, live})
}

// spec presents a program to the engine. A state W holds an encoding and zeros. If the encoding
// does not fit, W holds its hash and ends with a 1, and the encoding is kept in a table.
type spec[W any] struct {
	program
	info  *contract.Info
	drop  dropped
	first map[string]outcome
	large *largeStates
}

type largeStates [64]struct {
	sync.Mutex
	states map[digest]string
}

// WithoutGuard returns the specification without one guard. It has the same states and argument numbers.
func (s *spec[W]) WithoutGuard(action contract.ActionID, name string) checker.Spec[W] {
	other := *s
	other.drop = dropped{action, slices.Index(s.Guards()[action], name) + 1}
	return &other
}

// Audit implements explore.Audited.
func (s *spec[W]) Audit(r *checker.Result, symmetry bool) error {
	return s.audit(s.drop, s.first, r, symmetry)
}

type digest [16]byte

func bytesOf[W any](w *W) []byte { return unsafe.Slice((*byte)(unsafe.Pointer(w)), unsafe.Sizeof(*w)) }

func (s *spec[W]) pack(w *W, state []byte) {
	var zero W
	*w = zero
	b := bytesOf(w)
	if len(state) < len(b) {
		copy(b, state)
		return
	}
	sum := sha256.Sum256(state)
	key, shard := digest(sum[:]), &s.large[sum[0]%64]
	copy(b, key[:])
	b[len(b)-1] = 1
	shard.Lock()
	defer shard.Unlock()
	if shard.states == nil {
		shard.states = map[digest]string{}
	}
	if _, ok := shard.states[key]; !ok {
		shard.states[key] = string(state)
	}
}

func (s *spec[W]) unpack(w *W) []byte {
	b := bytesOf(w)
	if b[len(b)-1] == 0 {
		return b
	}
	shard := &s.large[b[0]%64]
	shard.Lock()
	defer shard.Unlock()
	state, ok := shard.states[digest(b)]
	if !ok {
		panic(fmt.Errorf("a checkpoint cannot hold states of %d encoded bytes or more: run this model from the start", len(b)))
	}
	return unsafe.Slice(unsafe.StringData(state), len(state))
}

// Attachment returns the encoding of a state that does not fit W, for sending it to another process.
func (s *spec[W]) Attachment(w *W) []byte {
	if b := bytesOf(w); b[len(b)-1] == 0 {
		return nil
	}
	return s.unpack(w)
}

// Attach is the inverse of Attachment.
func (s *spec[W]) Attach(w *W, state []byte) {
	if len(state) > 0 {
		s.pack(w, state)
	}
}

func (s *spec[W]) Info() *contract.Info { return s.info }

func (s *spec[W]) Init(out *checker.Sink[W]) {
	for _, state := range s.Initial() {
		s.pack(out.Slot(), []byte(state))
		out.Commit(-1, contract.Instance{}, 0, 0)
	}
}

func (s *spec[W]) Next(from *W, out *checker.Sink[W]) {
	w := s.acquire(s.drop)
	w.Next(s.unpack(from), func(step *Step) {
		if step.Bound > 0 {
			out.Bounded(contract.Bound(step.Bound - 1))
			if s.noteCut(step.Action); !step.Unsafe {
				return
			}
		}
		s.pack(out.Slot(), step.State)
		out.Commit(step.Actor, step.Instance, step.Violated, 0)
	})
	s.release(w)
}

func (s *spec[W]) Check(state *W) (violated, reached contract.Props) {
	w := s.acquire(s.drop)
	violated, reached = w.Check(s.unpack(state))
	s.release(w)
	return violated, reached
}

func (s *spec[W]) Describe(state *W) []contract.Field { return s.program.Describe(s.unpack(state)) }

func (s *spec[W]) Env(state *W) map[string]any { return s.env(s.unpack(state)) }

func (s *spec[W]) Canonical(state *W) {
	w := s.acquire(s.drop)
	s.pack(state, w.canonical(s.unpack(state)))
	s.release(w)
}

// LogSubject lets the replay command validate logs on encoded states of any size.
func (s *spec[W]) LogSubject() conform.Subject { return s.logSubject(s.drop) }

type liveSpec[W any] struct {
	*spec[W]
	live *contract.Liveness
}

func (s liveSpec[W]) Liveness() *contract.Liveness { return s.live }

func (s liveSpec[W]) Atoms(state *W) contract.Atoms {
	w := s.acquire(s.drop)
	atoms := w.atoms(s.unpack(state))
	s.release(w)
	return atoms
}
