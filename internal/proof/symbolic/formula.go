package symbolic

import (
	"errors"
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/proof/logic"
)

// This file states the goals for the specification's own guarantees. It takes the proof of the actions and that of the model
// as given, and so may assume all their goals and theorems.

// A formula is a function of spec/kraft with the directive invariant, always, part or helper. The names of its parameters say
// what it is about.
type formula struct {
	*types.Func
	params   []string
	isHelper bool
}

func (f *formula) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(f.params, name) })
}

// isOfState reports whether the formula is an invariant. So is one of steps that reads only the new replica.
func (f *formula) isOfState() bool {
	return !f.has("action", "old", "now", "m") || slices.Equal(f.params, []string{"now"})
}

// isOfMessage reports whether the formula reads only the message that is sent. It then holds of each that is received.
func (f *formula) isOfMessage() bool { return slices.Equal(f.params, []string{"m"}) }

// isShared reports whether a step of one replica may break the formula for another. No induction is tried then.
func (f *formula) isShared() bool { return f.has("a", "b", "g") }

// formulas returns those of spec/kraft, in the order of the source.
func (p *Program) formulas() (list []*formula) {
	for _, file := range p.files[kraftDir] {
		for _, d := range file.Decls {
			d, ok := d.(*ast.FuncDecl)
			if !ok || d.Doc == nil {
				continue
			}
			for _, c := range d.Doc.List {
				directive, _ := ast.ParseDirective(c.Pos(), c.Text)
				verb := strings.TrimSuffix(directive.Name, ":")
				if directive.Tool == "spec" && slices.Contains([]string{"invariant", "always", "part", "helper"}, verb) {
					f := &formula{Func: p.Defs[d.Name].(*types.Func), isHelper: verb == "helper"}
					for v := range f.Signature().Params().Variables() {
						f.params = append(f.params, v.Name())
					}
					list = append(list, f)
					break
				}
			}
		}
	}
	return list
}

// A scene is where formulas must hold: in any state, in the first one, or after an action.
type scene struct {
	*step
	// action is nil in the first two.
	action *term
	// other is the second replica of any state, and history is a kraft.Ghost.
	other, history *pointer
	// hints has true statements, in the order in which they are given to the solver. It is lost if it gets all at once.
	hints [2][]*term
	// refused is the reason why the last formula could not be evaluated.
	refused error
}

func newScene(s *step, action *term) *scene {
	s.work = 0
	snapshots := s.packages[valuesDir].Scope().Lookup("Snapshots").Type()
	s.natives[method(snapshots, "All")] = &native{func(all tuple) value { return s.load(as[*pointer](s.machine, all[0])) }}
	for _, pkg := range s.kraft.Imports() {
		if pkg.Path() == "slices" {
			s.natives[pkg.Scope().Lookup("ContainsFunc").(*types.Func)] = &native{func(args tuple) value {
				if all, ok := args[0].(*term); !ok || all.sort != snapshotsSort {
					s.refuse("a search in a slice other than a replica's snapshots")
				}
				return s.run("SomeSnapshot", args...)
			}}
		}
	}
	s.natives[s.function("both")] = &native{func(args tuple) value { return apply(opBoth, boolSort, s.leaves(args)...) }}
	return &scene{step: s, action: action, history: s.anyHistory(), hints: [2][]*term{1: {s.run("EagerTree").(*term)}}}
}

// firstState returns the scene in which a replica begins.
func (p *Program) firstState(t *logic.Theory) *scene {
	s := newStep(p, t.Base())
	s.initially()
	return newScene(s, nil)
}

// afterAction returns the scene of an action. A step that is not enabled changes nothing.
func (p *Program) afterAction(t *logic.Theory, action *term) *scene {
	s := newStep(p, t.Base())
	s.refine(action)
	s.assume(s.enabled)
	c := newScene(s, action)
	c.hints[0] = c.apart(func() {
		c.assumeTheorems(theoremsOfCommits, c.old)
		c.assumeTheorems(theoremsOfCommits, c.now)
		c.assumeHistory(c.old, c.now)
	})
	return c
}

// theoremsOfCommits say that some records of a replica are exposed. The model never takes that back, so for the replica before
// a step they also hold with the history after it.
var theoremsOfCommits = []string{"HighWatermarkSound", "SnapshotSafety"}

// anyState returns the scene of two replicas and a history, of which only the theorems are known.
func (p *Program) anyState(t *logic.Theory) *scene {
	s := newStep(p, t.Base())
	s.begin()
	s.freeze()
	s.messages = tuple{s.run("Incoming", s.old, s.got)}
	c := newScene(s, nil)
	c.other = readOnly(s.arbitrary(s.typeNamed("Replica"), "other"))
	s.given("AreDistinct", s.now, c.other)
	for _, r := range []*pointer{s.now, c.other} {
		s.self = c.nodeOf(r)
		s.given("IsWithinLimits", r)
		s.given("Invariant", s.constants, r)
		s.assumeLemmas(s.view(r))
	}
	// The other theorems speak of a majority, or follow from these.
	c.hints[0] = c.apart(func() {
		c.assumeTheorems(append([]string{"ElectionSafety", "CommittedStable"}, theoremsOfCommits...), s.now, c.other)
		c.assumeHistory(s.now, c.other)
	})
	slow := c.apart(func() { c.assumeTheorems([]string{"LogMatching"}, s.now, c.other) })
	s.details = append(s.details, slow...)
	return c
}

// apart returns what some code assumes, and takes that back.
func (c *scene) apart(run func()) []*term {
	known := len(c.assumed)
	run()
	more := slices.Clone(c.assumed[known:])
	c.assumed = c.assumed[:known]
	return more
}

func (c *scene) nodeOf(r *pointer) value { return c.canonical(c.theory.Sort("Node"), c.run("Self", r)) }

// ghost returns the value of one of the model's ghosts, which is some relation for which the theorems hold.
func (c *scene) ghost(name string, args tuple) value {
	return function("ghost "+name, boolSort, c.leaves(args)...)
}

// assumeTheorems assumes some theorems for the replicas of one state, in each order.
func (c *scene) assumeTheorems(names []string, replicas ...*pointer) {
	var nodes []value
	var views []view
	for _, r := range replicas {
		nodes, views = append(nodes, c.nodeOf(r)), append(views, c.view(r))
	}
	state := func(symbol *logic.Symbol, args []value) value {
		i := 0
		switch symbol.Class {
		case logic.Ghost:
			return c.ghost(symbol.Name, args)
		case logic.State:
			i = slices.IndexFunc(nodes, func(node value) bool { return identical(node, args[0]) })
		}
		c.self = nodes[i]
		return views[i](symbol, args)
	}
	for _, name := range names {
		theorem := c.theory.Fact(name)
		if theorem == nil {
			c.refuse("the theorem " + name + ", which the model lacks")
		}
		for first := range nodes {
			given := map[*logic.Var]value{}
			for _, v := range theorem.Vars {
				if v.Sort.Name == "Node" {
					given[v] = nodes[(first+len(given))%len(nodes)]
				}
			}
			c.assume(c.holds(theorem, state, given))
		}
	}
}

func (c *scene) assumeHistory(a, b *pointer) {
	c.given("History", &native{func(args tuple) value { return c.ghost("exposed", args) }}, c.history, function("exposer", intSort))
	c.given("Landmarks", a, b, c.history, c.anySnapshot())
}

// anyHistory returns a history in which a formula can read only the exposed records.
func (s *step) anyHistory() *pointer {
	var g tuple
	for field := range s.kraft.Scope().Lookup("Ghost").Type().Underlying().(*types.Struct).Fields() {
		if field.Name() == "Exposed" {
			g = append(g, function("exposed", logSort))
		} else {
			g = append(g, unknown{field.Name()})
		}
	}
	return readOnly(g)
}

// anySnapshot returns one that stands for all.
func (c *scene) anySnapshot() value { return c.arbitrary(c.typeNamed("Snapshot"), "any Snapshot") }

// goal returns what the scene must show for a formula. As in the checker, a formula of one step skips the loss of a disk.
func (c *scene) goal(f *formula) *term {
	switch {
	case f.isOfState():
		return c.holdsOf(f, c.now)
	case c.action == nil:
		return yes
	}
	holds := c.evaluate(f, map[string]value{"action": c.action, "old": c.old, "now": c.now, "m": c.out})
	switch {
	case f.has("m"):
		return implies(c.sends, holds)
	case f.has("q"):
		return holds
	}
	return or(c.run("ReplacesDisk", c.action).(*term), holds)
}

// hypothesis returns what the scene may assume of a formula, by induction.
func (c *scene) hypothesis(f *formula) *term {
	switch {
	case c.action == nil:
	case f.isOfState():
		return c.holdsOf(f, c.old)
	case f.isOfMessage() && c.call(c.packages[runnerDir].Scope().Lookup("Handles"), tuple{c.action}) == yes:
		return c.evaluate(f, map[string]value{"m": c.got})
	}
	return yes
}

// holdsOf returns a formula of states for a replica. Both replicas of any state are arbitrary, so one order of them is enough.
func (c *scene) holdsOf(f *formula, r *pointer) *term {
	holds := c.evaluate(f, map[string]value{"r": r, "now": r, "a": r, "b": c.other, "s": c.anySnapshot(), "g": c.history})
	if f.has("s") {
		return implies(c.run("HoldsSnapshot", r, c.anySnapshot()).(*term), holds)
	}
	return holds
}

// evaluate returns the term that a formula is true, and does not panic or overflow. Nothing is known of one that is refused.
func (c *scene) evaluate(f *formula, given map[string]value) (holds *term) {
	given["q"] = c.run("QuorumOf", c.constants, c.arbitrary(c.kraft.Scope().Lookup("Quorum").Type(), "any Quorum"))
	var args tuple
	for _, name := range f.params {
		args = append(args, given[name])
	}
	c.work, c.goals = 0, nil
	c.refused = c.try(func() {
		c.call(f.Func, args) // which refuses the loops and calls that only an action may have
		c.checking = true
		if holds = c.withoutFailures(as[*term](c.machine, c.call(f.Func, args))); holds.free != 0 {
			c.refuse("a search among snapshots that may panic or overflow")
		}
	})
	if c.checking = false; c.refused != nil {
		c.frame, c.quantifiers, c.serial = topFrame(), 0, c.serial+1
		return function(fmt.Sprint("refused formula ", c.serial), boolSort)
	}
	return holds
}

// anyStep returns a scene in which all values are arbitrary. It only serves [scene.obstacle].
func anyStep(s *step) *scene {
	s.begin()
	s.freeze()
	s.now, s.out, s.sends = readOnly(s.arbitrary(s.typeNamed("Replica"), "other")), s.got, yes
	c := newScene(s, function("action", intSort))
	c.other = s.old
	return c
}

// obstacle returns the reason why the proof cannot state a formula, or "".
func (c *scene) obstacle(f *formula) string {
	switch {
	case f.has("replicas"):
		return "it reads all replicas"
	case f.has("g") && !f.isOfState():
		return "it compares a step with the history"
	}
	ghost := c.kraft.Scope().Lookup("Ghost").Type()
	for n := range ast.Preorder(c.decls[f.Func]) {
		if e, ok := n.(*ast.SelectorExpr); ok && e.Sel.Name != "Exposed" && types.Identical(c.TypeOf(e.X), types.NewPointer(ghost)) {
			return "it reads " + types.ExprString(e) + ", and the proof knows only g.Exposed"
		}
	}
	opaque := c.opaqueIn(c.goal(f))
	if refusal, ok := errors.AsType[*Refusal](c.refused); ok {
		return "the proof cannot read " + refusal.What + " (" + refusal.Position + ")"
	}
	if opaque != "" {
		return "it calls " + opaque + ", which no contract describes"
	}
	return ""
}
