package explore

// This file builds and verifies the counterexample to a property.

import (
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// violationExplainer is implemented by specifications that can explain a violation, such as interned Systems.
type violationExplainer interface {
	explainViolation(v *report.Violation, property int, before, after State)
}

func (s *interned) explainViolation(v *report.Violation, property int, before, after State) {
	old, _, oldGhost := s.parts(store.As[Tuple](before))
	now, _, ghost := s.parts(store.As[Tuple](after))
	if s.sys.because != nil {
		v.Because = s.sys.because(property, old, now, oldGhost, ghost)
	}
	if s.sys.violatedClause != nil {
		if name, doc := s.sys.violatedClause(property, old, now); name != "" {
			v.Clause, v.Doc = name, doc
		}
	}
}

// violation rebuilds and verifies the counterexample to a property.
func violation(spec *Erased, property int, edges []uint32) (report.Violation, error) {
	trace, err := retraceShowing(spec, property, edges)
	if err != nil {
		return report.Violation{}, err
	}
	p := spec.Info().Properties[property]
	v := report.Violation{Property: p.Name, Kind: p.Kind.String(), Doc: p.Doc, Restates: p.Restates, Trace: trace}
	if a, ok := spec.Original.(violationExplainer); ok {
		last := len(trace) - 1
		before, after := spec.Type.Unbox(trace[max(0, last-1)].State), spec.Type.Unbox(trace[last].State)
		a.explainViolation(&v, property, before, after)
	}
	return v, nil
}
