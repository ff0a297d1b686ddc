package machine

// This file gives the arguments of an action a fixed order where the user's function lists them in a varying one, so
// that a search and its checkpoints repeat.

import (
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/internal/value"
)

// findUnordered marks the actions whose arguments come in a varying order, such as the keys of a map. Sorting those
// of all actions would be slower, and would renumber the steps in existing checkpoints.
func (d *Definition) findUnordered() {
	defer func() { _ = recover() }() // The search will meet the same panic, and report the path to it.
	const walks, repeats = 4, 4
	w, random := d.NewWorker(), rand.New(rand.NewPCG(1, 1))
	w.skipsArgs, w.scratch.Strict = true, true // Strict shuffles maps.
	// A map may have several entries only on few paths, so a model with maps gets further walks, which leave out known states.
	const furtherWalks = 60
	seen := map[string]bool{}
	for walk := 0; walk < walks || d.holdsMaps && walk < walks+furtherWalks && len(seen) < walks*SampleSteps; walk++ {
		state := d.starts[random.IntN(len(d.starts))]
		for range SampleSteps / 2 {
			isKnown := walk >= walks && seen[state]
			seen[state] = true
			w.load(stringBytes(state))
			for _, r := range d.rules {
				if !r.userChooses || r.unordered || isKnown {
					continue
				}
				first, n := r.typed.arguments(w), repeats
				if w.scratch.Shuffled || state == d.starts[0] {
					n = maxRepeats / 2
				}
				for i := 0; i < n && len(first) > 1 && !r.unordered; i++ {
					r.unordered = !slices.Equal(first, r.typed.arguments(w))
				}
			}
			var successors []string
			w.steps(func(s *Step) {
				if s.Bound == 0 && (walk < walks || string(s.State) != state) {
					successors = append(successors, string(s.State))
				}
			})
			if len(successors) == 0 {
				break
			}
			slices.Sort(successors)
			state = successors[random.IntN(len(successors))]
		}
	}
}

// arguments returns the encoded arguments that the action has in the worker's state.
func (a *action[S, P]) arguments(w *Worker) []string {
	return encodeAll(a.rule.codec, a.Choose((*S)(w.copyTo(w.chooserCopy, sourceRole))))
}

func encodeAll[P any](codec *value.Codec, list []P) []string {
	var scratch value.Scratch
	encoded := make([]string, len(list))
	for i := range list {
		encoded[i] = string(scratch.Append(nil, codec, State(&list[i])))
	}
	return encoded
}

// inOrder returns the arguments in the order of their encodings.
func inOrder[P any](codec *value.Codec, list []P) []P {
	sorted := make([]P, len(list))
	for i, from := range sortingOrder(encodeAll(codec, list)) {
		sorted[i] = list[from]
	}
	return sorted
}

// sortingOrder returns the indexes of the keys, in the order of the keys.
func sortingOrder(keys []string) []int {
	order := make([]int, len(keys))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int { return strings.Compare(keys[i], keys[j]) })
	return order
}
