package module

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// ErrNoVariant is returned for a model to which a variant does not apply. A command that runs all models skips that
// model.
var ErrNoVariant = errors.New("the model has no such variant")

// noVariant is an ErrNoVariant whose message lists the valid names.
type noVariant struct{ error }

func (noVariant) Is(target error) bool { return target == ErrNoVariant }

// unknown returns an error that lists the known names, if there are any.
func unknown(kind, name string, known []string) error {
	if len(known) == 0 {
		return ErrNoVariant
	}
	return noVariant{report.Unknown(kind, name, known)}
}

// Of builds a module from a listing.
func Of[M, R any](l *Listing[M, R]) *Module {
	b := &builder[M, R]{l, &Module{
		Name: l.Name, Doc: l.Doc, Actions: l.Actions, Mutants: l.Mutants, Properties: l.Properties, Lives: l.Lives,
		Pinned: l.Pinned, LivePinned: l.LivePinned, Assumed: l.Assumed, Along: l.Along, Wider: l.Wider, Structural: l.Structural, Swarm: l.Swarm,
	}}
	m := b.module
	for i := range l.Models {
		about := b.model(&l.Models[i])
		about.Pin = l.Pins[about.Name]
		m.Models = append(m.Models, *about)
	}
	for i := range l.Derived {
		m.Models = append(m.Models, *b.derive(&l.Derived[i]))
	}
	for _, f := range l.Families {
		about := b.model(&f.Model)
		about.Name, about.Why = f.Name, f.Why
		m.Families = append(m.Families, *about)
	}
	for i := range l.Mutations {
		m.Mutations = append(m.Mutations, l.Mutations[i].Mutation)
	}
	m.guardsIn = func(set *refusalSet) (names []string) { // nil: all
		for a := 0; a < len(l.Actions) && l.GuardsOf != nil; a++ {
			for _, g := range l.GuardsOf(uint8(a)) {
				if set == nil || set[a][g] {
					names = append(names, l.Actions[a]+"."+l.Guards[g])
				}
			}
		}
		return names
	}
	m.Guards = m.guardsIn(nil)
	m.Example = l.Example
	if m.Example == "" && len(m.Guards) > 0 {
		m.Example = m.Guards[0]
	}
	m.blank = func(name string) *Model {
		switch {
		case l.Blank != nil:
			blank := *l.Blank
			b.rename(&blank, name)
			return b.model(&blank)
		case len(m.Families) > 0:
			return &m.Families[0]
		}
		return &m.Models[0]
	}
	return m
}

// builder builds a module from a listing.
type builder[M, R any] struct {
	*Listing[M, R]
	module *Module
}

func (b *builder[M, R]) rename(m *M, name string) {
	if b.Rename != nil {
		b.Rename(m, name)
	}
}

// model returns m as a Model, with its types erased.
func (b *builder[M, R]) model(m *M) *Model {
	about := b.About(m)
	about.module = b.module
	about.made = func(v Variant) (Subject, error) { return b.make(m, v, b.cleanRules()) }
	about.watch = func(set *refusalSet) Subject { return b.New(m, b.cleanRules(), Drop{refusals: set}) }
	about.set = func(list []Setting) (*Model, error) { return b.changed(m, about.Name, list) }
	about.values = func() (list []Value) {
		for _, c := range b.Constants {
			list = append(list, Value{c.Name, c.Get(m), c.Values})
		}
		return list
	}
	return &about
}

// changed returns a model with constants set.
func (b *builder[M, R]) changed(m *M, name string, list []Setting) (*Model, error) {
	to := *m
	name, err := b.apply(&to, name, list)
	if err != nil {
		return nil, err
	}
	about := b.model(&to)
	if b.Rename == nil {
		about.Name = name
	}
	return about, nil
}

// apply sets constants in the order in which they are listed, since the range of one may depend on
// those before. It returns the name with the settings appended.
func (b *builder[M, R]) apply(to *M, name string, list []Setting) (string, error) {
	place := func(s Setting) int {
		return slices.IndexFunc(b.Constants, func(c Constant[M]) bool { return c.Name == s.Name })
	}
	list = slices.Clone(list)
	sort.SliceStable(list, func(i, j int) bool { return place(list[i]) < place(list[j]) }) // compiled once, unlike slices.SortStableFunc
	for _, s := range list {
		at, said := place(s), s.Name+"="+s.Value
		if at < 0 {
			var names []string
			for _, c := range b.Constants {
				names = append(names, c.Name)
			}
			return "", fmt.Errorf("%sunknown constant %q; known: %s", s.where(), s.Name, strings.Join(names, ", "))
		}
		if err := b.Constants[at].Set(to, s.Value); err != nil {
			if !strings.HasSuffix(s.Where, s.Value) { // otherwise Where already includes the value
				err = fmt.Errorf("%s: %w", said, err)
			}
			return "", fmt.Errorf("%s%w", s.where(), err)
		}
		name += " " + said
	}
	b.rename(to, name)
	if b.Check != nil {
		if err := b.Check(to); err != nil {
			return "", fmt.Errorf("%s: %w", name, err)
		}
	}
	return name, nil
}

func (s *Setting) where() string {
	if s.Where == "" {
		return ""
	}
	return s.Where + ": "
}

func (b *builder[M, R]) cleanRules() *R {
	if b.Clean != nil {
		return b.Clean()
	}
	return new(R)
}

// make builds a variant of a model, by changing some rules.
func (b *builder[M, R]) make(m *M, v Variant, rules *R) (none Subject, err error) {
	defer func() { // checker.Interned panics if a type cannot be a state
		switch p := recover().(type) {
		case nil:
		case interface{ RuntimeError() }:
			panic(p)
		case error:
			err = p
		default:
			panic(p)
		}
	}()
	if v.Release != "" {
		if b.Release == nil {
			return none, fmt.Errorf("%w: module %s has no releases", ErrNoVariant, b.Name)
		}
		if err := b.Release(m, rules, v.Release, v.Fixed); err != nil {
			return none, err
		}
	}
	if v.Mutation != "" {
		mu, ok := Named(b.Mutations, func(mu *Mutated[R]) bool { return mu.ID == v.Mutation })
		if !ok {
			return none, b.module.unknownMutation(v.Mutation)
		}
		mu.Override(rules)
	}
	var drop Drop
	if v.DropGuard != "" {
		if drop, err = b.GuardNamed(v.DropGuard); err != nil {
			return none, err
		}
	}
	if v.On != "" {
		if b.On == nil {
			return none, ErrNoVariant
		}
		if err := b.On(m, rules, v.On); err != nil {
			return none, err
		}
	}
	unchanged := *rules // New may modify the rules
	s := b.New(m, rules, drop)
	if d, ok := s.Runnable.(guardDropper); ok && b.GuardsOf != nil {
		s.Runnable = d.WithDroppedGuards(func(a contract.ActionID) map[string]checker.Runnable {
			if v.DropGuard != "" {
				return nil // only one guard can be dropped at a time
			}
			without := map[string]checker.Runnable{}
			for _, g := range b.GuardsOf(uint8(a)) {
				without[b.Guards[g]] = b.New(m, new(unchanged), Drop{Action: uint8(a), Guard: g}).Runnable
			}
			return without
		})
	}
	return s, nil
}

// guardDropper is implemented by the result of checker.Erase.
type guardDropper interface {
	WithDroppedGuards(without func(contract.ActionID) map[string]checker.Runnable) checker.Runnable
}

// unknownMutation returns an error that lists the mutations that safety properties can catch.
func (m *Module) unknownMutation(id string) error {
	var known []string
	for i := range m.Mutations {
		if !m.OnlyInTheEnd(&m.Mutations[i]) {
			known = append(known, m.Mutations[i].ID)
		}
	}
	return unknown("mutation", id, known)
}

// GuardNamed finds a guard by Action.Guard.
func (b *Listing[M, R]) GuardNamed(name string) (Drop, error) {
	action, guard, ok := strings.Cut(name, ".")
	if !ok {
		return Drop{}, fmt.Errorf("a guard must be named as Action.Guard, such as %s; got %q", b.Example, name)
	}
	if b.GuardsOf == nil {
		return Drop{}, ErrNoVariant
	}
	a := slices.Index(b.Actions, action)
	if a < 0 {
		return Drop{}, unknown("action", action, b.Actions)
	}
	var names []string
	for _, g := range b.GuardsOf(uint8(a)) {
		if b.Guards[g] == guard {
			return Drop{Action: uint8(a), Guard: g}, nil
		}
		names = append(names, b.Guards[g])
	}
	return Drop{}, unknown("guard of "+action, guard, names)
}

// One returns a module whose only model is s. If s has liveness properties, as a liveness.Spec or an interned
// contract.LiveSystem, it is also a live model.
func One[S any](s checker.Spec[S]) *Module {
	info := s.Info()
	return Of(&Listing[struct{}, struct{}]{
		Name: info.Name, Doc: "one specification", Actions: info.Actions, Properties: info.Properties, Models: []struct{}{{}},
		About: func(*struct{}) Model { return Model{Name: info.Name, Why: "all reachable states"} },
		New:   func(*struct{}, *struct{}, Drop) Subject { return Plain(s) },
	})
}
