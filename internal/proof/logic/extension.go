package logic

import "slices"

// An extension adds state to a theory, and guards and updates to its actions. Those updates write only the new state.
// So each step of an extended action is also one of the action as first declared, and the facts of the base are
// proved for that. They then hold both with and without the extension.

// Base returns the theory without its extension, and without mutations.
func (t *Theory) Base() *Theory {
	if t.base == nil {
		return t
	}
	b := *t.base
	b.vars, b.Mutations, b.Init, b.Actions = t.vars, nil, b.restrict(t.Init), nil
	for _, a := range t.Actions[:len(t.base.Actions)] {
		b.Actions = append(b.Actions, b.restrict(a))
	}
	return &b
}

// restrict returns an action without what an extension of t has added to it.
func (t *Theory) restrict(a *Action) *Action {
	return &Action{
		Name:     a.Name,
		Params:   a.Params[:len(a.Params)-a.addedParams],
		guards:   slices.DeleteFunc(slices.Clone(a.guards), func(g guard) bool { return slices.Contains(a.addedGuards, g.name) }),
		updates:  slices.DeleteFunc(slices.Clone(a.updates), func(u update) bool { return !t.declares(u.symbol) }),
		compiled: slices.DeleteFunc(slices.Clone(a.compiled), func(u compiledUpdate) bool { return !t.declares(u.symbol) }),
	}
}

func (t *Theory) declares(s *Symbol) bool { return s.index < len(t.Symbols) }

// Extends reports whether the extension declares or changes an action.
func (t *Theory) Extends(a *Action) bool {
	return t.base != nil && (a.extended || t.base.Action(a.Name) == nil)
}

// obligation returns the obligation of a fact and an action, in the base if that has both.
func (t *Theory) obligation(f *Fact, a *Action) Obligation {
	if t.base == nil || t.base.Fact(f.Name) == nil {
		return Obligation{t, f, a}
	}
	switch b := t.Base(); {
	case a == nil:
		return Obligation{b, f, nil}
	case a == t.Init:
		return Obligation{b, f, b.Init}
	case b.Action(a.Name) != nil:
		return Obligation{b, f, b.restrict(a)}
	}
	return Obligation{t, f, a}
}

// beginExtension makes all declarations so far the base.
func (p *parser) beginExtension() {
	if p.base != nil {
		p.fail("a theory has at most one extension")
	}
	// Validating now keeps the proofs of the base from using later facts.
	if err := p.validate(); err != nil {
		p.fail("in the base of this extension: %v", err)
	}
	p.base = new(*p.Theory)
}

// extend parses more values of an enumeration, or more statements for the initial state or for some actions.
func (p *parser) extend() {
	if p.base == nil || p.Mutations != nil {
		p.fail(`"extend" must come after "extension", and before all mutations`)
	}
	name := p.name()
	if s := p.Sort(name); s != nil && s.values != nil {
		p.enumValues(s)
		return
	}
	if name == p.Init.Name {
		p.extendAction(p.Init)
		return
	}
	actions := []*Action{known(p, "action", p.Action(name))}
	for p.accept(",") {
		actions = append(actions, known(p, "action", p.Action(p.name())))
	}
	statements := p.tokens
	for _, a := range actions {
		p.tokens = statements
		p.extendAction(a)
	}
}

func (p *parser) extendAction(a *Action) {
	p.scope = slices.Clone(a.Params)
	more := p.statements(&Action{Name: a.Name, Params: p.parameters()}, a != p.Init)
	for _, name := range more.Guards() {
		if slices.Contains(a.Guards(), name) {
			p.fail("%s has two guards named %s", a.Name, name)
		}
	}
	for _, u := range more.updates {
		if p.base.declares(u.symbol) {
			p.fail("the extension of %s writes %s, which belongs to the base", a.Name, u.symbol.Name)
		}
	}
	a.Params = append(a.Params, more.Params...)
	a.guards = append(a.guards, more.guards...)
	a.updates = append(a.updates, more.updates...)
	a.extended = true
	a.addedParams += len(more.Params)
	a.addedGuards = append(a.addedGuards, more.Guards()...)
	p.compile(a)
}
