package explore

// This file shortens a counterexample that a random or depth-first search has found.

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// shrinker shortens a counterexample from a random or depth-first search. It looks for a behaviour that violates
// the same property in fewer steps.
type shrinker struct {
	w        *Walker
	property int
	// near limits the number of states that are searched for a shorter path. steps limits the number of steps that
	// are replayed to find removable steps.
	near, steps int
}

// maxNearbyStates is large enough for the states within a few actions, and small enough to search in a second.
const (
	maxNearbyStates  = 1 << 18
	maxReplayedSteps = 50_000
)

// Shrink returns the edges of a behaviour that violates the property and is no longer than the given behaviour. It
// validates every step by replaying it. The result is deterministic.
func Shrink(spec *Erased, property int, edges []uint32) ([]uint32, error) {
	return shrinkWithin(spec, property, edges, maxNearbyStates)
}

// shrinkWithin is Shrink with a limit on the states that are searched for a shorter path.
func shrinkWithin(spec *Erased, property int, edges []uint32, near int) (_ []uint32, err error) {
	defer Recover(&err)
	w, err := NewWalker(spec, &Options{SkipValidation: true})
	if err != nil {
		return nil, err
	}
	z := &shrinker{w: w, property: property, near: near, steps: maxReplayedSteps}
	edges, err = z.shortcut(edges)
	if err != nil {
		return nil, err
	}
	if shorter := z.searchNearby(edges); shorter != nil {
		return shorter, nil
	}
	if edges, err = z.drop(edges); err != nil {
		return nil, err
	}
	if shorter := z.searchNearby(edges); shorter != nil {
		return shorter, nil
	}
	return edges, nil
}

// violates reports whether a child's state, or the step to it, violates the property.
func (z *shrinker) violates(k *Child) bool {
	if k.Violated.Has(z.property) {
		return true
	}
	c := *k
	c.hint = allChanged // check all parts, since the parent may not have been checked
	violated, _ := z.w.Check(&c)
	return violated.Has(z.property)
}

// followEdges replays a behaviour and returns its states.
func (z *shrinker) followEdges(edges []uint32) ([]Child, error) {
	var path []Child
	z.w.Begin()
	for i, e := range edges {
		if int(e) >= len(z.w.Children) {
			return nil, NotRepeatable(z.w.Info, "a step of a path is missing")
		}
		k := z.w.Children[e]
		k.State = z.w.spec.Type.Clone(k.State)
		path = append(path, k)
		if i+1 < len(edges) {
			z.w.Enumerate(k.State)
		}
	}
	return path, nil
}

// shortcut ends the behaviour at its first violation, and skips from each state to the latest state of the path
// that is reachable in one step.
func (z *shrinker) shortcut(edges []uint32) ([]uint32, error) {
	path, err := z.followEdges(edges)
	if err != nil {
		return nil, err
	}
	at := map[uint64]int{}
	for i := range path[:len(path)-1] {
		at[path[i].Fp] = i
	}
	out := edges[:1:1]
	if z.violates(&path[0]) {
		return out, nil
	}
	for i := at[path[0].Fp]; ; {
		z.w.Enumerate(path[i].State)
		best, far := -1, i
		for j := range z.w.Children {
			c := &z.w.Children[j]
			if z.violates(c) {
				return append(out, c.Edge), nil
			}
			if to, on := at[c.Fp]; on && to > far {
				best, far = j, to
			}
		}
		if best < 0 {
			return nil, NotRepeatable(z.w.Info, "a counterexample violates no property")
		}
		out = append(out, z.w.Children[best].Edge)
		i = far
	}
}

// searchNearby looks for a shortest counterexample that uses only the steps of the given behaviour, with the same
// processes and parameters. It returns nil if the search exceeds z.near states.
func (z *shrinker) searchNearby(edges []uint32) []uint32 {
	path, err := z.followEdges(edges)
	if err != nil {
		return nil
	}
	type step struct {
		process  int32
		instance contract.Instance
	}
	allowed := map[step]bool{}
	for _, k := range path[1:] {
		allowed[step{k.Process, k.Instance}] = true
	}
	s := newSurvey(z.w, context.Background(), uint64(z.near))
	defer s.free()
	var found []uint32
	s.run(func(k *Child, ref store.Ref, violated, _ contract.PropSet) (follow, more bool) {
		if ref.Parent() != store.Initial && !allowed[step{k.Process, k.Instance}] {
			return false, true
		}
		if violated.Or(k.Violated).Has(z.property) {
			found = s.edges(ref)
			return false, false
		}
		return true, true
	})
	return found
}

// stepLabel names a step so that it can be found again from another state.
type stepLabel struct {
	process  int
	instance contract.Instance
	message  string
	inner    string
}

func labelOf(c *Successor) stepLabel {
	l := stepLabel{process: c.Process, instance: c.Instance, message: c.Detail.Message}
	for _, in := range c.Detail.Inner {
		l.inner += fmt.Sprint(in.Process, in.Instance, in.Message, in.Lost, ";")
	}
	return l
}

// drop removes single steps and ranges of steps, as long as the remaining behaviour still violates the property.
// Steps that become disabled are removed too.
func (z *shrinker) drop(edges []uint32) ([]uint32, error) {
	path, err := z.followEdges(edges)
	if err != nil {
		return nil, err
	}
	var labels []stepLabel
	for i, e := range edges[1:] {
		labels = append(labels, labelOf(&Successors(z.w.spec, path[i].State)[e]))
	}
	for size := len(labels) / 2; size > 0 && z.steps > 0; {
		shorter := false
		for from := 0; from < len(labels) && z.steps > 0; {
			to := min(from+size, len(labels))
			taken, after := z.replay(path[0], slices.Concat(labels[:from], labels[to:]))
			if after == nil || len(taken) >= len(labels) {
				from = to
				continue
			}
			labels, edges, shorter = taken, after, true
		}
		if !shorter || size > 1 {
			size /= 2
		}
	}
	return edges, nil
}

// replay takes the labelled steps up to the first violation, and skips those that are disabled. It returns the
// steps taken and their edges, or nil if there is no violation.
func (z *shrinker) replay(at Child, labels []stepLabel) (taken []stepLabel, edges []uint32) {
	edges = []uint32{at.Edge}
	for _, want := range labels {
		z.steps--
		list := Successors(z.w.spec, at.State)
		i := slices.IndexFunc(list, func(c Successor) bool { return labelOf(&c) == want })
		if i < 0 {
			continue
		}
		at = Child{State: list[i].State, Violated: list[i].Violated}
		edges, taken = append(edges, list[i].Edge), append(taken, want)
		if z.violates(&at) {
			return taken, edges
		}
	}
	return nil, nil
}
