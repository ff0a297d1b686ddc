package explore

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// shrinker makes a counterexample that was found at random, or on a stack, one that
// can be read: another behaviour that violates the same property, in fewer steps.
type shrinker[S any] struct {
	w        *Walker[S]
	property contract.Props // one
	// near is how many states may be searched for a shorter way, and steps how many
	// may be taken again to see which can be left out.
	near, steps int
}

// nearby is large enough for the states within a few actions, and small enough to search in a second.
const (
	nearby  = 1 << 18
	retaken = 50_000
)

// Shrink returns the edges of a behaviour that violates the property, at most as long
// as the one given. Every step is validated by taking it. Same input, same output.
func Shrink[S any](spec Spec[S], property int, edges []uint32) (_ []uint32, err error) {
	defer Recover(&err)
	w, err := NewWalker(spec, &Options{SkipValidation: true})
	if err != nil {
		return nil, err
	}
	z := &shrinker[S]{w: w, property: 1 << property, near: nearby, steps: retaken}
	edges, err = z.shortcut(edges)
	if err != nil {
		return nil, err
	}
	if shorter := z.around(edges); shorter != nil {
		return shorter, nil
	}
	if edges, err = z.drop(edges); err != nil {
		return nil, err
	}
	if shorter := z.around(edges); shorter != nil {
		return shorter, nil
	}
	return edges, nil
}

// violates reports whether the step to a child violates the property, or its state does.
func (z *shrinker[S]) violates(k *Child[S]) bool {
	if k.Violated&z.property != 0 {
		return true
	}
	c := *k
	c.hint = everything // the child may be judged apart from its parent
	violated, _ := z.w.Check(&c)
	return violated&z.property != 0
}

// along takes the steps of a behaviour.
func (z *shrinker[S]) along(edges []uint32) ([]Child[S], error) {
	var path []Child[S]
	z.w.Begin()
	for i, e := range edges {
		if int(e) >= len(z.w.Children) {
			return nil, NotRepeatable(z.w.Info, "a step of a path is missing")
		}
		k := z.w.Children[e]
		path = append(path, k)
		if i+1 < len(edges) {
			z.w.Enumerate(&k.State)
		}
	}
	return path, nil
}

// shortcut ends the behaviour at its first violation, and jumps from each state to the latest state of the path
// that one step reaches.
func (z *shrinker[S]) shortcut(edges []uint32) ([]uint32, error) {
	path, err := z.along(edges)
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
		z.w.Enumerate(&path[i].State)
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
			return nil, NotRepeatable(z.w.Info, "a counterexample violates nothing")
		}
		out = append(out, z.w.Children[best].Edge)
		i = far
	}
}

// around searches the part of the model in which only the steps of the behaviour are
// taken, by the same processes and with the same parameters, for a shortest way. It
// returns nil if that part is too large.
func (z *shrinker[S]) around(edges []uint32) []uint32 {
	path, err := z.along(edges)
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
	s.run(func(k *Child[S], way store.Ref, violated, _ contract.Props) (follow, more bool) {
		if way.Parent() != store.Initial && !allowed[step{k.Process, k.Instance}] {
			return false, true
		}
		if (violated|k.Violated)&z.property != 0 {
			found = s.edges(way)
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

func labelOf[S any](c *Successor[S]) stepLabel {
	l := stepLabel{process: c.Process, instance: c.Instance, message: c.Detail.Message}
	for _, in := range c.Detail.Inner {
		l.inner += fmt.Sprint(in.Process, in.Instance, in.Message, in.Lost, ";")
	}
	return l
}

// drop removes steps, singly and in runs, as long as the rest still violates. A step that becomes disabled is
// removed too.
func (z *shrinker[S]) drop(edges []uint32) ([]uint32, error) {
	path, err := z.along(edges)
	if err != nil {
		return nil, err
	}
	var labels []stepLabel
	for i, e := range edges[1:] {
		labels = append(labels, labelOf(&Successors(z.w.spec, &path[i].State)[e]))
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

// replay takes those of the steps that are enabled, and returns them and the
// behaviour up to where it violates; nil if it does not.
func (z *shrinker[S]) replay(at Child[S], labels []stepLabel) (taken []stepLabel, edges []uint32) {
	edges = []uint32{at.Edge}
	for _, want := range labels {
		z.steps--
		list := Successors(z.w.spec, &at.State)
		i := slices.IndexFunc(list, func(c Successor[S]) bool { return labelOf(&c) == want })
		if i < 0 {
			continue
		}
		at = Child[S]{State: *list[i].State, Violated: list[i].Violated}
		edges, taken = append(edges, list[i].Edge), append(taken, want)
		if z.violates(&at) {
			return taken, edges
		}
	}
	return nil, nil
}
