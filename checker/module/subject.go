package module

import (
	"errors"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/liveness"
)

// Subject is a model that can be explored, independent of its state type.
type Subject struct {
	checker.Runnable
	// live checks the given liveness properties, or the subject's own if they are nil.
	live func(*contract.Liveness, checker.Options) (*liveness.Result, error)
	// ownLiveness is set if the specification declares liveness properties itself.
	ownLiveness bool
}

// RunLiveness checks the liveness properties that the subject's specification declares.
func (s Subject) RunLiveness(opt checker.Options) (*liveness.Result, error) {
	if !s.ownLiveness {
		return nil, errors.New("the specification has no liveness property")
	}
	return s.live(nil, opt)
}

// Plain returns a Subject for a specification with states of type S.
func Plain[S any](s checker.Spec[S]) Subject {
	subject := Subject{Runnable: checker.Erase(s)}
	if live, ok := liveness.Of(s); ok {
		subject.ownLiveness = true
		subject.live = func(l *contract.Liveness, opt checker.Options) (*liveness.Result, error) {
			return liveness.RunWith(live, l, opt)
		}
	}
	return subject
}

// tupleSubject and runTuples are not generic and not inlined, so that the typed wrappers are compiled for
// tuples once, here, and not again in each package that lists a System.
//
//go:noinline
func tupleSubject(s checker.Spec[checker.Tuple]) Subject { return Plain(s) }

//go:noinline
func runTuples(s liveness.Spec[checker.Tuple], opt checker.Options) (*liveness.Result, error) {
	return liveness.Run(s, opt)
}

// Interned returns a Subject for a system of processes that exchange messages.
func Interned[R, M, G comparable](s contract.System[R, M, G]) Subject {
	return tupleSubject(checker.Interned(s))
}

// Stepped returns a Subject for a specification that passes its steps to a function.
func Stepped[S any](s Spec[S]) Subject {
	adapted := stepped[S]{Spec: s}
	if narrator, ok := s.(Narrator[S]); ok {
		adapted.Sentence = narrator.Narrate
	}
	subject := Plain[S](adapted)
	if judge, ok := s.(Judge[S]); ok {
		own, declares := s.(interface{ Liveness() *contract.Liveness })
		subject.ownLiveness = declares
		subject.live = func(l *contract.Liveness, opt checker.Options) (*liveness.Result, error) {
			if l == nil && declares {
				l = own.Liveness()
			}
			return liveness.Run(liveness.Spec[S](liveAdapter[S]{adapted, judge, l}), opt)
		}
	}
	return subject
}

// stepped adapts a Spec to the checker.
type stepped[S any] struct {
	Spec[S]
	checker.Sentences[S]
}

func (l stepped[S]) Init(out *checker.Sink[S]) {
	l.Spec.Init(func(s *S) {
		*out.Slot() = *s
		out.Commit(-1, contract.Instance{}, 0, 0)
	})
}

// adapter holds the closures that pass steps to one sink, so that they are allocated only once.
type adapter[S any] struct {
	yield   func(Step[S])
	bounded func(contract.Bound)
}

func (l stepped[S]) Next(s *S, out *checker.Sink[S]) {
	a, _ := out.Adapter.(*adapter[S])
	if a == nil {
		a = &adapter[S]{bounded: out.Bounded, yield: func(step Step[S]) {
			*out.Slot() = *step.Next
			if step.MoreViolated|step.MoreReached == 0 {
				out.Commit(step.Process, step.Instance, step.Violated, step.Reached)
				return
			}
			out.CommitSets(step.Process, step.Instance,
				contract.PropSet{First: step.Violated, More: step.MoreViolated}, contract.PropSet{First: step.Reached, More: step.MoreReached})
		}}
		out.Adapter = a
	}
	l.Spec.Next(s, a.yield, a.bounded)
}

func (l stepped[S]) Check(s *S) (violated, reached contract.Props) { return l.Spec.Check(s), 0 }

func (l stepped[S]) CheckMore(s *S) (violated, reached contract.MoreProps) {
	if more, ok := l.Spec.(contract.MoreChecker[S]); ok {
		return more.CheckMore(s)
	}
	return 0, 0
}

// ChecksMore reports whether CheckMore checks anything.
func (l stepped[S]) ChecksMore() bool {
	_, ok := l.Spec.(contract.MoreChecker[S])
	return ok
}

// liveAdapter adapts a Spec with liveness predicates to the checker.
type liveAdapter[S any] struct {
	stepped[S]
	judge Judge[S]
	asked *contract.Liveness
}

func (l liveAdapter[S]) Liveness() *contract.Liveness { return l.asked }

func (l liveAdapter[S]) Atoms(s *S) contract.Atoms { return l.judge.Atoms(s) }

// Lasting returns a subject that is only checked for liveness.
func Lasting[R, M, G comparable](s contract.LiveSystem[R, M, G]) Subject {
	return Subject{live: func(_ *contract.Liveness, opt checker.Options) (*liveness.Result, error) {
		return runTuples(liveness.Interned(s), opt)
	}}
}
