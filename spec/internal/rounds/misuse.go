package rounds

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// This file has the rules for the source of the protocol. It may copy epochs and compare them with each other or with 0. It may copy
// and compare records, but not read or choose their writers. It gets a new epoch or record only from the context that it was
// given, where the audit sees that. It runs no function that this test cannot find.
// A step then depends only on the order of the epochs, and none hides in a variable of another type.

// sealedFields has the fields that only primitives may use, with what another use would do.
var sealedFields = map[string]string{
	"Run.Origin": "reads or sets who wrote a record",
	"Log.runs":   "reads the encoding of a log", "Log.n": "reads the encoding of a log",
	"Ctx.Trial":   "depends on earlier steps",
	"Args.Epochs": "reads a number of epochs",
}

// misuseIn returns what is wrong with one expression, or "".
func (p *program) misuseIn(e ast.Expr, parents []ast.Node) string {
	parent := parents[len(parents)-1]
	misuse := ""
	switch e := e.(type) {
	case *ast.Ident:
		misuse = p.misuseOfName(e, parent)
	case *ast.SelectorExpr:
		misuse = p.misuseOfField(e, parents)
	case *ast.CallExpr:
		misuse = p.misuseInCall(e)
	case *ast.CompositeLit:
		misuse = p.misuseInLiteral(e)
	}
	if misuse != "" {
		return misuse
	}
	if misuse := p.misuseOfType(e, parents); misuse != "" {
		return misuse
	}
	return p.misuseOfEpoch(e, parent)
}

func (p *program) misuseOfName(name *ast.Ident, parent ast.Node) string {
	object := p.info.ObjectOf(name)
	switch object.(type) {
	case *types.PkgName, *types.Builtin, *types.Label:
		return ""
	}
	if name.Name == "_" {
		return ""
	}
	if object == nil || anyPart(object.Type(), func(t types.Type) bool { return !has[*types.Struct](t) }, isInvalid) {
		if used, ok := parent.(*ast.SelectorExpr); ok && used.Sel == name {
			return "uses " + types.ExprString(used) + ", which the search by rounds cannot read"
		}
		return "uses " + name.Name + ", which the search by rounds cannot read"
	}
	for sealed, misuse := range sealedFields {
		if typeName, field, _ := strings.Cut(sealed, "."); field == name.Name && object == p.field(typeName, field) {
			return misuse
		}
	}
	if p.isGlobal(object) && !slices.Contains(tables, name.Name) && (holdsCode(object.Type()) || anyPart(object.Type(), inData, p.isOneOf("Epoch"))) {
		return "keeps an epoch or a function in a variable of the package"
	}
	if f, ok := object.(*types.Func); ok && f.Signature().Recv() != nil {
		if f != f.Origin() || f.Signature().RecvTypeParams() != nil || types.IsInterface(f.Signature().Recv().Type()) {
			return "calls a method of a generic type or of an interface"
		}
	}
	for argument := range p.info.Instances[name].TypeArgs.Types() {
		switch {
		case p.hasEpoch(argument) && object.Pkg() == p.pkg:
			return "passes an epoch to generic code"
		case holdsCode(argument) && !slices.Contains(readers, name.Name), p.embeds(argument, "Ctx"):
			return "passes a function or a context to generic code"
		}
	}
	return ""
}

// readers has the generic functions of knownImports that may get a table.
var readers = []string{"ContainsFunc", "IndexFunc"}

func (p *program) misuseOfField(e *ast.SelectorExpr, parents []ast.Node) string {
	field, ok := p.info.Uses[e.Sel].(*types.Var)
	if !ok || !field.IsField() {
		return ""
	}
	isConstant := field == p.field("Ctx", field.Name()) || field == p.field("Model", field.Name()) || field == p.field("Rules", field.Name())
	_, hasMethodCall := parents[len(parents)-1].(*ast.SelectorExpr) // which may take the field's address
	switch {
	case isConstant && anyPart(field.Type(), inData, p.isOneOf("Epoch")):
		return "keeps an epoch outside the state"
	case field == p.field("Run", "Epoch") && (hasMethodCall || isWritten(e, parents)):
		return "changes the epoch of a record"
	case holdsCode(field.Type()) && !p.isRulesOrEntry(pointee(p.info.TypeOf(e.X))) && field != p.field("Ctx", "Rules"):
		return "takes a function from a field that is no rule"
	case field == p.field("actionInfo", "local"):
		return "takes another action"
	}
	return ""
}

func (p *program) misuseInCall(call *ast.CallExpr) string {
	callee := p.info.Types[call.Fun]
	if callee.IsType() {
		from := p.info.TypeOf(call.Args[0])
		if from != nil && (p.hasEpoch(callee.Type) || p.hasEpoch(from)) && !types.Identical(callee.Type, from) {
			return "converts between an epoch and another type"
		}
		return ""
	}
	builtin := p.builtinOf(call)
	for _, arg := range call.Args {
		switch t := p.info.TypeOf(arg); {
		case builtin == "make" && p.is(t, "Epoch"):
			return "passes an epoch to make"
		case builtin != "" && builtin != "len" && holdsCode(t):
			return "passes a function to " + builtin
		}
	}
	if builtin == "recover" {
		return "recovers from a panic"
	}
	return ""
}

func (p *program) misuseInLiteral(e *ast.CompositeLit) string {
	t := pointee(p.info.TypeOf(e))
	if t == nil || isGeneric(t) {
		return "makes a value of an unknown type"
	}
	if p.embeds(t, "Ctx") {
		return "makes a context of its own"
	}
	for _, element := range e.Elts {
		keyed, hasKey := element.(*ast.KeyValueExpr)
		if !hasKey && p.isOneOf("Args", "Log", "Run")(t) {
			return "sets fields without naming them"
		}
		if p.is(t, "Run") && types.ExprString(keyed.Key) == "Epoch" {
			return "makes a record without ownRun"
		}
	}
	return ""
}

// misuseOfType refuses the values through which code could get at a sealed field, or run a function that is not tested.
func (p *program) misuseOfType(e ast.Expr, parents []ast.Node) string {
	value := p.info.Types[e]
	t := value.Type
	if t == nil || value.IsBuiltin() {
		return ""
	}
	_, isPointedTo := parents[len(parents)-1].(*ast.StarExpr)
	switch {
	case p.embeds(t, "Ctx") && !(value.IsType() && isPointedTo):
		return "makes a context of its own"
	case !value.IsValue():
	case anyPart(t, inValue, isInvalid):
		return "uses a type that the search by rounds cannot read"
	case anyPart(t, func(t types.Type) bool { return !has[*types.Pointer](t) || !has[*types.Struct](pointee(t)) }, isInterface):
		return "uses an interface"
	case holdsCode(t) && isWritten(e, parents) && !p.mayHoldCode(e, parents):
		return "replaces a function"
	}
	for _, name := range append([]string{"Args", "Ctx", "Log", "Run"}, tableEntries...) {
		if t := pointee(t); has[*types.Struct](t) && !p.is(t, name) && types.IdenticalIgnoreTags(t.Underlying(), p.typeNamed(name).Underlying()) {
			return "imitates the type " + name
		}
	}
	return ""
}

// mayHoldCode reports whether a write can change no table: it sets a local variable or a rule, or only passes through e.
func (p *program) mayHoldCode(e ast.Expr, parents []ast.Node) bool {
	switch parent := parents[len(parents)-1].(type) {
	case *ast.AssignStmt, *ast.RangeStmt:
		name, isName := e.(*ast.Ident)
		rule, isField := e.(*ast.SelectorExpr)
		return isName && !p.isGlobal(p.info.ObjectOf(name)) || isField && p.info.Uses[rule.Sel] == p.field("Rules", rule.Sel.Name)
	case *ast.UnaryExpr: // whatever is written through the pointer is tested where that happens
		return p.isRulesOrEntry(p.info.TypeOf(parent.X))
	}
	return true
}

// misuseOfEpoch returns what is wrong with the use of an expression in its parent, if it is an epoch.
func (p *program) misuseOfEpoch(e ast.Expr, parent ast.Node) string {
	value := p.info.Types[e]
	if !value.IsValue() || !p.is(value.Type, "Epoch") {
		return ""
	}
	isArithmetic := false
	switch parent := parent.(type) {
	case *ast.BinaryExpr:
		isArithmetic = parent.Op.Precedence() != token.EQL.Precedence()
	case *ast.UnaryExpr:
		isArithmetic = parent.Op != token.AND
	case *ast.AssignStmt:
		isArithmetic = parent.Tok != token.ASSIGN && parent.Tok != token.DEFINE
	case *ast.IncDecStmt, *ast.SliceExpr, *ast.IndexExpr:
		isArithmetic = true
	case *ast.RangeStmt:
		isArithmetic = parent.X == e || p.is(p.info.TypeOf(parent.X), "Epoch") || p.info.Types[parent.X].Value != nil
	}
	switch {
	case isArithmetic:
		return "computes with an epoch, which only c.nextEpoch(r) may do"
	case value.Value != nil && constant.Sign(value.Value) != 0:
		return "uses the epoch " + value.Value.String()
	}
	return ""
}

// isWritten reports whether a variable, or a part of it, is assigned to. Taking its address counts as that.
func isWritten(e ast.Expr, parents []ast.Node) bool {
	last := len(parents) - 1
	switch parent := parents[last].(type) {
	case *ast.ParenExpr, *ast.SelectorExpr, *ast.StarExpr:
		return isWritten(parent.(ast.Expr), parents[:last])
	case *ast.IndexExpr:
		return parent.X == e && isWritten(parent, parents[:last])
	case *ast.AssignStmt:
		return slices.Contains(parent.Lhs, e)
	case *ast.RangeStmt:
		return parent.X != e
	case *ast.UnaryExpr:
		return parent.Op == token.AND
	case *ast.IncDecStmt:
		return true
	}
	return false
}
