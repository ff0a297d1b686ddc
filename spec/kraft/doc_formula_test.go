package kraft

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// This file prints the expressions of docs/protocol.md. It writes rules in place, folds the constants that result, moves
// negations inwards, and leaves out the context.

// term is a printed expression, with the precedence of its outermost operator and the guards that it evaluates.
type term struct {
	text       string
	precedence int
	guards     []string
}

func operand(text string) term { return term{text: text, precedence: token.HighestPrec} }

// within returns the text for an operand of an operator with the given precedence.
func (t term) within(precedence int) string {
	if t.precedence < precedence {
		return "(" + t.text + ")"
	}
	return t.text
}

// not returns the negation of a term that has no operator to invert.
func (t term) not() term {
	switch t.text {
	case "true":
		return operand("false")
	case "false":
		return operand("true")
	}
	return term{"!" + t.within(token.UnaryPrec), token.UnaryPrec, t.guards}
}

var opposite = map[token.Token]token.Token{
	token.LAND: token.LOR, token.LOR: token.LAND, token.EQL: token.NEQ, token.NEQ: token.EQL,
	token.LSS: token.GEQ, token.GEQ: token.LSS, token.GTR: token.LEQ, token.LEQ: token.GTR,
}

// formula prints code of one package. arguments replaces the parameters of a function that is written in place.
type formula struct {
	*subject
	arguments map[types.Object]term
}

func (f formula) text(e ast.Expr) string { return f.term(e, false).text }

// term prints an expression, or its negation.
func (f formula) term(e ast.Expr, negated bool) term {
	switch e := e.(type) {
	case *ast.ParenExpr:
		return f.term(e.X, negated)
	case *ast.UnaryExpr:
		if e.Op == token.NOT {
			return f.term(e.X, !negated)
		}
	case *ast.BinaryExpr:
		return f.binary(e, negated)
	case *ast.CallExpr:
		if guard, condition := f.guard(e); condition != nil {
			t := f.term(condition, negated)
			if negated {
				guard = "not " + guard
			}
			t.guards = append([]string{guard}, t.guards...)
			return t
		}
		if inner, result := f.inPlace(e); result != nil {
			return inner.term(result, negated)
		}
	}
	if negated {
		return f.primary(e).not()
	}
	return f.primary(e)
}

func (f formula) binary(e *ast.BinaryExpr, negated bool) term {
	op, isLogical := e.Op, e.Op == token.LAND || e.Op == token.LOR
	if negated {
		op = opposite[op]
	}
	x, y := f.term(e.X, negated && isLogical), f.term(e.Y, negated && isLogical)
	guards := slices.Concat(x.guards, y.guards)
	if isLogical {
		neutral, decisive := "true", "false"
		if op == token.LOR {
			neutral, decisive = decisive, neutral
		}
		switch {
		case x.text == neutral || y.text == decisive:
			return term{y.text, y.precedence, guards}
		case y.text == neutral || x.text == decisive:
			return term{x.text, x.precedence, guards}
		}
	}
	// Parentheses also go where few readers know Go's precedence: around && within ||, and around operations on sets.
	least, right := op.Precedence(), op.Precedence()+1
	if isLogical {
		right = least
	}
	side := func(t term, least int) string {
		if op == token.LOR && t.precedence == token.LAND.Precedence() {
			return "(" + t.text + ")"
		}
		return t.within(least)
	}
	t := term{side(x, least) + " " + op.String() + " " + side(y, right), op.Precedence(), guards}
	if op == token.AND || op == token.AND_NOT {
		t.precedence = token.LowestPrec
	}
	return t
}

// primary prints an expression without a binary operator or a negation.
func (f formula) primary(e ast.Expr) term {
	switch e := e.(type) {
	case *ast.Ident:
		if argument, ok := f.arguments[f.info.Uses[e]]; ok {
			return argument
		}
		f.use(e)
		return operand(e.Name)
	case *ast.SelectorExpr:
		if name := f.ruleName(e); name != "" {
			return f.ruleValue(name)
		}
		f.use(e.Sel)
		if f.isContext(e.X) {
			return operand(e.Sel.Name)
		}
		return operand(f.term(e.X, false).within(token.HighestPrec) + "." + e.Sel.Name)
	case *ast.CallExpr:
		return f.call(e)
	case *ast.UnaryExpr:
		if e.Op == token.AND { // pointers are noise in a formula
			return f.term(e.X, false)
		}
		return term{text: e.Op.String() + f.term(e.X, false).within(token.UnaryPrec), precedence: token.UnaryPrec}
	case *ast.StarExpr:
		return f.term(e.X, false)
	case *ast.IndexExpr:
		return operand(f.text(e.X) + "[" + f.text(e.Index) + "]")
	case *ast.SliceExpr:
		return operand(f.text(e.X) + "[" + f.optional(e.Low) + ":" + f.optional(e.High) + "]")
	case *ast.KeyValueExpr:
		return operand(f.text(e.Key) + ": " + f.text(e.Value))
	case *ast.CompositeLit:
		return operand(f.optional(e.Type) + "{" + f.list(e.Elts) + "}")
	case *ast.FuncLit:
		body := block{formula: f}
		return operand(strings.Join(braced("func"+f.signature(e.Type, true), body.lines(e.Body.List)), "\n"))
	}
	return operand(f.code(e))
}

func (f formula) optional(e ast.Expr) string {
	if e == nil {
		return ""
	}
	return f.text(e)
}

func (f formula) list(expressions []ast.Expr) string {
	var texts []string
	for _, e := range expressions {
		if !f.isContext(e) {
			texts = append(texts, f.text(e))
		}
	}
	return strings.Join(texts, ", ")
}

func (f formula) call(e *ast.CallExpr) term {
	if name := f.ruleName(e.Fun); name != "" {
		if method, ok := f.rules[name].(*ast.SelectorExpr); ok { // such as (*Replica).EndOffsetForEpoch
			f.use(method.Sel)
			return operand(f.text(e.Args[0]) + "." + method.Sel.Name + "(" + f.list(e.Args[1:]) + ")")
		}
	}
	return operand(f.text(e.Fun) + "(" + f.list(e.Args) + ")")
}

// ruleValue prints a rule that is a constant, or the name of one that is too long to be written in place.
func (f formula) ruleValue(name string) term {
	switch value := f.rules[name].(type) {
	case nil:
		if constant, ok := modelConstants[name]; ok {
			return operand(constant)
		}
		return operand("false")
	case *ast.FuncLit:
		f.useRule(name, value)
		return operand(name)
	case *ast.CompositeLit:
		f.useValue(name, value)
		return operand(name)
	default:
		return f.term(value, false)
	}
}

// modelConstants names the rules that models set, and that therefore have no single value.
var modelConstants = map[string]string{"StaticMayDiscover": "Revision2"}

// guard returns the name and the condition of a call of Require, or a nil condition for another call.
func (f formula) guard(e *ast.CallExpr) (name string, condition ast.Expr) {
	if method(e) != "Require" {
		return "", nil
	}
	return f.code(e.Args[len(e.Args)-2]), e.Args[len(e.Args)-1]
}

func method(e *ast.CallExpr) string {
	if selector, ok := e.Fun.(*ast.SelectorExpr); ok {
		return selector.Sel.Name
	}
	return ""
}

// inPlace returns the expression that replaces a call, if that is of a rule or of shared guards, and only returns a value.
func (f formula) inPlace(e *ast.CallExpr) (formula, ast.Expr) {
	inner, body := f.callee(e)
	if body == nil || len(body.List) != 1 {
		return f, nil
	}
	if only, ok := body.List[0].(*ast.ReturnStmt); ok && len(only.Results) == 1 {
		return inner, only.Results[0]
	}
	return f, nil
}

// callee returns the body of a called rule, or of a helper with guards, and the formula that binds its parameters.
func (f formula) callee(e *ast.CallExpr) (formula, *ast.BlockStmt) {
	var signature *ast.FuncType
	var body *ast.BlockStmt
	if rule, ok := f.rules[f.ruleName(e.Fun)].(*ast.FuncLit); ok {
		signature, body = rule.Type, rule.Body
	} else if selector, ok := e.Fun.(*ast.SelectorExpr); ok {
		if helper := f.declared[f.info.Uses[selector.Sel]]; helper != nil && !helper.Name.IsExported() && f.hasGuards(helper) {
			signature, body = helper.Type, helper.Body
		}
	}
	if body == nil {
		return f, nil
	}
	inner, next := formula{f.subject, map[types.Object]term{}}, 0
	for _, field := range signature.Params.List {
		for _, name := range field.Names {
			if name.Name != "_" {
				inner.arguments[f.info.Defs[name]] = f.term(e.Args[next], false)
			}
			next++
		}
	}
	return inner, body
}

// conjuncts splits a condition, or its negation, into the terms that must all hold. A guard stays in one piece.
func (f formula) conjuncts(e ast.Expr, negated bool) []term {
	switch e := ast.Unparen(e).(type) {
	case *ast.UnaryExpr:
		if e.Op == token.NOT {
			return f.conjuncts(e.X, !negated)
		}
	case *ast.BinaryExpr:
		if e.Op == token.LAND && !negated || e.Op == token.LOR && negated {
			return append(f.conjuncts(e.X, negated), f.conjuncts(e.Y, negated)...)
		}
	case *ast.CallExpr:
		if inner, result := f.inPlace(e); result != nil {
			return inner.conjuncts(result, negated)
		}
	}
	return []term{f.term(e, negated)}
}

// signature prints the parameters that a function uses, and perhaps its results.
func (f formula) signature(t *ast.FuncType, withResults bool) string {
	fields := func(list *ast.FieldList) (texts []string) {
		for _, field := range list.List {
			var names []string
			for _, name := range field.Names {
				if name.Name != "_" {
					names = append(names, name.Name)
				}
			}
			isUnused := len(field.Names) > 0 && len(names) == 0
			if !isUnused && !f.isContext(field.Type) {
				texts = append(texts, strings.TrimSpace(strings.Join(names, ", ")+" "+strings.ReplaceAll(f.code(field.Type), "*", "")))
			}
		}
		return texts
	}
	text := "(" + strings.Join(fields(t.Params), ", ") + ")"
	if !withResults || t.Results == nil || strings.Contains(f.code(t.Results), "contract.Props") {
		return text
	}
	results := strings.Join(fields(t.Results), ", ")
	if strings.Contains(results, " ") {
		results = "(" + results + ")"
	}
	return text + " " + results
}
