package source

// This file accepts a list in the order of a map if nothing sees that order: the list is sorted next, or holds the
// arguments of a Choice.

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// appendTo records list = append(list, ...).
func (l *loop) appendTo(list ast.Expr, call *ast.CallExpr) {
	l.read(call.Args[1:]...)
	if call.Ellipsis.IsValid() {
		l.readElements(call.Args[1])
	}
	l.touch(list, "append", true)
	if v := l.variable(list); !l.isLocal(v) && !l.discardsOrder(v) {
		l.refuse(list, "%s gets that order, and is neither sorted next by slices.Sort nor offered by a Choice", v.Name())
	}
}

// isOwnList reports whether a variable only ever holds a slice that it has built itself, so that append overwrites no other.
func (p *program) isOwnList(v *types.Var) bool {
	values, areKnown := p.knownValues(v)
	return areKnown && !slices.ContainsFunc(values, func(e ast.Expr) bool {
		call, function := p.asCall(e)
		return !p.isNew(e) && (function != "append" || p.variable(call.Args[0]) != v)
	})
}

// discardsOrder reports whether nothing sees the order of a list that the loop builds.
func (l *loop) discardsOrder(list *types.Var) bool {
	function := l.function(l.code)
	if !holds(function, list.Pos()) || hasGoto(function) {
		return false
	}
	// isOnlyBuilt reports whether the function does nothing else with the list before some position, but return it.
	isOnlyBuilt := func(until token.Pos) bool {
		return !slices.ContainsFunc(l.mentions[list], func(name *ast.Ident) bool {
			above := l.parent[name]
			if call, f := l.asCall(above); f == "append" && call.Args[0] == name {
				above = l.parent[call]
			}
			a, isAssigned := above.(*ast.AssignStmt)
			isBuilt := isAssigned && len(a.Lhs) == 1 && l.variable(a.Lhs[0]) == list
			return l.function(name) != function || name.Pos() < until && !isBuilt && !is[*ast.ReturnStmt](l.parent[name])
		})
	}
	for s := l.code; s != function; s = l.parent[s] {
		if sort := l.sortAfter(s, list); sort != nil && (is[*ast.RangeStmt](s) || is[*ast.ForStmt](s)) {
			return isOnlyBuilt(sort.Pos()) && !mayJumpOut(s)
		}
	}
	return l.isChooser(function) && isOnlyBuilt(function.End())
}

// discardsOrderOf is discardsOrder for the result of maps.Keys or maps.Values.
func (p *program) discardsOrderOf(iterator *ast.CallExpr) bool {
	list, function := p.asCall(p.parent[iterator])
	if function != "slices.Collect" {
		return function == "slices.Sorted" && isSortable(p.under(list))
	}
	switch next := p.parent[list].(type) {
	case *ast.ReturnStmt: // A deferred function could see a named result.
		defers := contains(p.function(next), func(n ast.Node) bool { return is[*ast.DeferStmt](n) })
		return p.isChooser(p.function(next)) && !defers
	case *ast.AssignStmt:
		return len(next.Lhs) == 1 && p.sortAfter(next, p.variable(next.Lhs[0])) != nil
	}
	_, function = p.asCall(p.parent[list])
	return (function == "slices.Min" || function == "slices.Max") && isSortable(p.under(list))
}

func contains(code ast.Node, is func(ast.Node) bool) bool {
	for n := range ast.Preorder(code) {
		if is(n) {
			return true
		}
	}
	return false
}

func hasGoto(code ast.Node) bool {
	return contains(code, func(n ast.Node) bool { b, ok := n.(*ast.BranchStmt); return ok && b.Tok == token.GOTO })
}

func mayJumpOut(s ast.Node) bool {
	return contains(s, func(n ast.Node) bool {
		b, ok := n.(*ast.BranchStmt)
		return is[*ast.ReturnStmt](n) || ok && b.Label != nil
	})
}

// sortAfter returns the statement after s if it sorts a list by a total order, or else nil.
func (p *program) sortAfter(s ast.Node, list *types.Var) ast.Node {
	block, ok := p.parent[s].(*ast.BlockStmt)
	if !ok || list == nil || !isSortable(list.Type()) {
		return nil
	}
	for i, next := range block.List[1:] {
		if next, ok := next.(*ast.ExprStmt); ok && block.List[i] == s {
			call, function := p.asCall(next.X)
			sorts := function == "slices.Sort" || function == "sort.Ints" || function == "sort.Strings"
			if sorts && p.variable(call.Args[0]) == list {
				return next
			}
		}
	}
	return nil
}

func isSortable(t types.Type) bool {
	list, ok := t.Underlying().(*types.Slice)
	return ok && isPlain(list.Elem())
}

// isChooser reports whether a function is used only to list the arguments of a Choice.
func (p *program) isChooser(function ast.Node) bool {
	isArgument := func(e ast.Node) bool {
		call, name := p.asCall(p.parent[e])
		return name == "checker/model.Choice" && len(call.Args) == 4 && call.Args[2] == e
	}
	var o types.Object
	if f, ok := function.(*ast.FuncDecl); ok && f.Recv == nil && !f.Name.IsExported() {
		o = p.Defs[f.Name]
	} else if a, ok := p.parent[function].(*ast.AssignStmt); ok && a.Tok == token.DEFINE && len(a.Lhs) == 1 {
		o = p.variable(a.Lhs[0])
	}
	hasOtherUse := slices.ContainsFunc(p.mentions[o], func(name *ast.Ident) bool { return !isArgument(name) })
	return isArgument(function) || o != nil && !hasOtherUse
}
