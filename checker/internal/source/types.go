package source

// This file compares types and objects across packages, by their names.

import (
	"go/types"
	"slices"
	"strings"
)

// fullName identifies a function, a method, or a type or variable of a package. It is empty for anything else.
func fullName(o types.Object) string {
	if f, ok := o.(*types.Func); ok {
		return f.Origin().FullName()
	}
	if o == nil || o.Pkg() == nil || o.Parent() != o.Pkg().Scope() {
		return ""
	}
	return o.Pkg().Path() + "." + o.Name()
}

// typeName returns the name of a named type, or of the one that a pointer points to, or else nil.
func typeName(t types.Type) types.Object {
	if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
		t = pointer.Elem()
	}
	if named, ok := types.Unalias(t).(*types.Named); ok {
		return named.Obj()
	}
	return nil
}

// packageOf returns the import path of an object, or "".
func packageOf(o types.Object) string {
	if o == nil || o.Pkg() == nil {
		return ""
	}
	return o.Pkg().Path()
}

func takesPointer(method *types.Func) bool {
	return is[*types.Pointer](types.Unalias(method.Signature().Recv().Type()))
}

// typeKey is equal for identical types, and for some others. A type parameter is a question mark.
func typeKey(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.TypeParam:
		return "?"
	case *types.Basic:
		return types.Typ[t.Kind()].Name()
	case *types.Named:
		return t.Obj().Name()
	case *types.Map:
		return "map[" + typeKey(t.Key()) + "]" + typeKey(t.Elem())
	case *types.Signature:
		return typeKey(t.Params()) + typeKey(t.Results())
	case *types.Tuple:
		var list strings.Builder
		for v := range t.Variables() {
			list.WriteString(strings.ReplaceAll(typeKey(v.Type()), ",", ";") + ",")
		}
		return "(" + list.String() + ")"
	case interface{ Elem() types.Type }:
		return "*" + typeKey(t.Elem())
	}
	return "_"
}

// mayBeEqual compares two keys. A type parameter may be anything.
func mayBeEqual(a, b string) bool {
	return slices.EqualFunc(strings.Split(a, ","), strings.Split(b, ","), func(a, b string) bool {
		x, _, xIsOpen := strings.Cut(a, "?")
		y, _, yIsOpen := strings.Cut(b, "?")
		return a == b || xIsOpen && strings.HasPrefix(y, x) || yIsOpen && strings.HasPrefix(x, y)
	})
}

// terms returns the underlying type, or for a type parameter those that its constraint lists.
func terms(t types.Type) (list []types.Type) {
	switch u := t.Underlying().(type) {
	case *types.Interface:
		for embedded := range u.EmbeddedTypes() {
			list = append(list, terms(embedded)...)
		}
	case *types.Union:
		for term := range u.Terms() {
			list = append(list, terms(term.Type())...)
		}
	default:
		return []types.Type{u}
	}
	return list
}

// mayBe reports whether a value of some type may have the kind T.
func mayBe[T types.Type](t types.Type) bool {
	return slices.ContainsFunc(terms(t), func(u types.Type) bool { return is[T](u) })
}

// isPlain reports whether a type has a total order in which only identical values tie. Floats have NaN, and two zeros.
func isPlain(t types.Type) bool {
	b, ok := t.Underlying().(*types.Basic)
	return ok && b.Info()&(types.IsInteger|types.IsString) != 0
}

// parts returns a type and all that its values can hold. Of an opaque package's type, that is what its users can get:
// the exported fields and the type arguments.
func (p *program) parts(t types.Type) []types.Type {
	const most = 10_000 // Generic types can expand for ever.
	list, seen := []types.Type{t}, map[types.Type]bool{t: true}
	add := func(more ...types.Type) {
		for _, t := range more {
			if !seen[t] && len(list) < most {
				list, seen[t] = append(list, t), true
			}
		}
	}
	for i := 0; i < len(list); i++ {
		if named, ok := types.Unalias(list[i]).(*types.Named); ok {
			add(slices.Collect(named.TypeArgs().Types())...)
		}
		switch u := list[i].Underlying().(type) {
		case *types.Struct:
			for f := range u.Fields() {
				if f.Exported() || p.packages[packageOf(f)] != nil {
					add(f.Type())
				}
			}
		case *types.Interface:
			add(terms(u)...)
		case *types.Map:
			add(u.Key(), u.Elem())
		case interface{ Elem() types.Type }:
			add(u.Elem())
		}
	}
	return list
}
