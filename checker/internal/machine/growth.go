package machine

// This file helps with a search that has reached its limit, by naming the fields that may make the model infinite.

import (
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/checker/internal/value"
)

// growing returns the fields that seem to have no limit. It visits states depth first, in a random order, and
// reports the fields that reach a new maximum in each quarter of that search.
func (d *Definition) growing(drop droppedGuard) (fields []string) {
	defer func() { _ = recover() }() // The model may panic in a state that the search has not reached.
	const quarters, statesPerQuarter, maxBytes = 4, 400, 64 << 20
	w, random := d.newProbe(drop), rand.New(rand.NewPCG(1, 1))
	stack, seen, bytes := slices.Clone(d.starts), maps.Clone(d.startSet()), 0
	largest, growth := map[string]uint64{}, map[string]int{}
	for range quarters {
		before := maps.Clone(largest)
		for range statesPerQuarter {
			if len(stack) == 0 || bytes > maxBytes {
				return nil
			}
			last := len(stack) - 1
			state := stringBytes(stack[last])
			stack = stack[:last]
			value.Sizes(d.value(d.Decode(state)), "", largest)
			w.Next(state, func(s *Step) {
				if s.Bound == 0 && !seen[string(s.State)] {
					stack, bytes = append(stack, string(s.State)), bytes+len(s.State)
					seen[stack[len(stack)-1]] = true
				}
			})
			added := stack[last:]
			random.Shuffle(len(added), func(i, j int) { added[i], added[j] = added[j], added[i] })
		}
		for field, size := range largest {
			if size > before[field] {
				growth[field]++
			}
		}
	}
	maps.DeleteFunc(growth, func(_ string, n int) bool { return n < quarters })
	return slices.Sorted(maps.Keys(growth))
}
