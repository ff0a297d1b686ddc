package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"math/rand/v2"
	"slices"
)

// edit is a small change to the source of one function.
type edit struct {
	// Operator names the mutation operator that produced the edit.
	Operator string
	// Where is the edit's file and line, and Func is the edited function.
	Where, Func string
	Old, New    string
	number      int // position in the sample, starting at 1

	// These fields locate the edited function body, from its opening brace, and the changed range, as file offsets.
	file        string
	begin, end  int
	first, last int
	void        bool // the function returns nothing
}

// finder finds the code in one package to which the operators apply.
type finder struct {
	fset    *token.FileSet
	info    *types.Info
	text    func(from, to token.Pos) string
	random  *rand.Rand
	readers map[string][]reader // keyed by the type of the root variable
	fn      *ast.FuncDecl
	edits   []edit
}

// reader is an expression suffix that reads a value from a variable: a selector, or a call without arguments.
type reader struct {
	behind string
	of     types.Type
}

// ignored lists the types and calls that only describe a step and do not affect it.
var ignored = []string{"Guard", "Props", "ActionID", "Action", "sometimes", "Require",
	"recordTruncation", "recordReset", "recordAppend", "recordVoters", "recordBatch"}

// asserts reports whether a statement is an assertion. Assertions are not edited.
func asserts(n ast.Node) bool {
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

func (f *finder) add(operator string, at ast.Node, text string) {
	f.replace(operator, at.Pos(), at.End(), text)
}

func (f *finder) replace(operator string, from, to token.Pos, text string) {
	old := f.text(from, to)
	if old == text {
		return
	}
	p, offset := f.fset.Position(from), func(p token.Pos) int { return f.fset.Position(p).Offset }
	f.edits = append(f.edits, edit{
		Operator: operator, Where: fmt.Sprintf("%s:%d", p.Filename, p.Line), Func: f.fn.Name.Name, Old: old, New: text,
		file: p.Filename, begin: offset(f.fn.Body.Lbrace), end: offset(f.fn.Body.Rbrace), first: p.Offset, last: offset(to), void: f.fn.Type.Results == nil,
	})
}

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

func name(t types.Type) string {
	if p, ok := t.(*types.Pointer); ok {
		t = p.Elem()
	}
	s := types.TypeString(t, func(*types.Package) string { return "" })
	return s
}

// read collects the readers that a function uses, so that they can be substituted elsewhere.
func (f *finder) read(fn *ast.FuncDecl) {
	ast.Inspect(fn.Body, func(n ast.Node) bool {
		e, ok := n.(ast.Expr)
		if !ok || !f.isValue(e) {
			return true
		}
		if root := f.root(e); root != nil && root != e {
			r := reader{f.text(root.End(), e.End()), f.info.TypeOf(e)}
			of := name(f.info.TypeOf(root))
			if !slices.ContainsFunc(f.readers[of], func(x reader) bool { return x.behind == r.behind }) {
				f.readers[of] = append(f.readers[of], r)
			}
		} else if c, ok := f.constant(e); ok {
			r := reader{c, f.info.TypeOf(e)}
			if !slices.ContainsFunc(f.readers[""], func(x reader) bool { return x.behind == r.behind }) {
				f.readers[""] = append(f.readers[""], r)
			}
		}
		return true
	})
}

func (f *finder) isValue(e ast.Expr) bool {
	tv, ok := f.info.Types[e]
	if !ok || !tv.IsValue() {
		return false
	}
	if _, ok := tv.Type.Underlying().(*types.Signature); ok {
		return false
	}
	return !slices.Contains(ignored, name(tv.Type))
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

// pick returns a random reader, other than than, that yields a value of type t.
func (f *finder) pick(of, than string, t types.Type) (string, bool) {
	var list []string
	for _, r := range f.readers[of] {
		if r.behind != than && types.Identical(r.of, t) {
			list = append(list, r.behind)
		}
	}
	if len(list) == 0 {
		return "", false
	}
	return list[f.random.IntN(len(list))], true
}

// variables returns the function's receiver and parameters, except contexts.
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
	of, behind := name(f.info.TypeOf(root)), f.text(root.End(), e.End())
	if root != e {
		if other, ok := f.pick(of, behind, t); ok {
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
		for _, r := range f.readers[name(v.Type())] {
			if types.Identical(r.of, t) {
				others = append(others, v.Name()+r.behind)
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
	f.add("off by one", e, "("+f.text(e.Pos(), e.End())+[]string{"+1)", "-1)"}[f.random.IntN(2)])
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

var other = map[token.Token][2]string{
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
		f.add("half a condition", e, f.text(x.X.Pos(), x.X.End()))
		f.add("half a condition", e, f.text(x.Y.Pos(), x.Y.End()))
		return
	case binary && other[x.Op] != [2]string{}:
		for i, operator := range []string{"strict or not", "turned"} {
			f.replace(operator, x.OpPos, x.OpPos+token.Pos(len(x.Op.String())), other[x.Op][i])
		}
		return
	}
	if call, ok := e.(*ast.CallExpr); ok && f.silent(call) {
		return // the condition is an argument of the call
	}
	if u, ok := e.(*ast.UnaryExpr); ok && u.Op == token.NOT {
		return
	}
	f.add("negated", e, "!("+f.text(e.Pos(), e.End())+")")
}

// silent reports whether a call only records an event.
func (f *finder) silent(call *ast.CallExpr) bool {
	s, ok := call.Fun.(*ast.SelectorExpr)
	return ok && slices.Contains(ignored, s.Sel.Name)
}

// statements deletes a statement, or swaps it with the previous one.
func (f *finder) statements(list []ast.Stmt) {
	for i, s := range list {
		if asserts(s) {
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
				f.replace("old value kept", x.Rhs[k].Pos(), x.Rhs[k].End(), f.text(x.Lhs[k].Pos(), x.Lhs[k].End()))
			}
		case *ast.IncDecStmt:
			f.add("left out", x, "")
		case *ast.ExprStmt:
			if call, ok := x.X.(*ast.CallExpr); ok && f.silent(call) {
				continue
			}
			f.add("left out", x, "")
		default:
			continue
		}
		if i > 0 && !asserts(list[i-1]) {
			before := list[i-1]
			switch before.(type) {
			case *ast.AssignStmt, *ast.ExprStmt, *ast.IncDecStmt:
				f.replace("too early", before.Pos(), s.End(), f.text(s.Pos(), s.End())+"\n"+f.text(before.Pos(), before.End()))
			}
		}
	}
}

// find applies all operators to a function.
func (f *finder) find(fn *ast.FuncDecl) {
	f.fn = fn
	written := map[ast.Expr]bool{}
	ast.Inspect(fn.Body, func(n ast.Node) bool {
		if asserts(n) {
			return false
		}
		switch x := n.(type) {
		case *ast.BlockStmt:
			f.statements(x.List)
		case *ast.CaseClause:
			f.statements(x.Body)
		case *ast.AssignStmt:
			for _, e := range x.Lhs {
				written[e] = true
			}
		case *ast.IncDecStmt:
			written[x.X] = true
		case *ast.RangeStmt:
			written[x.Key], written[x.Value] = true, true
		case *ast.UnaryExpr:
			if x.Op == token.AND {
				written[x.X] = true
			}
		case *ast.CallExpr:
			if s, ok := x.Fun.(*ast.SelectorExpr); ok && len(x.Args) > 0 {
				written[s] = true // a method
			}
		case *ast.CompositeLit:
			for i, e := range x.Elts {
				kv, ok := e.(*ast.KeyValueExpr)
				if !ok {
					continue
				}
				if id, ok := kv.Key.(*ast.Ident); ok {
					written[id] = true
				}
				if _, isFunc := kv.Value.(*ast.FuncLit); isFunc {
					continue
				}
				if _, ok := f.info.TypeOf(x).Underlying().(*types.Struct); !ok {
					continue
				}
				end := kv.End()
				if i+1 < len(x.Elts) {
					end = x.Elts[i+1].Pos()
				} else if f.text(end, end+1) == "," {
					end++
				}
				f.replace("not carried", kv.Pos(), end, "")
			}
		}
		if e, ok := n.(ast.Expr); ok && !written[e] {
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
