package explore

// This file removes the type parameter from a specification, so that the searches are compiled only once.

import (
	"unsafe"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// State is the address of a state of an [Erased] specification.
type State = store.State

// Erased is a Spec without its type parameter. Go compiles generic code again for each type, in each package that
// uses it. The searches therefore take an Erased, and only Erase and the methods of Sink are generic.
type Erased struct {
	// Original is the Spec, for the optional interfaces that do not mention the type of its states.
	Original interface{ Info() *contract.Info }
	Type     *store.Type

	// Init and Next accept only sinks from the NewSink of a specification with the same type.
	NewSink  func(collect func(Successor)) *RawSink
	Init     func(out *RawSink)
	Next     func(s State, out *RawSink)
	Check    func(s State) (violated, reached contract.Props)
	Describe func(s State) []contract.Field

	// The remaining functions are nil if the Spec lacks the method.
	Fingerprint               func(s State) uint64
	Env                       func(s State) map[string]any
	Atoms                     func(s State) contract.Atoms
	fingerprintWithoutBudgets func(s State) uint64
	canonical                 func(s State)
	checkMore                 moreChecker
	fork                      func() *Erased
}

// Erase hides the type of a specification's states.
func Erase[S any](spec Spec[S]) *Erased {
	if o, ok := any(spec).(opaque); ok {
		return o.erased
	}
	e := &Erased{
		Original: spec,
		Type:     store.TypeOf[S](),
		NewSink:  func(collect func(Successor)) *RawSink { return NewSink[S](collect).raw() },
		Init:     func(out *RawSink) { spec.Init(typed[S](out)) },
		Next:     func(s State, out *RawSink) { spec.Next(store.As[S](s), typed[S](out)) },
		Check:    func(s State) (_, _ contract.Props) { return spec.Check(store.As[S](s)) },
		Describe: func(s State) []contract.Field { return spec.Describe(store.As[S](s)) },
	}
	if x, ok := spec.(contract.Fingerprinter[S]); ok {
		e.Fingerprint = func(s State) uint64 { return x.Fingerprint(store.As[S](s)) }
	}
	if x, ok := spec.(contract.Environment[S]); ok {
		e.Env = func(s State) map[string]any { return x.Env(store.As[S](s)) }
	}
	if x, ok := spec.(LiveSpec[S]); ok {
		e.Atoms = func(s State) contract.Atoms { return x.Atoms(store.As[S](s)) }
	}
	if x, ok := spec.(contract.Projector[S]); ok {
		e.fingerprintWithoutBudgets = func(s State) uint64 { return x.FingerprintWithoutBudgets(store.As[S](s)) }
	}
	if x, ok := spec.(contract.SymmetricSpec[S]); ok {
		e.canonical = func(s State) { x.Canonical(store.As[S](s)) }
	}
	if x, ok := spec.(contract.MoreChecker[S]); ok {
		e.checkMore = func(s State) (_, _ contract.MoreProps) { return x.CheckMore(store.As[S](s)) }
	}
	if x, ok := spec.(forker[S]); ok {
		e.fork = func() *Erased { return Erase(x.Fork()) }
	}
	return e
}

func (e *Erased) Info() *contract.Info { return e.Original.Info() }

// Opaque lets an Erased pass through a public function that takes a Spec and only erases it. The result's methods
// must not be called.
func Opaque(e *Erased) Spec[Tuple] { return opaque{erased: e} }

// opaque presents an Erased as a Spec again.
type opaque struct {
	Spec[Tuple]
	erased *Erased
}

// RawSink is a Sink of any type. Only the last field of a Sink depends on its type, so a RawSink is a prefix of every
// Sink, and package unsafe allows the conversion.
type RawSink Sink[struct{}]

func (k *Sink[S]) raw() *RawSink { return (*RawSink)(unsafe.Pointer(k)) }

// typed is the inverse of Sink.raw.
func typed[S any](k *RawSink) *Sink[S] { return (*Sink[S])(unsafe.Pointer(k)) }
