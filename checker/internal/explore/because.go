package explore

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// accuser is implemented by specifications that can say which part of a violated
// property fails: those of a System that is an Accuser.
type accuser[S any] interface {
	because(property int, before, after *S) []string
}

func (s *interned[R, M, G]) because(property int, before, after *Tuple) []string {
	a, ok := s.sys.(contract.Accuser[R, G])
	if !ok {
		return nil
	}
	old, _, oldGhost := s.parts(before)
	now, _, ghost := s.parts(after)
	return a.Because(property, old, now, oldGhost, ghost)
}

// violation is a property that fails at the end of a behaviour, and which part of it does.
func violation[S any](spec Spec[S], property int, trace []report.TraceStep) report.Violation {
	p := spec.Info().Properties[property]
	v := report.Violation{Property: p.Name, Kind: p.Kind.String(), Doc: p.Doc, Restates: p.Restates, Trace: trace}
	if a, ok := spec.(accuser[S]); ok {
		last := len(trace) - 1
		before, after := trace[max(0, last-1)].State.(S), trace[last].State.(S)
		v.Because = a.because(property, &before, &after)
	}
	return v
}
