package main

// This file has the operators, which propose the edits of a function. README.md lists them. An edit need not compile:
// source.go drops those that do not. A change of the order in which operators draw from their random source gives
// another sample.

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"math/rand/v2"
	"path"
	"slices"
)

// applyOperators returns the edits of some functions, in their order.
func applyOperators(src *source, info *types.Info, functions []*ast.FuncDecl) []edit {
	f := &finder{src: src, info: info, random: rand.New(rand.NewPCG(sampleSeed, 0)), substitutes: map[string][]substitute{}}
	for _, fn := range functions {
		f.collectSubstitutes(fn)
	}
	for _, fn := range functions {
		f.find(fn)
	}
	return f.edits
}

// finder collects the edits of one package.
type finder struct {
	src    *source
	info   *types.Info
	random *rand.Rand // chooses one substitute among several
	// substitutes has the selectors that the package applies to variables of each type. The key "" has its constants.
	substitutes map[string][]substitute
	fn          *ast.FuncDecl // the function being edited
	edits       []edit
}

// substitute is source text that can replace another of the same type: a constant, or a chain of selectors and calls
// without arguments, such as ".Log.End()".
type substitute struct {
	text string
	typ  types.Type // of its value
}

// ignored lists the types and calls that only describe a step and do not affect it.
var ignored = []string{"Guard", "Props", "ActionID", "Action", "sometimes", "Require",
	"recordTruncation", "recordReset", "recordAppend", "recordVoters", "recordBatch"}

// isAssertion reports whether a statement is an assertion. Assertions are not edited.
func isAssertion(n ast.Node) bool {
	if s, ok := n.(*ast.ExprStmt); ok {
		n = s.X
	}
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return false
	}
	s, ok := call.Fun.(*ast.SelectorExpr)
	return ok && s.Sel.Name == "assert"
}

// add proposes to replace a node by some text.
func (f *finder) add(operator string, at ast.Node, text string) {
	f.replace(operator, at.Pos(), at.End(), text)
}

// replace proposes to replace a range by some text, unless that changes nothing.
func (f *finder) replace(operator string, from, to token.Pos, text string) {
	old := f.src.between(from, to)
	if old == text {
		return
	}
	file := f.src.packages.Positions.File(from)
	f.edits = append(f.edits, edit{
		operator: operator, old: old, new: text,
		where: fmt.Sprintf("%s:%d", path.Base(file.Name()), file.Line(from)), function: f.fn.Name.Name,
		file: file.Name(), void: f.fn.Type.Results == nil,
		body:    span{file.Offset(f.fn.Body.Lbrace) + 1, file.Offset(f.fn.Body.Rbrace)},
		changed: span{file.Offset(from), file.Offset(to)},
	})
}

// text returns the source of a node.
func (f *finder) text(n ast.Node) string { return f.src.between(n.Pos(), n.End()) }

// root returns the variable at the start of a chain of selectors and calls without arguments.
func (f *finder) root(e ast.Expr) *ast.Ident {
	for {
		switch x := e.(type) {
		case *ast.Ident:
			if v, ok := f.info.Uses[x].(*types.Var); ok && v.Parent() != nil && v.Parent().Parent() != types.Universe {
				return x
			}
			return nil
		case *ast.SelectorExpr:
			e = x.X
		case *ast.CallExpr:
			if len(x.Args) > 0 {
				return nil
			}
			if _, ok := x.Fun.(*ast.SelectorExpr); !ok {
				return nil
			}
			e = x.Fun
		default:
			return nil
		}
	}
}

// typeName returns the name of a type, or of the type that it points to, without its package.
func typeName(t types.Type) string {
	if p, ok := t.(*types.Pointer); ok {
		t = p.Elem()
	}
	return types.TypeString(t, func(*types.Package) string { return "" })
}

// collectSubstitutes adds the selectors and constants that a function uses.
func (f *finder) collectSubstitutes(fn *ast.FuncDecl) {
	add := func(key, text string, e ast.Expr) {
		if !slices.ContainsFunc(f.substitutes[key], func(s substitute) bool { return s.text == text }) {
			f.substitutes[key] = append(f.substitutes[key], substitute{text, f.info.TypeOf(e)})
		}
	}
	ast.Inspect(fn.Body, func(n ast.Node) bool {
		e, ok := n.(ast.Expr)
		if !ok || !f.isValue(e) {
			return true
		}
		if root := f.root(e); root != nil && root != e {
			add(typeName(f.info.TypeOf(root)), f.src.between(root.End(), e.End()), e)
		} else if name, ok := f.constant(e); ok {
			add("", name, e)
		}
		return true
	})
}

// isValue reports whether an expression is data that can affect a step.
func (f *finder) isValue(e ast.Expr) bool {
	tv, ok := f.info.Types[e]
	if !ok || !tv.IsValue() {
		return false
	}
	if _, ok := tv.Type.Underlying().(*types.Signature); ok {
		return false
	}
	return !slices.Contains(ignored, typeName(tv.Type))
}

// constant returns the name of e if e is a constant of a named type.
func (f *finder) constant(e ast.Expr) (string, bool) {
	id, ok := e.(*ast.Ident)
	if !ok {
		return "", false
	}
	c, ok := f.info.Uses[id].(*types.Const)
	if !ok {
		return "", false
	}
	_, named := c.Type().(*types.Named)
	return id.Name, named
}

// pick returns a random substitute of type t under a key, other than the present text.
func (f *finder) pick(key, present string, t types.Type) (string, bool) {
	var list []string
	for _, r := range f.substitutes[key] {
		if r.text != present && types.Identical(r.typ, t) {
			list = append(list, r.text)
		}
	}
	if len(list) == 0 {
		return "", false
	}
	return list[f.random.IntN(len(list))], true
}

// variables returns the function's receiver and parameters.
func (f *finder) variables() (list []*types.Var) {
	sig := f.info.Defs[f.fn.Name].Type().(*types.Signature)
	if sig.Recv() != nil {
		list = append(list, sig.Recv())
	}
	for v := range sig.Params().Variables() {
		list = append(list, v)
	}
	return list
}

// operands replaces an operand with another field of the same value, another constant, or the same field of another
// value.
func (f *finder) operands(e ast.Expr) {
	t := f.info.TypeOf(e)
	if c, ok := f.constant(e); ok {
		if other, ok := f.pick("", c, t); ok {
			f.add("another constant", e, other)
		}
		return
	}
	root := f.root(e)
	if root == nil {
		return
	}
	key, selectors := typeName(f.info.TypeOf(root)), f.src.between(root.End(), e.End())
	if root != e {
		if other, ok := f.pick(key, selectors, t); ok {
			f.add("another field", e, root.Name+other)
		}
	}
	var others []string
	for _, v := range f.variables() {
		if v.Name() == root.Name || v.Name() == "_" || v.Name() == "" {
			continue
		}
		if root == e && types.Identical(v.Type(), t) {
			others = append(others, v.Name())
		}
		for _, r := range f.substitutes[typeName(v.Type())] {
			if types.Identical(r.typ, t) {
				others = append(others, v.Name()+r.text)
			}
		}
	}
	if len(others) > 0 {
		f.add("of another", e, others[f.random.IntN(len(others))])
	}
}

// offByOne edits signed integers.
func (f *finder) offByOne(e ast.Expr) {
	b, ok := f.info.TypeOf(e).Underlying().(*types.Basic)
	if !ok || b.Info()&types.IsInteger == 0 || b.Info()&types.IsUnsigned != 0 {
		return
	}
	f.add("off by one", e, "("+f.text(e)+[]string{"+1)", "-1)"}[f.random.IntN(2)])
}

// values edits the values that are read.
func (f *finder) values(e ast.Expr) {
	if e == nil || !f.isValue(e) {
		return
	}
	if u, ok := e.(*ast.BasicLit); ok && u.Kind != token.INT {
		return
	}
	f.operands(e)
	f.offByOne(e)
}

// comparisons has, for each comparison, the one of the other strictness and the one of the other direction.
var comparisons = map[token.Token][2]string{
	token.LSS: {"<=", ">"}, token.LEQ: {"<", ">="}, token.GTR: {">=", "<"}, token.GEQ: {">", "<="},
}

// conditions reverses a comparison, changes its strictness, negates a condition, or drops half of it.
func (f *finder) conditions(e ast.Expr) {
	b, ok := f.info.TypeOf(e).Underlying().(*types.Basic)
	if !ok || b.Info()&types.IsBoolean == 0 || f.info.Types[e].Value != nil {
		return
	}
	x, binary := e.(*ast.BinaryExpr)
	switch {
	case binary && (x.Op == token.LAND || x.Op == token.LOR):
		f.add("half a condition", e, f.text(x.X))
		f.add("half a condition", e, f.text(x.Y))
		return
	case binary && comparisons[x.Op] != [2]string{}:
		for i, operator := range []string{"strict or not", "turned"} {
			f.replace(operator, x.OpPos, x.OpPos+token.Pos(len(x.Op.String())), comparisons[x.Op][i])
		}
		return
	}
	if call, ok := e.(*ast.CallExpr); ok && f.isIgnored(call) {
		return // the condition is an argument of the call
	}
	if u, ok := e.(*ast.UnaryExpr); ok && u.Op == token.NOT {
		return
	}
	f.add("negated", e, "!("+f.text(e)+")")
}

// isIgnored reports whether a call only records an event.
func (f *finder) isIgnored(call *ast.CallExpr) bool {
	s, ok := call.Fun.(*ast.SelectorExpr)
	return ok && slices.Contains(ignored, s.Sel.Name)
}

// statements deletes a statement, or swaps it with the previous one.
func (f *finder) statements(list []ast.Stmt) {
	for i, s := range list {
		if isAssertion(s) {
			continue
		}
		switch x := s.(type) {
		case *ast.AssignStmt:
			if x.Tok == token.DEFINE {
				break
			}
			f.add("left out", x, "")
			if n := len(x.Lhs); n > 1 && n == len(x.Rhs) {
				k := f.random.IntN(n)
				f.replace("old value kept", x.Rhs[k].Pos(), x.Rhs[k].End(), f.text(x.Lhs[k]))
			}
		case *ast.IncDecStmt:
			f.add("left out", x, "")
		case *ast.ExprStmt:
			if call, ok := x.X.(*ast.CallExpr); ok && f.isIgnored(call) {
				continue
			}
			f.add("left out", x, "")
		default:
			continue
		}
		if i > 0 && !isAssertion(list[i-1]) {
			before := list[i-1]
			switch before.(type) {
			case *ast.AssignStmt, *ast.ExprStmt, *ast.IncDecStmt:
				f.replace("too early", before.Pos(), s.End(), f.text(s)+"\n"+f.text(before))
			}
		}
	}
}

// fields drops each field of a struct literal, with its comma.
func (f *finder) fields(literal *ast.CompositeLit) {
	if _, ok := f.info.TypeOf(literal).Underlying().(*types.Struct); !ok {
		return
	}
	for i, e := range literal.Elts {
		kv, ok := e.(*ast.KeyValueExpr)
		if !ok {
			continue
		}
		if _, isFunc := kv.Value.(*ast.FuncLit); isFunc {
			continue
		}
		end := kv.End()
		if i+1 < len(literal.Elts) {
			end = literal.Elts[i+1].Pos()
		} else if f.src.between(end, end+1) == "," {
			end++
		}
		f.replace("not carried", kv.Pos(), end, "")
	}
}

// find applies all operators to a function.
func (f *finder) find(fn *ast.FuncDecl) {
	f.fn = fn
	notOperand := map[ast.Expr]bool{} // targets of assignments, methods and keys, which parents mark before they are visited
	ast.Inspect(fn.Body, func(n ast.Node) bool {
		if isAssertion(n) {
			return false
		}
		switch x := n.(type) {
		case *ast.BlockStmt:
			f.statements(x.List)
		case *ast.CaseClause:
			f.statements(x.Body)
		case *ast.AssignStmt:
			for _, e := range x.Lhs {
				notOperand[e] = true
			}
		case *ast.IncDecStmt:
			notOperand[x.X] = true
		case *ast.RangeStmt:
			notOperand[x.Key], notOperand[x.Value] = true, true
		case *ast.UnaryExpr:
			if x.Op == token.AND {
				notOperand[x.X] = true
			}
		case *ast.CallExpr:
			if s, ok := x.Fun.(*ast.SelectorExpr); ok && len(x.Args) > 0 {
				notOperand[s] = true // a method
			}
		case *ast.CompositeLit:
			for _, e := range x.Elts {
				if kv, ok := e.(*ast.KeyValueExpr); ok {
					if key, ok := kv.Key.(*ast.Ident); ok {
						notOperand[key] = true
					}
				}
			}
			f.fields(x)
		}
		if e, ok := n.(ast.Expr); ok && !notOperand[e] {
			if f.isValue(e) {
				f.conditions(e)
				f.values(e)
			}
			if f.root(e) != nil {
				return false // the whole expression is one operand
			}
		}
		return true
	})
}
