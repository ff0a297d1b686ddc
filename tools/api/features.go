package main

import (
	"fmt"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

const module = "github.com/quorate/quorate/"

// api is the exported API of a checkout.
type api struct {
	// features maps each name, field and method to its type.
	features map[string]string
	// resolved maps the name of each type or alias to its spelling in features.
	resolved map[string]string
	// aliases maps the types that users cannot name to an exported alias.
	aliases map[string]string
}

func importable(p *types.Package) bool {
	return p.Name() != "main" && !strings.Contains(p.Path()+"/", "/internal/")
}

func qualified(o types.Object) string {
	if o.Pkg() == nil {
		return o.Name()
	}
	return strings.TrimPrefix(o.Pkg().Path(), module) + "." + o.Name()
}

// load returns the API of the module in a directory.
func load(dir string) (*api, error) {
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes, Dir: dir}, "./...")
	if err != nil {
		return nil, err
	}
	var all []*types.Package
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return nil, p.Errors[0]
		}
		all = append(all, p.Types)
	}
	return describe(all), nil
}

func describe(all []*types.Package) *api {
	a := &api{features: map[string]string{}, resolved: map[string]string{}, aliases: map[string]string{}}
	var objects []types.Object
	for _, p := range all {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() && importable(p) {
				objects = append(objects, o)
			}
		}
	}
	slices.SortFunc(objects, func(x, y types.Object) int { return strings.Compare(qualified(x), qualified(y)) })
	for _, o := range slices.Backward(objects) { // so that the first alias wins
		if named, ok := types.Unalias(o.Type()).(*types.Named); ok && isType(o) {
			a.aliases[qualified(named.Obj())] = qualified(o)
		}
	}
	for _, o := range objects {
		if isType(o) {
			a.addType(qualified(o), o.Type())
		} else {
			a.features[qualified(o)] = a.spell(o.Type())
		}
	}
	return a
}

func isType(o types.Object) bool { _, ok := o.(*types.TypeName); return ok }

func (a *api) addType(name string, t types.Type) {
	a.resolved[name] = a.spell(t)
	if alias, ok := t.(*types.Alias); ok && alias.TypeParams().Len() > 0 {
		a.resolved[name], _, _ = strings.Cut(a.resolved[name], "[") // strip the type parameters, since each use supplies type arguments
	}
	switch u := t.Underlying().(type) {
	case *types.Struct:
		a.features[name] = "struct"
		a.addFields(name, u, 0)
		if types.Comparable(t) {
			a.features[name+" comparable"] = "yes"
		}
	case *types.Interface:
		a.features[name] = "interface"
		// Users can implement an interface without unexported methods, so it must not grow.
		if methods := slices.Collect(u.Methods()); !slices.ContainsFunc(methods, func(m *types.Func) bool { return !m.Exported() }) {
			a.features[name+" methods"] = join(methods, (*types.Func).Name)
		}
	default:
		a.features[name] = a.spell(u)
	}
	for prefix, receiver := range map[string]types.Type{"": t, "*": types.NewPointer(t)} {
		for m := range types.NewMethodSet(receiver).Methods() {
			if m.Obj().Exported() {
				a.features[fmt.Sprintf("(%s%s).%s", prefix, name, m.Obj().Name())] = a.spell(m.Type())
			}
		}
	}
}

// addFields adds the fields of a struct, then those that it promotes.
func (a *api) addFields(name string, s *types.Struct, depth int) {
	for f := range s.Fields() {
		if key := name + "." + f.Name(); f.Exported() && a.features[key] == "" {
			a.features[key] = a.spell(f.Type())
		}
	}
	for f := range s.Fields() {
		t := f.Type()
		if p, ok := t.(*types.Pointer); ok {
			t = p.Elem()
		}
		if embedded, ok := t.Underlying().(*types.Struct); ok && f.Embedded() && depth < 8 {
			a.addFields(name, embedded, depth+1)
		}
	}
}

// spell writes a type without aliases and without the names of parameters.
func (a *api) spell(t types.Type) string {
	variable := func(v *types.Var) string { return a.spell(v.Type()) }
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		o := t.Obj()
		name := qualified(o)
		if o.Pkg() != nil && (!o.Exported() || !importable(o.Pkg())) {
			name = a.aliases[name]
			if name == "" {
				name = "unexported"
			}
		}
		if t.TypeArgs().Len() > 0 {
			name += "[" + join(slices.Collect(t.TypeArgs().Types()), a.spell) + "]"
		}
		return name
	case *types.Basic:
		return types.Typ[t.Kind()].Name()
	case *types.TypeParam:
		return fmt.Sprint("$", t.Index())
	case *types.Pointer:
		return "*" + a.spell(t.Elem())
	case *types.Slice:
		return "[]" + a.spell(t.Elem())
	case *types.Array:
		return "[N]" + a.spell(t.Elem())
	case *types.Map:
		return "map[" + a.spell(t.Key()) + "]" + a.spell(t.Elem())
	case *types.Chan:
		return [...]string{"chan ", "chan<- ", "<-chan "}[t.Dir()] + a.spell(t.Elem())
	case *types.Signature:
		params := join(slices.Collect(t.Params().Variables()), variable)
		if t.Variadic() {
			params += " ..."
		}
		return "func(" + params + ") (" + join(slices.Collect(t.Results().Variables()), variable) + ")"
	case *types.Struct:
		return "struct{" + join(slices.Collect(t.Fields()), func(f *types.Var) string { return f.Name() + " " + variable(f) }) + "}"
	case *types.Interface:
		return "interface{" + join(slices.Collect(t.Methods()), func(m *types.Func) string { return m.Name() + " " + a.spell(m.Type()) }) + "}"
	default:
		return t.String()
	}
}

func join[T any](all []T, text func(T) string) string {
	texts := make([]string, len(all))
	for i, v := range all {
		texts[i] = text(v)
	}
	return strings.Join(texts, ", ")
}
