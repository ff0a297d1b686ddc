package report

// This file marks the properties that hold only because their subject never happens.

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// MarkUntested sets [PropertyResult.Untested], once the result has its actions and verdicts. reached holds all goals
// that the run has reached, since a subject may be a goal that was not selected.
func (r *Result) MarkUntested(info *contract.Info, reached contract.PropSet) {
	happened := r.takenActions()
	var ruledOut []string
	for i, p := range info.Properties {
		if p.Kind == contract.Sometimes {
			happened[p.Name] = reached.Has(i)
		} else if (contract.PropSet{First: info.RuledOut, More: info.MoreRuledOut}).Has(i) {
			ruledOut = append(ruledOut, p.Name)
		}
	}
	for i := range r.Properties {
		p := &r.Properties[i]
		p.Untested = p.Verdict == "holds" && (slices.Contains(ruledOut, p.Name) || neverHappens(p.Subject, happened))
	}
}

func (r *Result) takenActions() map[string]bool {
	taken := map[string]bool{}
	for _, a := range r.Actions {
		taken[a.Name] = a.Taken()
	}
	return taken
}

// Untested lists the properties that hold only because their subject never happens.
func (r *Result) Untested() (names []string) {
	happened := r.takenActions()
	for _, p := range r.Properties {
		if p.Kind == contract.Sometimes.String() {
			happened[p.Name] = p.Verdict == "reached"
		}
	}
	// A result that an earlier release has stored, or that a caller has built, has no marks.
	isMarked := slices.ContainsFunc(r.Properties, func(p PropertyResult) bool { return p.Untested })
	for _, p := range r.Properties {
		if p.Untested || !isMarked && p.Verdict == "holds" && neverHappens(p.Subject, happened) {
			names = append(names, p.Name)
		}
	}
	return names
}

// Tested reports whether the property holds, and its subject occurs.
func (p PropertyResult) Tested() bool { return p.Verdict == "holds" && !p.Untested }

// verdictText returns the verdict for a reader.
func (p PropertyResult) verdictText() string {
	if p.Untested {
		return "not tested"
	}
	return p.Verdict
}

// neverHappens reports whether a run has watched for a subject in vain.
func neverHappens(subject string, happened map[string]bool) (watched bool) {
	for name := range strings.FieldsSeq(subject) {
		happens, known := happened[name]
		if happens {
			return false
		}
		watched = watched || known
	}
	return watched
}

// Objection returns why some unanswered warnings keep a pass from counting, or "" if there are none.
func Objection(unanswered []string) string {
	if len(unanswered) == 0 {
		return ""
	}
	return "no property is violated, but the model has " + Plural(len(unanswered), "unanswered warning")
}
