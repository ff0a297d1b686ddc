package conform

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/internal/value"
)

// checkSpelling withdraws an acceptance if an unknown name in the log is one edit away from a name
// that the log never uses. The values that it was meant to report were then not checked.
func (r *run) checkSpelling(result *Result, usedActions []bool) *Result {
	var actions, fields []string
	for i, name := range r.Actions() {
		if !usedActions[i] {
			actions = append(actions, name)
		}
	}
	for _, field := range r.Describe(r.Initial()[0]) {
		for name := range strings.FieldsFuncSeq(field.Path, func(c rune) bool { return strings.ContainsRune(".[] ", c) }) {
			if !slices.ContainsFunc(result.Compared, func(key string) bool { return value.Fold(key) == value.Fold(name) }) {
				fields = append(fields, name)
			}
		}
	}
	check := func(kind string, unknown, unused []string) {
		for _, name := range unknown {
			i := slices.IndexFunc(unused, func(known string) bool { return oneEdit(value.Fold(name), value.Fold(known)) })
			if i >= 0 && !slices.Contains(r.options.Ignore, name) {
				result.Verdict = NoVerdict
				result.Explanation += fmt.Sprintf("  the %s %q was not checked, and may be a misspelling of %q: correct it, or list it as ignored\n", kind, name, unused[i])
			}
		}
	}
	check("message", slices.Sorted(maps.Keys(result.Skipped)), actions)
	check("attribute", result.Ignored, fields)
	return result
}

// oneEdit reports whether two names of at least four letters differ by one inserted, replaced or
// transposed letter.
func oneEdit(a, b string) bool {
	if min(len(a), len(b)) < 4 {
		return false
	}
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return max(len(a), len(b)) == 1 || len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
}
