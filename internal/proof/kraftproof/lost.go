package kraftproof

import (
	"slices"

	"github.com/quorate/quorate/internal/proof/logic"
)

// TheoremsLost returns the theorems whose proofs rest on a fact that has failed, however indirectly.
func (r *Run) TheoremsLost(t *logic.Theory) (names []string) {
	var lost []string
	for _, c := range r.Checks {
		if c.IsViolation() {
			lost = append(lost, c.obligation.Fact.Name)
		}
	}
	for i := 0; i < len(lost); i++ {
		for _, f := range t.Facts {
			if f.Cites(lost[i]) && !slices.Contains(lost, f.Name) {
				lost = append(lost, f.Name)
			}
		}
	}
	for _, f := range t.Facts {
		if f.Kind == "theorem" && slices.Contains(lost, f.Name) {
			names = append(names, f.Name)
		}
	}
	return names
}
