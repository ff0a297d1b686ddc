package explore

import (
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Walker takes the steps of one state after the other, for searches that have an
// order of their own. It counts what Run counts, and belongs to one goroutine.
type Walker[S any] struct {
	Info     *contract.Info
	spec     Spec[S]
	finger   contract.Fingerprinter[S]
	hinted   hinted[S]
	Sink     *Sink[S]
	Selected contract.Props
	// Restating are the properties that restate a guard: they end no search.
	Restating contract.Props
	// Kids are the successors of the state that was expanded last.
	Kids []Kid[S]

	totals
	reached contract.Props
}

// Kid is a successor: the state, and the step that leads to it.
type Kid[S any] struct {
	State             S
	Fp                uint64
	Violated, Reached contract.Props
	Instance          contract.Instance
	Process           int32
	Edge, hint        uint32
}

func NewWalker[S any](spec Spec[S], properties []string) (*Walker[S], error) {
	info := spec.Info()
	if err := CheckSpec(spec); err != nil {
		return nil, err
	}
	opt := Options{Properties: properties}
	selected, err := opt.selected(info)
	if err != nil {
		return nil, err
	}
	w := &Walker[S]{Info: info, spec: Fork(spec), Selected: selected, Restating: restating(info)}
	w.finger, _ = w.spec.(contract.Fingerprinter[S])
	w.hinted, _ = w.spec.(hinted[S])
	w.Sink = NewCollector(w.add)
	w.Sink.Plain = true
	return w, nil
}

func (w *Walker[S]) add(c Successor[S]) {
	fp := c.Fp
	if fp == 0 {
		fp = fingerprint(w.finger, c.State)
	}
	w.Kids = append(w.Kids, Kid[S]{
		State: *c.State, Fp: fp, Violated: c.Violated & w.Selected, Reached: c.reached,
		Instance: c.Instance, Process: int32(c.Process), Edge: c.Edge, hint: c.hint,
	})
}

// Begin sets kids to the initial states.
func (w *Walker[S]) Begin() {
	w.Kids, w.Sink.Edge = w.Kids[:0], 0
	w.spec.Init(w.Sink)
	for i := range w.Kids {
		w.Kids[i].hint = everything
	}
}

// expand sets kids to the successors of s, and counts them.
func (w *Walker[S]) expand(s *S) {
	w.Enumerate(s)
	k := w.Sink
	w.Generated += uint64(len(w.Kids))
	if len(w.Kids) == 0 {
		if k.Met == 0 {
			w.Stuck++
		} else {
			w.Stopped++
		}
	}
	for b, set := 0, k.Met; set != 0; b, set = b+1, set>>1 {
		w.Bits[b] += set & 1
	}
	for i := range w.Kids {
		w.Fired[w.Kids[i].Instance.Action]++
		w.reached |= w.Kids[i].Reached
	}
}

// Enumerate is expand without counting.
func (w *Walker[S]) Enumerate(s *S) {
	k := w.Sink
	w.Kids, k.Edge, k.Met = w.Kids[:0], 0, 0
	w.spec.Next(s, k)
	if k.Edge > store.MaxEdge {
		panic("checker: a state has more successors than an edge number can hold")
	}
}

// Check judges the state of a kid, whose parent was judged before.
func (w *Walker[S]) Check(c *Kid[S]) (violated, reached contract.Props) {
	if w.hinted != nil {
		violated, reached = w.hinted.checkChanged(&c.State, c.hint)
	} else {
		violated, reached = w.spec.Check(&c.State)
	}
	w.reached |= reached
	return violated & w.Selected, reached
}

// tell fills a result with what was counted.
func (w *Walker[S]) tell(r *report.Result, began time.Time) {
	r.Workers, w.Within = 1, w.Sink.Within
	w.fill(r, w.Info, began)
}

// Violation is a violated property with the behaviour of these edges.
func (w *Walker[S]) Violation(property int, edges []uint32) (report.Violation, error) {
	trace, err := Retrace(w.spec, w.Info, edges)
	if err != nil {
		return report.Violation{}, err
	}
	return violation(w.spec, property, trace), nil
}
