package source

// This file accepts a loop over a Go map if its form shows that any two iterations can be exchanged. With the functions
// that it calls, it must keep two rules:
//
//   - If it writes a cell of memory, all its accesses to that cell have one form, and that form commutes: a sum, an and
//     or an or; the best entry (best.go); a store of one value; a delete; a call of Set.Add or Set.Remove; an access at
//     the loop's own key; or an append to a list whose order is then discarded (lists.go).
//   - If it ends early, it writes nothing else, and all its exits are the same.
//
// Each statement, expression and call that is not listed here refuses the loop. The list is closed: a harmless loop that
// is refused is no bug, and a new form needs random loops in forms_test.go.

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// loop holds the effects of one loop, with those of the functions that it calls.
type loop struct {
	*program
	code ast.Node
	over ast.Expr // the map
	// key and value are nil if the loop has none, or may change it.
	key, value *types.Var
	// scopes has code and the called functions. Each iteration has their variables to itself.
	scopes []ast.Node
	called []examined
	// isInValue is set within an expression. That may be skipped, as in a || b, so it must change nothing.
	isInValue bool

	accesses []access
	exits    []string
	judgement
}

// judgement is the result for a loop.
type judgement struct {
	why string // the first reason for a refusal, or ""
	// noKeys describes the values that an accepted loop needs not to be keys.
	noKeys []string
}

func (l *loop) refuse(at ast.Node, format string, args ...any) {
	if l.why == "" {
		l.why = fmt.Sprintf(format, args...) + " (" + l.place(at) + ")"
	}
}

// judgeRange decides on a loop over the map m.
func (p *program) judgeRange(r *ast.RangeStmt, m, key, value ast.Expr) judgement {
	unchanged := func(e ast.Expr) *types.Var {
		if v := p.variable(e); len(p.values[v]) == 1 {
			return v
		}
		return nil
	}
	l := &loop{program: p, code: r, over: m, key: unchanged(key), value: unchanged(value), scopes: []ast.Node{r}}
	if r.Tok == token.ASSIGN {
		l.refuse(r, "it keeps its last entry")
	}
	l.note(l.mapCell(m), ownKey, false, m)
	l.statement(r.Body)
	return l.verdict()
}

// judgeCall is judgeRange for a function of package maps.
func (p *program) judgeCall(call *ast.CallExpr) judgement {
	_, function := p.asCall(call)
	r, isRanged := p.parent[call].(*ast.RangeStmt)
	switch {
	case function == "maps.DeleteFunc" || function == "maps.EqualFunc":
		l := &loop{program: p, code: call, isInValue: true}
		l.examine(call.Args[len(call.Args)-1])
		if function == "maps.DeleteFunc" {
			l.accesses = append(l.accesses, access{l.mapCell(call.Args[0]), "delete", true, call})
		}
		return l.verdict()
	case isRanged && function == "maps.Values":
		return p.judgeRange(r, call.Args[0], nil, r.Key)
	case isRanged:
		return p.judgeRange(r, call.Args[0], r.Key, r.Value)
	case p.discardsOrderOf(call):
		return judgement{}
	}
	return judgement{why: "slices.Sorted does not sort it at once, as integers or strings"}
}

func (l *loop) verdict() judgement {
	for _, w := range l.accesses {
		switch {
		case !w.isWrite:
			continue
		case w.form == anyWrite:
			l.refuse(w.at, "%s keeps a value that depends on the entry", l.text(w.at))
		case l.exits != nil:
			l.refuse(w.at, "it changes %s, and may end early", l.text(w.at))
		}
		for _, a := range l.accesses {
			// An entry that is deleted and stored again may be visited again. Only a delete is recorded as a call.
			renews := a.isWrite && is[*ast.CallExpr](a.at) != is[*ast.CallExpr](w.at)
			if overlap(a.cell, w.cell) && (a.form != w.form || renews) {
				l.refuse(a.at, "it changes %s, and also uses %s", l.text(w.at), l.text(a.at))
			}
		}
	}
	if len(slices.Compact(l.exits)) > 1 {
		l.refuse(l.code, "it can end in different ways")
	}
	return l.judgement
}

func (l *loop) isLocal(o types.Object) bool {
	return slices.ContainsFunc(l.scopes, func(scope ast.Node) bool { return holds(scope, o.Pos()) })
}

// isFixed reports whether code mentions nothing that an iteration declares.
func (l *loop) isFixed(code ast.Node) bool {
	for n := range ast.Preorder(code) {
		if name, ok := n.(*ast.Ident); ok && l.Uses[name] != nil && l.isLocal(l.Uses[name]) {
			return false
		}
	}
	return true
}

func (l *loop) isKey(e ast.Expr) bool { return l.key != nil && l.variable(e) == l.key }

// isSame compares two expressions of one scope.
func (l *loop) isSame(a, b ast.Expr) bool { return l.text(ast.Unparen(a)) == l.text(ast.Unparen(b)) }

func (l *loop) statements(list ...ast.Stmt) {
	for i := 0; i < len(list); i++ {
		a, ok := list[i].(*ast.AssignStmt)
		isLast := ok && i+1 < len(list) && l.leaves(list[i+1])
		if !isLast || !l.isFixed(a) {
			l.statement(list[i])
			continue
		}
		// In "found = true; break", the assignment happens once, and is a part of the exit.
		l.read(slices.Concat(a.Lhs, a.Rhs)...)
		i++
		l.statement(list[i])
		l.exits[len(l.exits)-1] += ";" + l.text(a)
	}
}

// leaves reports whether a statement ends the loop.
func (l *loop) leaves(s ast.Stmt) bool {
	b, ok := s.(*ast.BranchStmt)
	switch {
	case l.function(s) != l.function(l.code):
		return false
	case !ok:
		return is[*ast.ReturnStmt](s)
	case b.Label != nil:
		label := l.Uses[b.Label]
		isOwn := is[*ast.LabeledStmt](l.parent[l.code]) && label.Pos() == l.parent[l.code].Pos()
		return !l.isLocal(label) && (b.Tok != token.CONTINUE || !isOwn)
	}
	target := ast.Node(b)
	for !is[*ast.RangeStmt](target) && !is[*ast.ForStmt](target) && !is[*ast.SwitchStmt](target) {
		target = l.parent[target]
	}
	return b.Tok == token.BREAK && target == l.code
}

func (l *loop) exit(s ast.Stmt) {
	if l.leaves(s) {
		l.exits = append(l.exits, l.text(s))
		if !l.isFixed(s) {
			l.refuse(s, "it returns the first entry that fits")
		}
	}
}

func (l *loop) statement(s ast.Stmt) {
	switch s := s.(type) {
	case nil, *ast.EmptyStmt:
	case *ast.BlockStmt:
		l.statements(s.List...)
	case *ast.LabeledStmt:
		l.statement(s.Stmt)
	case *ast.DeclStmt:
		for _, spec := range s.Decl.(*ast.GenDecl).Specs {
			if spec, ok := spec.(*ast.ValueSpec); ok {
				l.read(spec.Values...)
			}
		}
	case *ast.IfStmt:
		l.statement(s.Init)
		if !l.takesBest(s) {
			l.read(s.Cond)
			l.statements(s.Body, s.Else)
		}
	case *ast.SwitchStmt:
		l.read(s.Tag)
		l.statements(s.Init, s.Body)
	case *ast.CaseClause:
		l.read(s.List...)
		l.statements(s.Body...)
	case *ast.ForStmt:
		l.read(s.Cond)
		l.statements(s.Init, s.Post, s.Body)
	case *ast.RangeStmt:
		if s.Tok == token.ASSIGN || mayBe[*types.Chan](l.under(s.X)) {
			l.refuse(s, "it has a loop of an unknown form")
		}
		l.readElements(s.X)
		l.examineIfFunction(s.X)
		l.statement(s.Body)
	case *ast.ReturnStmt:
		l.read(s.Results...)
		l.exit(s)
	case *ast.BranchStmt:
		if s.Tok == token.GOTO {
			l.refuse(s, "it has a goto")
		}
		l.exit(s)
	case *ast.IncDecStmt:
		l.update(s.X, token.ADD)
	case *ast.AssignStmt:
		l.assignments(s)
	case *ast.ExprStmt:
		if call, ok := s.X.(*ast.CallExpr); !ok {
			l.read(s.X)
		} else if !l.command(call) {
			l.call(call)
		}
	default:
		l.refuse(s, "it has a statement of an unknown form")
	}
}

func (l *loop) assignments(s *ast.AssignStmt) {
	switch {
	case len(s.Lhs) != len(s.Rhs) || s.Tok == token.DEFINE: // In n := n + 1, the two names differ.
		l.read(s.Rhs...)
		for _, to := range s.Lhs {
			l.touch(to, anyWrite, true)
		}
	case s.Tok != token.ASSIGN:
		l.read(s.Rhs[0])
		l.update(s.Lhs[0], s.Tok-token.ADD_ASSIGN+token.ADD)
	default:
		for i, to := range s.Lhs {
			l.assignment(to, ast.Unparen(s.Rhs[i]))
		}
	}
}

func (l *loop) assignment(to, from ast.Expr) {
	call, function := l.asCall(from)
	binary, _ := from.(*ast.BinaryExpr)
	isTarget := func(e ast.Expr) bool { return l.isSame(e, to) }
	switch {
	case binary != nil && isTarget(binary.X):
		l.read(binary.Y)
		l.update(to, binary.Op)
	case (function == "min" || function == "max") && isPlain(l.under(to)) && slices.ContainsFunc(call.Args, isTarget):
		l.read(slices.DeleteFunc(slices.Clone(call.Args), isTarget)...)
		l.touch(to, function, true)
	case function == "append" && l.isOwnList(l.variable(to)):
		l.appendTo(to, call)
	case l.isFixed(from):
		l.read(from)
		if t := l.Types[from]; t.Value != nil {
			l.touch(to, fmt.Sprint("= ", t.Type, t.Value.ExactString()), true)
		} else { // A name may mean something else in another function.
			l.touch(to, fmt.Sprint("= ", l.text(from), l.function(from).Pos()), true)
		}
	default:
		l.read(from)
		l.touch(to, anyWrite, true)
	}
}

// update records to = to op x. Integers wrap around, so their sum commutes, unlike that of floats or strings.
func (l *loop) update(to ast.Expr, op token.Token) {
	if op == token.SUB {
		op = token.ADD
	}
	form := anyWrite
	t, ok := l.under(to).(*types.Basic)
	commutes := slices.Contains([]token.Token{token.ADD, token.OR, token.AND, token.LOR, token.LAND}, op)
	if ok && commutes && t.Info()&(types.IsInteger|types.IsBoolean) != 0 {
		form = op.String()
	}
	l.touch(to, form, true)
}

// read records the evaluation of some expressions, of which any may be nil.
func (l *loop) read(list ...ast.Expr) {
	defer func(was bool) { l.isInValue = was }(l.isInValue)
	l.isInValue = true
	for _, e := range list {
		if t := l.Types[e]; e == nil || t.Value != nil || t.IsType() {
			continue
		}
		if is[*ast.FuncLit](e) || is[*types.Func](l.named(e)) {
			l.examine(e)
			continue
		}
		switch e := e.(type) {
		case *ast.Ident, *ast.SelectorExpr, *ast.IndexExpr, *ast.StarExpr:
			l.touch(e, anyRead, false)
		case *ast.ParenExpr:
			l.read(e.X)
		case *ast.BinaryExpr:
			l.read(e.X, e.Y)
		case *ast.UnaryExpr:
			if e.Op == token.ARROW {
				l.refuse(e, "it receives from a channel")
			}
			l.read(e.X)
		case *ast.SliceExpr:
			l.read(e.X, e.Low, e.High, e.Max)
		case *ast.TypeAssertExpr:
			l.read(e.X)
		case *ast.CompositeLit:
			l.read(e.Elts...)
		case *ast.KeyValueExpr:
			if !is[*types.Struct](l.under(l.parent[e].(ast.Expr))) {
				l.read(e.Key)
			}
			l.read(e.Value)
		case *ast.CallExpr:
			l.call(e)
		default:
			l.refuse(e, "it has an expression of an unknown form")
		}
	}
}
