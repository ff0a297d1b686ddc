package on

// This file is the hook by which the steps of a plain specification are compared with and without an edit.

import "github.com/quorate/quorate/checker"

var (
	// Watching enables [Watch].
	Watching bool
	// Spec is the specification of the most recently watched model.
	Spec any
	// Compare, if not nil, is called for each explored state with a function that lists the state's steps under any
	// specification of the same type. The list leaves out steps without effect, and the arguments of actions.
	Compare func(spec any, take func(spec any) []any)
)

// Watch returns a specification that calls [Compare] before it expands a state. It is for one worker.
func Watch[S any](spec checker.Spec[S]) checker.Spec[S] {
	if !Watching {
		return spec
	}
	Spec = spec
	return &watched[S]{Spec: spec}
}

// watched is a specification that calls Compare.
type watched[S any] struct {
	checker.Spec[S]
	sink *checker.Sink[S] // appends the steps that leave from to list
	from *S
	list []any
}

// taken is the part of a step that is compared.
type taken[S any] struct {
	process           int
	action            checker.ActionID
	next              S
	violated, reached checker.Props
}

func (w *watched[S]) Next(s *S, out *checker.Sink[S]) {
	if w.sink == nil {
		w.sink = checker.Collect(func(t checker.Successor[S]) {
			if any(*t.State) != any(*w.from) || t.Violated|t.Reached != 0 {
				w.list = append(w.list, taken[S]{t.Process, t.Instance.Action, *t.State, t.Violated, t.Reached})
			}
		})
	}
	if Compare != nil {
		Compare(w.Spec, func(other any) []any {
			spec, was := other.(checker.Spec[S]), *s
			w.from, w.list, w.sink.Met = s, nil, 0
			spec.Next(&was, w.sink)
			violated, reached := spec.Check(&was)
			return append(w.list, w.sink.Met, [2]checker.Props{violated, reached}) // Met has the bounds
		})
	}
	w.Spec.Next(s, out)
}
