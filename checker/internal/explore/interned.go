package explore

import (
	"fmt"
	"reflect"
	"sync"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// Interned turns a System into a specification whose states are tuples of
// numbers. Each distinct process, message and ghost gets a number when it is
// first seen; what a process may do is asked once and remembered. A step is
// then a look-up, and the size of a process hardly matters.
//
// R, M and G consist of integers, booleans, arrays and structs. They may have pointers,
// which must be nil whenever the engine sees the value. Interned panics if a type or Info is
// invalid.
func Interned[R, M, G comparable](sys contract.System[R, M, G]) Spec[Tuple] { return intern(sys) }

func intern[R, M, G comparable](sys contract.System[R, M, G]) *interned[R, M, G] {
	info := sys.Info()
	if err := systemError[R, M, G](info); err != nil {
		panic(err)
	}
	s := &dictionary[R, M, G]{
		sys: sys, procs: store.NewInterner[R](), messages: store.NewInterner[M](), ghosts: store.NewInterner[G](),
		propIndex: map[judged]uint16{}, layout: layoutsOf[R, M, G](), bits: propertyBits(info),
	}
	s.info, s.processes, s.maxFlight = info, len(info.Processes), info.MaxInFlight
	s.ghostHash = &s.ghosts.Hashes
	s.outlines = s.procs
	if s.outliner, _ = sys.(contract.Outliner[R]); s.outliner != nil {
		s.outlines = store.NewInterner[R]()
	}
	s.deliver = newMemo()
	s.budgets = len(info.Budgets)
	for b, budget := range info.Budgets {
		s.limits[b] = budget.Limit
		if b > 0 && budget.Limit > 0 {
			s.counters = append(s.counters, contract.Budget(b))
		}
		for n := 1; n < len(s.spent[b]); n++ {
			s.spent[b][n] = store.HashWords([]uint64{seedBudget, uint64(b), uint64(n)})
		}
	}
	spec := &interned[R, M, G]{dictionary: s}
	spec.idle.New = func() any { return spec.Fork() }
	return spec
}

func systemError[R, M, G comparable](info *contract.Info) error {
	if err := CheckInfo(info); err != nil {
		return err
	}
	if n := len(info.Processes); n == 0 || n > contract.MaxProcesses {
		return fmt.Errorf("%s has %d processes, at least 1 and at most %d fit", info.Name, n, contract.MaxProcesses)
	}
	if n := info.MaxInFlight; n < 0 || n > contract.MaxMessages {
		return fmt.Errorf("%s allows %d messages in flight, the limit is %d", info.Name, n, contract.MaxMessages)
	}
	for _, t := range []reflect.Type{reflect.TypeFor[R](), reflect.TypeFor[M](), reflect.TypeFor[G]()} {
		if err := plainType(t, true); err != nil {
			return fmt.Errorf("%s: component type %s: %w", info.Name, t, err)
		}
	}
	return nil
}

// interned is a System as a Spec. It may be used by several workers; each does
// better with a fork.
type interned[R, M, G comparable] struct {
	*dictionary[R, M, G]
	idle  sync.Pool
	tried sync.Map // attemptKey: []remembered, for questions
	cut   sync.Map // cutKey: []cuttable
}

func (s *interned[R, M, G]) Fork() Spec[Tuple] {
	return &internedWorker[R, M, G]{
		interned: s, w: &tupleWorker{tuples: &s.tuples, components: s.dictionary, observer: &workerObserver[R, M, G]{dictionary: s.dictionary}},
	}
}

// Info implements Spec.
func (s *interned[R, M, G]) Info() *contract.Info { return s.info }

// Init implements Spec.
func (s *interned[R, M, G]) Init(out *Sink[Tuple]) {
	var list []Tuple
	s.mu.Lock()
	unlock := sync.OnceFunc(s.mu.Unlock)
	defer unlock()
	s.sys.Init(func(processes []R, network []M, ghost G) {
		if len(processes) != s.processes || len(network) > s.maxFlight {
			panic(fmt.Errorf("initial state with %d processes and %d messages, for %d and at most %d",
				len(processes), len(network), s.processes, s.maxFlight))
		}
		var t Tuple
		for i := range processes {
			t[i] = s.internProcess(i, &processes[i])
		}
		for i := range network {
			t.insert(i, s.internMessage(&network[i]))
		}
		t[tupleGhost] = s.internGhostLocked(&ghost)
		list = append(list, t)
	})
	unlock()
	for _, t := range list {
		*out.Slot() = t
		out.Commit(-1, contract.Instance{}, 0, 0)
	}
}

// Next implements Spec.
func (s *interned[R, M, G]) Next(t *Tuple, out *Sink[Tuple]) {
	w := s.idle.Get().(*internedWorker[R, M, G])
	w.Next(t, out)
	s.idle.Put(w)
}

// Check implements Spec.
func (s *interned[R, M, G]) Check(t *Tuple) (violated, reached contract.Props) {
	w := s.idle.Get().(*internedWorker[R, M, G])
	defer s.idle.Put(w)
	return w.Check(t)
}

// Fingerprint implements Fingerprinter. It depends on what the numbers stand
// for, not on the numbers, which depend on the order of discovery.
func (s *interned[R, M, G]) Fingerprint(t *Tuple) uint64 { return s.sum(t) }

// FingerprintWithoutBudgets implements Projector.
func (s *interned[R, M, G]) FingerprintWithoutBudgets(t *Tuple) uint64 {
	return s.sumWithoutBudgets(t)
}

// Describe implements Spec.
func (s *interned[R, M, G]) Describe(t *Tuple) []contract.Field {
	processes, network, ghost := s.parts(t)
	return describe(s.sys, processes, network, ghost, t.budget)
}

// GuardCounts implements GuardCounter, if the System does.
func (s *interned[R, M, G]) GuardCounts() []contract.GuardCount {
	s.mu.Lock()
	defer s.mu.Unlock()
	return minus(s.rawGuardCounts(), s.samples.repeated)
}

// Env implements Environment.
func (s *interned[R, M, G]) Env(t *Tuple) map[string]any {
	return s.sys.Env(s.parts(t))
}

func (s *dictionary[R, M, G]) parts(t *Tuple) (processes []*R, network []*M, ghost *G) {
	for i := range s.processes {
		processes = append(processes, s.procs.Values.At(t[i]))
	}
	for x := range t.messages() {
		network = append(network, s.messages.Values.At(t[tupleNet+x]))
	}
	return processes, network, s.ghosts.Values.At(t.ghost())
}

// internedWorker is a fork for one worker.
type internedWorker[R, M, G comparable] struct {
	*interned[R, M, G]
	w        *tupleWorker
	stoodFor uint64
}

// Next implements Spec.
func (s *internedWorker[R, M, G]) Next(t *Tuple, out *Sink[Tuple]) { s.w.next(t, out) }

// Check implements Spec.
func (s *internedWorker[R, M, G]) Check(t *Tuple) (violated, reached contract.Props) {
	return s.w.check(t, everything), 0
}

func (s *internedWorker[R, M, G]) checkChanged(t *Tuple, hint uint32) (violated, reached contract.Props) {
	if s.sym != nil {
		s.stoodFor += uint64(s.w.stands(t, hint))
	}
	return s.w.check(t, hint), 0
}

// Canonical implements SymmetricSpec, in a search up to symmetry.
func (s *internedWorker[R, M, G]) Canonical(t *Tuple) { s.w.turn(t) }

// EachPart leaves out messages, which have no names.
func (s *interned[R, M, G]) EachPart(t *Tuple, part func(key uint64, fields func() []contract.Field)) {
	for i := range s.processes {
		part(uint64(i+1)<<32|uint64(t[i]), func() []contract.Field {
			return prefixedFields(s.info.ProcessName(i), s.sys.DescribeProcess(s.procs.Values.At(t[i])))
		})
	}
	part(uint64(contract.MaxProcesses+1)<<32|uint64(t.ghost()), func() []contract.Field {
		return prefixedFields("ghost", s.sys.DescribeGhost(s.ghosts.Values.At(t.ghost())))
	})
	for b := 1; b < len(s.info.Budgets); b++ {
		if s.limits[b] > 0 {
			n := t.budget(contract.Budget(b))
			part(uint64(contract.MaxProcesses+2)<<32|uint64(b)<<8|uint64(n), func() []contract.Field { return []contract.Field{budgetField(s.info, contract.Budget(b), n)} })
		}
	}
}
