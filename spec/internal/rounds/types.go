package rounds

import (
	"go/types"
	"slices"
)

// This file has the questions that the test of the source asks about types.

// knownTypes has those that the rules name.
var knownTypes = []string{"Args", "Ctx", "Epoch", "Log", "Model", "Msg", "Replica", "Rules", "Run", "actionInfo", "offer"}

func (p *program) typeNamed(name string) types.Type { return p.pkg.Scope().Lookup(name).Type() }

func (p *program) is(t types.Type, name string) bool {
	return t != nil && types.Unalias(t) == p.typeNamed(name)
}

func (p *program) isOneOf(names ...string) func(types.Type) bool {
	return func(t types.Type) bool {
		return slices.ContainsFunc(names, func(name string) bool { return p.is(t, name) })
	}
}

func (p *program) field(typeName, name string) types.Object {
	field, _, _ := types.LookupFieldOrMethod(p.typeNamed(typeName), false, p.pkg, name)
	return field
}

func (p *program) isRulesOrEntry(t types.Type) bool {
	return p.is(t, "Rules") || p.isOneOf(tableEntries...)(t)
}

// leadsToTable reports whether the entry of a table occurs anywhere in a type.
func (p *program) leadsToTable(t types.Type) bool {
	leads, isKnown := p.leadingToTables[t]
	if !isKnown {
		leads = anyPart(t, anywhere, p.isOneOf(tableEntries...))
		p.leadingToTables[t] = leads
	}
	return leads
}

// hasEpoch reports whether a value of a type can hold or point to an epoch.
func (p *program) hasEpoch(t types.Type) bool { return anyPart(t, inData, p.isOneOf("Epoch")) }

// embeds reports whether a value of a type has one of a named type within it.
func (p *program) embeds(t types.Type, name string) bool { return anyPart(t, inValue, p.isOneOf(name)) }

// These select the types into which anyPart looks.
func anywhere(types.Type) bool  { return true }
func inData(t types.Type) bool  { return !has[*types.Signature](t) }
func inValue(t types.Type) bool { return inData(t) && !has[*types.Pointer](t) }

// anyPart reports whether a type or one of its parts is wanted. It looks only into the types that enters accepts.
func anyPart(t types.Type, enters, isWanted func(types.Type) bool) bool {
	for parts, i := []types.Type{t}, 0; i < len(parts); i++ { // the list grows
		switch part := parts[i]; {
		case part == nil:
		case isWanted(part):
			return true
		case enters(part):
			for _, inner := range partsOf(part) {
				if !slices.Contains(parts, inner) {
					parts = append(parts, inner)
				}
			}
		}
	}
	return false
}

func partsOf(t types.Type) (parts []types.Type) {
	switch t := t.Underlying().(type) {
	case *types.Map:
		return []types.Type{t.Key(), t.Elem()}
	case interface{ Elem() types.Type }:
		return []types.Type{t.Elem()}
	case *types.Signature:
		return []types.Type{t.Params(), t.Results()}
	case *types.Tuple:
		for v := range t.Variables() {
			parts = append(parts, v.Type())
		}
	case *types.Struct:
		for field := range t.Fields() {
			parts = append(parts, field.Type())
		}
	}
	return parts
}

// has reports whether the underlying type of t is of some kind.
func has[Kind types.Type](t types.Type) bool {
	_, ok := t.Underlying().(Kind)
	return ok
}

// isPlain reports whether tested code may use a type. The fields behind a pointer count only once they are selected.
func (p *program) isPlain(t types.Type) bool {
	isOpen := func(t types.Type) bool { return !has[*types.Pointer](t) || !has[*types.Struct](pointee(t)) }
	return !anyPart(t, isOpen, func(t types.Type) bool {
		t = types.Unalias(t)
		if isPointer := has[*types.Pointer](t); isPointer && !isOpen(t) {
			t = types.Unalias(pointee(t))
		}
		named, isNamed := t.(*types.Named)
		switch underlying := t.Underlying().(type) {
		case *types.Basic:
			return underlying.Kind() == types.Invalid
		case *types.Struct:
			return !isNamed && p.hasEpoch(t) || isNamed && named.TypeArgs().Len()+named.TypeParams().Len() > 0
		case *types.Array, *types.Slice, *types.Map, *types.Pointer, *types.Signature, *types.Tuple:
			return isNamed && named.TypeArgs().Len()+named.TypeParams().Len() > 0
		}
		return true // an interface, a type parameter or a channel
	})
}

// holdsCode reports whether a value of a type can hold or point to a function.
func holdsCode(t types.Type) bool {
	return anyPart(t, inData, func(t types.Type) bool { return has[*types.Signature](t) || types.IsInterface(t) })
}

// pointee returns the type that t points to, or t if it is no pointer.
func pointee(t types.Type) types.Type {
	if t != nil {
		if pointer, ok := t.Underlying().(*types.Pointer); ok {
			return pointer.Elem()
		}
	}
	return t
}
