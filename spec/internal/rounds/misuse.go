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
// given, where the audit sees that. A step then depends only on the order of the epochs, and none hides in a variable of another type.

// sealedFields has the fields that only primitives may use, with what another use would do.
var sealedFields = map[string]string{
	"Run.Origin": "reads or sets who wrote a record",
	"Log.runs":   "reads the encoding of a log", "Log.n": "reads the encoding of a log",
	"Ctx.onMake": "evades the audit", "Ctx.Trial": "depends on earlier steps",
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
	if misuse := p.misuseOfType(e, parent); misuse != "" {
		return misuse
	}
	return p.misuseOfEpoch(e, parent)
}

func (p *program) misuseOfName(name *ast.Ident, parent ast.Node) string {
	object := p.info.ObjectOf(name)
	if _, isPackage := object.(*types.PkgName); isPackage || name.Name == "_" {
		return ""
	}
	if _, isDefined := p.info.Defs[name]; isDefined && object == nil {
		return "" // the variable of a type switch
	}
	switch object.(type) {
	case *types.Builtin, *types.Label:
		return ""
	}
	if object == nil || strings.Contains(object.Type().String()+object.Type().Underlying().String(), "invalid type") && !isStruct(pointee(object.Type())) {
		used, ok := parent.(*ast.SelectorExpr)
		if !ok || used.Sel != name {
			return "uses " + name.Name + ", which comes from a package that the search by rounds cannot read"
		}
		return "uses " + types.ExprString(used) + ", which the search by rounds cannot read"
	}
	for sealed, misuse := range sealedFields {
		if typeName, field, _ := strings.Cut(sealed, "."); field == name.Name && object == p.field(typeName, field) {
			return misuse
		}
	}
	if p.isGlobal(object) && p.contains(object.Type(), "Epoch") {
		return "keeps an epoch outside the state"
	}
	for argument := range p.info.Instances[name].TypeArgs.Types() {
		if p.hasEpoch(argument) {
			return "passes an epoch to generic code"
		}
		if p.embeds(argument, "Ctx") {
			return "makes a context of its own"
		}
	}
	return ""
}

func (p *program) misuseOfField(e *ast.SelectorExpr, parents []ast.Node) string {
	field, ok := p.info.Uses[e.Sel].(*types.Var)
	if !ok || !field.IsField() {
		return ""
	}
	isConstant := field == p.field("Ctx", field.Name()) || field == p.field("Model", field.Name()) || field == p.field("Rules", field.Name())
	_, hasMethodCall := parents[len(parents)-1].(*ast.SelectorExpr) // which may take the field's address
	switch {
	case isConstant && p.contains(field.Type(), "Epoch"):
		return "keeps an epoch outside the state"
	case field == p.field("Run", "Epoch") && (hasMethodCall || isWritten(e, parents)):
		return "changes the epoch of a record"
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
	switch builtin := p.builtinOf(call); builtin {
	case "", "min", "max", "append", "len", "new":
	case "recover":
		return "recovers from a panic"
	default:
		if slices.ContainsFunc(call.Args, func(arg ast.Expr) bool { return p.hasEpoch(p.info.TypeOf(arg)) }) {
			return "passes an epoch to " + builtin
		}
	}
	return ""
}

func (p *program) misuseInLiteral(e *ast.CompositeLit) string {
	t := pointee(p.info.TypeOf(e))
	if _, isGeneric := types.Unalias(t).(*types.TypeParam); isGeneric {
		return "makes a value of an unknown type"
	}
	if p.embeds(t, "Ctx") {
		return "makes a context of its own"
	}
	for _, element := range e.Elts {
		keyed, hasKey := element.(*ast.KeyValueExpr)
		if p.is(t, "Run") && (!hasKey || types.ExprString(keyed.Key) == "Epoch") || p.is(t, "Log") && !hasKey {
			return "makes a record without ownRun"
		}
	}
	return ""
}

// misuseOfType refuses the values through which code could get at a sealed field.
func (p *program) misuseOfType(e ast.Expr, parent ast.Node) string {
	value := p.info.Types[e]
	if value.Type == nil {
		return ""
	}
	if _, isPointedTo := parent.(*ast.StarExpr); p.embeds(value.Type, "Ctx") && !(value.IsType() && isPointedTo) {
		return "makes a context of its own"
	}
	for _, name := range []string{"Args", "Ctx", "Log", "Run", "actionInfo"} {
		t := pointee(value.Type)
		if isStruct(t) && !p.is(t, name) && types.IdenticalIgnoreTags(t.Underlying(), p.typeNamed(name).Underlying()) {
			return "imitates the type " + name
		}
	}
	return ""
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

func (p *program) typeNamed(name string) types.Type { return p.pkg.Scope().Lookup(name).Type() }

func (p *program) is(t types.Type, name string) bool {
	return t != nil && types.Unalias(t) == p.typeNamed(name)
}

func (p *program) field(typeName, name string) types.Object {
	field, _, _ := types.LookupFieldOrMethod(p.typeNamed(typeName), false, p.pkg, name)
	return field
}

// hasEpoch reports whether a type is Epoch, or holds one other than in a named field.
func (p *program) hasEpoch(t types.Type) bool {
	return p.anyPart(t, "Epoch", func(t types.Type) bool { return !isStruct(t) }, map[types.Type]bool{})
}

// contains reports whether a value of a type can hold or point to one of a named type. A function holds nothing.
func (p *program) contains(t types.Type, name string) bool {
	return p.anyPart(t, name, func(t types.Type) bool {
		_, isFunc := t.Underlying().(*types.Signature)
		return !isFunc
	}, map[types.Type]bool{})
}

// embeds is like contains, but follows no pointer.
func (p *program) embeds(t types.Type, name string) bool {
	return p.anyPart(t, name, func(t types.Type) bool {
		_, isFunc := t.Underlying().(*types.Signature)
		return !isFunc && pointee(t) == t
	}, map[types.Type]bool{})
}

// anyPart reports whether a type or one of its parts is the named one. It looks only into the types that enters accepts.
func (p *program) anyPart(t types.Type, name string, enters func(types.Type) bool, seen map[types.Type]bool) bool {
	if t == nil || p.is(t, name) || seen[t] || !enters(t) {
		return p.is(t, name)
	}
	seen[t] = true
	var parts []types.Type
	switch t := t.Underlying().(type) {
	case *types.Map:
		parts = append(parts, t.Key(), t.Elem())
	case interface{ Elem() types.Type }:
		parts = append(parts, t.Elem())
	case *types.Signature:
		parts = append(parts, t.Params(), t.Results())
	case *types.Tuple:
		for v := range t.Variables() {
			parts = append(parts, v.Type())
		}
	case *types.Struct:
		for field := range t.Fields() {
			parts = append(parts, field.Type())
		}
	}
	return slices.ContainsFunc(parts, func(part types.Type) bool { return p.anyPart(part, name, enters, seen) })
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

func isStruct(t types.Type) bool {
	_, ok := t.Underlying().(*types.Struct)
	return ok
}
