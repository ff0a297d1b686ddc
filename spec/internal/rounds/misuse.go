package rounds

import (
	"cmp"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// This file has the rules for the source of the protocol. They permit a small part of Go: no interfaces, generics, channels,
// goroutines or embedded fields, no conversions but those of numbers and texts, and only functions that this test can find.
//
// Such code may copy epochs and compare them with each other or with 0. It may copy and compare records, but not read or choose
// their writers. It gets a new epoch or record only from the context that it was given, where the audit sees that. A step then
// depends only on the order of the epochs, and none hides in a variable of another type.

// sealedFields has the fields that only primitives may use, with what another use would do.
var sealedFields = map[string]string{
	"Run.Origin": "reads or sets who wrote a record",
	"Log.runs":   "reads the encoding of a log", "Log.n": "reads the encoding of a log",
	"Ctx.Trial":   "depends on earlier steps",
	"Args.Epochs": "reads a number of epochs", "Model.Epochs": "reads a number of epochs",
	"actionInfo.local": "takes another action",
}

const unreadable = ", which the search by rounds cannot follow"

// misuseIn returns what is wrong with one node, or "".
func (p *program) misuseIn(n ast.Node, parents []ast.Node) string {
	misuse := ""
	switch n := n.(type) {
	case *ast.FuncDecl:
		if n.Body == nil || n.Type.TypeParams != nil {
			return "is generic, or has no body"
		}
	case *ast.GoStmt, *ast.SelectStmt:
		return "uses goroutines" + unreadable
	case *ast.Ident:
		misuse = p.misuseOfName(n, parents)
	case *ast.SelectorExpr:
		misuse = p.misuseOfSelection(n, parents)
	case *ast.CallExpr:
		misuse = cmp.Or(p.misuseInTable(parents), p.misuseInCall(n))
	case *ast.CompositeLit:
		misuse = p.misuseInLiteral(n)
	}
	if e, ok := n.(ast.Expr); ok && misuse == "" {
		return cmp.Or(p.misuseOfType(e, parents), p.misuseOfEpoch(e, parents[len(parents)-1]))
	}
	return misuse
}

func (p *program) misuseOfName(name *ast.Ident, parents []ast.Node) string {
	object, parent := p.info.ObjectOf(name), parents[len(parents)-1]
	switch object := object.(type) {
	case *types.PkgName, *types.Builtin, *types.Label, *types.Nil:
		return ""
	case *types.Func:
		if object.Pkg() != p.pkg && object.Signature().TypeParams() != nil {
			return "" // one of knownImports; the type of its instance is tested
		}
	}
	if name.Name == "_" && object == nil {
		return ""
	}
	if object == nil || !p.isPlain(object.Type()) {
		if used, ok := parent.(*ast.SelectorExpr); ok && used.Sel == name {
			return "uses " + types.ExprString(used) + unreadable
		}
		return "uses " + name.Name + unreadable
	}
	for sealed, misuse := range sealedFields {
		typeName, field, _ := strings.Cut(sealed, ".")
		_, isKey := parent.(*ast.KeyValueExpr)
		if field == name.Name && object == p.field(typeName, field) && !(isKey && typeName == "actionInfo") {
			return misuse
		}
	}
	isTable := slices.Contains(tables, name.Name)
	switch {
	case !p.isGlobal(object):
	case p.hasEpoch(object.Type()) || holdsCode(object.Type()) && !isTable:
		return "keeps an epoch or a function in a variable of the package"
	case !isTable && isWritten(name, parents):
		return "changes a variable of the package"
	}
	return ""
}

func (p *program) misuseOfSelection(e *ast.SelectorExpr, parents []ast.Node) string {
	selection := p.info.Selections[e]
	if selection == nil {
		return "" // a name in another package
	}
	field := selection.Obj()
	switch {
	case len(selection.Index()) > 1:
		return "selects from an embedded field" + unreadable
	case selection.Kind() != types.FieldVal:
		if receiver := field.(*types.Func).Signature().Recv().Type(); has[*types.Pointer](receiver) && p.is(pointee(receiver), "Epoch") {
			return "calls a method that may change the epoch of a record"
		}
	case field == p.field("Run", "Epoch") && isWritten(e, parents):
		return "changes the epoch of a record"
	case p.is(pointee(selection.Recv()), "Ctx") && field != p.field("Ctx", "Timer") && isWritten(e, parents):
		return "changes the constants or the rules"
	case p.isOneOf(tableEntries...)(pointee(selection.Recv())) && isWritten(e, parents):
		return "replaces a function, or points into a table"
	case holdsCode(field.Type()) && !p.isRulesOrEntry(pointee(selection.Recv())) && field != p.field("Ctx", "Rules"):
		return "takes a function from a field that is no rule"
	}
	return ""
}

// misuseInTable refuses a call that builds an entry of a table, whose functions could then share a variable with other code.
func (p *program) misuseInTable(parents []ast.Node) string {
	variable, ok := parents[0].(*ast.ValueSpec)
	if !ok || isInFunction(parents) {
		return ""
	}
	isTable := func(name *ast.Ident) bool { return slices.Contains(tables, name.Name) }
	if slices.ContainsFunc(variable.Names, isTable) {
		return "calls a function to build a table"
	}
	return ""
}

func isInFunction(parents []ast.Node) bool {
	return slices.ContainsFunc(parents, func(n ast.Node) bool {
		_, ok := n.(*ast.FuncLit)
		return ok
	})
}

func (p *program) misuseInCall(call *ast.CallExpr) string {
	if to := p.info.Types[call.Fun]; to.IsType() {
		from := p.info.TypeOf(call.Args[0])
		switch {
		case from == nil || types.Identical(to.Type, from), p.info.Types[call.Args[0]].IsNil():
		case p.is(to.Type, "Epoch") || p.is(from, "Epoch"):
			return "converts between an epoch and another type"
		case !has[*types.Basic](to.Type) || !has[*types.Basic](from):
			return "converts a value that is neither a number nor a text"
		}
		return ""
	}
	builtin, callee := p.builtinOf(call), types.ExprString(call.Fun)
	if builtin == "recover" {
		return "recovers from a panic"
	}
	for _, arg := range call.Args {
		t := p.info.TypeOf(arg)
		if builtin == "make" && p.is(t, "Epoch") {
			return "passes an epoch to make"
		}
		if builtin != "" && builtin != "len" && t != nil && holdsCode(t) && !p.isModelError(arg, []ast.Node{call}) {
			return "passes a function to " + callee
		}
	}
	return ""
}

func (p *program) misuseInLiteral(e *ast.CompositeLit) string {
	t := pointee(p.info.TypeOf(e))
	switch {
	case t == nil || !p.isPlain(t):
		return "makes a value of a type" + unreadable
	case p.embeds(t, "Ctx"):
		return "makes a context of its own"
	}
	for _, element := range e.Elts {
		keyed, hasKey := element.(*ast.KeyValueExpr)
		if !hasKey && p.isOneOf("Args", "Log", "Model", "Run")(t) {
			return "sets fields without naming them"
		}
		if !hasKey {
			continue
		}
		if key, ok := keyed.Key.(*ast.Ident); ok && p.info.Uses[key] == p.field("Run", "Epoch") { // t may also embed a Run
			return "makes a record without ownRun"
		}
	}
	return ""
}

func (p *program) misuseOfType(e ast.Expr, parents []ast.Node) string {
	value := p.info.Types[e]
	t := value.Type
	if t == nil || value.IsBuiltin() || value.IsNil() {
		return ""
	}
	_, isPointedTo := parents[len(parents)-1].(*ast.StarExpr)
	switch {
	case !p.isPlain(t):
		return "uses a type" + unreadable
	case p.embeds(t, "Ctx") && !(value.IsType() && isPointedTo):
		return "makes a context of its own"
	case p.isImportedAndChangesCode(e), value.IsValue() && holdsCode(t) && isWritten(e, parents) && !p.mayHoldCode(e, parents):
		return "replaces a function"
	}
	return ""
}

// isImportedAndChangesCode reports whether e is a function of another package that could reorder a table.
func (p *program) isImportedAndChangesCode(e ast.Expr) bool {
	selected, ok := e.(*ast.SelectorExpr)
	if !ok || p.info.Selections[selected] != nil || selected.Sel.Name == "IndexFunc" || selected.Sel.Name == "ContainsFunc" {
		return false
	}
	f, ok := p.info.TypeOf(e).(*types.Signature)
	return ok && f.Params().Len() > 0 && has[*types.Slice](f.Params().At(0).Type()) && holdsCode(f.Params().At(0).Type())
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
	case value.Value != nil && types.ExprString(e) != "0" && types.ExprString(e) != "Epoch(0)":
		return "names an epoch by a constant, whose value may come from another package"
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
