package source

// This file finds the declarations whose closures and types a model can have got, so that one test's loop is not
// charged to another test's model. Those are the declarations that the model's own callers mention, directly or not, and
// those that may have left something for them in a package's variable.

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// graph links the declarations of all packages.
type graph struct {
	// uses has what each one mentions, and the methods of a type. users is the reverse.
	uses, users map[ast.Node][]ast.Node
	// writers has those that may store a function or an interface in a variable of the user's own module.
	writers map[ast.Node][]ast.Node
	// setups run without being mentioned.
	setups []ast.Node
}

func (p *program) newGraph() *graph {
	p.loadAll()
	g := &graph{uses: map[ast.Node][]ast.Node{}, users: map[ast.Node][]ast.Node{}, writers: map[ast.Node][]ast.Node{}}
	link := func(from ast.Node, to []ast.Node) {
		g.uses[from] = append(g.uses[from], to...)
		for _, d := range to {
			g.users[d] = append(g.users[d], from)
		}
	}
	for name, declarations := range p.declarations {
		for _, d := range declarations {
			link(d, p.methods[name])
			if f, ok := d.(*ast.FuncDecl); ok && (f.Name.Name == "init" || f.Name.Name == "TestMain") {
				g.setups = append(g.setups, d)
			}
		}
	}
	for o, names := range p.mentions {
		declarations := p.declarations[fullName(o)]
		isShared := declarations != nil && p.isSharedVariable(o)
		if is[*types.Const](o) && declarations != nil { // After iota, a constant has a type that its line does not mention.
			link(declarations[0], p.declarations[fullName(typeName(o.Type()))])
		}
		for i := 0; i < len(names) && declarations != nil; i++ {
			from := p.declaration(names[i])
			link(from, declarations)
			if isShared && !p.isOnlyRead(names[i]) {
				g.writers[declarations[0]] = append(g.writers[declarations[0]], from)
			}
		}
	}
	return g
}

func (p *program) isSharedVariable(o types.Object) bool {
	k := p.packages[packageOf(o)]
	holdsCode := func(t types.Type) bool { return is[*types.Signature](t.Underlying()) || types.IsInterface(t) }
	if name := packageOf(typeName(o.Type())); strings.HasPrefix(name, checkerPackage) && p.packages[name] == nil {
		return false // The checker's options never become a part of a model.
	}
	return is[*types.Var](o) && (k.Module.Main || !k.DepOnly) && slices.ContainsFunc(p.parts(o.Type()), holdsCode)
}

// isOnlyRead reports whether the mention of a variable calls or copies a function or interface, or loops over some.
func (p *program) isOnlyRead(name *ast.Ident) bool {
	e := ast.Expr(name)
	for {
		switch above := p.parent[e].(type) {
		case *ast.SelectorExpr:
			if s := p.Selections[above]; s != nil && s.Kind() != types.FieldVal {
				return false
			}
			e = above
			continue
		case *ast.IndexExpr:
			e = above
			continue
		case *ast.RangeStmt:
			return above.X == e && !mayBe[*types.Pointer](p.under(above.Value))
		case *ast.UnaryExpr:
			return false
		case *ast.AssignStmt:
			if slices.Contains(above.Lhs, e) {
				return false
			}
		}
		t := p.under(e)
		return is[*types.Signature](t) || is[*types.Basic](t) || types.IsInterface(t)
	}
}

// scope returns the declarations that may have contributed to a model. callers were running when it was declared. A stack
// begins with its goroutine, so whatever mentions the outermost callers may have run too.
func (p *program) scope(callers, outermost []ast.Node) map[ast.Node]bool {
	if p.graph == nil {
		p.graph = p.newGraph()
	}
	g, inScope, hasRun := p.graph, map[ast.Node]bool{}, map[ast.Node]bool{}
	var add, addWithUsers func(list []ast.Node)
	add = func(list []ast.Node) {
		for _, d := range list {
			if !inScope[d] {
				inScope[d] = true
				add(g.uses[d])
				addWithUsers(g.writers[d])
			}
		}
	}
	addWithUsers = func(list []ast.Node) {
		for _, d := range list {
			if !hasRun[d] {
				hasRun[d] = true
				addWithUsers(g.users[d])
			}
		}
		add(list)
	}
	add(g.setups)
	add(callers)
	addWithUsers(outermost)
	return inScope
}
