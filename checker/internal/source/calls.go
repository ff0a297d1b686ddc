package source

// This file adds the effects of a call to those of a loop.

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// examined is a function whose effects a loop already has.
type examined struct {
	function  ast.Node
	isInValue bool
}

// readers are the opaque functions that only read their arguments, and call those that are functions.
var readers = strings.Fields(`cmp.Compare cmp.Less cmp.Or maps.Clone maps.Equal maps.Keys maps.Values slices.Clone
	slices.Compare slices.Contains slices.ContainsFunc slices.Equal slices.Index slices.IndexFunc slices.Max slices.Min
	slices.Sorted slices.Values strconv.Itoa strings.Compare strings.Contains strings.HasPrefix strings.HasSuffix
	math/bits.OnesCount checker/model.Count checker/model.Clone checker/model.SetOf`)

// isReader reports whether a function is in that list, or is a method of a Set, Map or Network that gets a copy.
func isReader(function string) bool {
	receivers := []string{"(checker/model.Set[", "(checker/model.Map[", "(checker/model.Network["}
	return slices.Contains(readers, function) || hasPrefixIn(function, receivers)
}

// receiverOf returns x for a call x.f() of a method of x's own type, and otherwise nil.
func (l *loop) receiverOf(call *ast.CallExpr) ast.Expr {
	method, _ := call.Fun.(*ast.SelectorExpr)
	if s := l.Selections[method]; s != nil && s.Kind() == types.MethodVal && len(s.Index()) == 1 {
		return method.X
	}
	return nil
}

// command records a statement that calls an opaque function to change something. It reports false for any other call.
func (l *loop) command(call *ast.CallExpr) bool {
	_, function := l.asCall(call)
	receiver := l.receiverOf(call)
	hasKeyAt := func(i int) bool { return i < len(call.Args) && l.isKey(call.Args[i]) }
	switch function = strings.TrimPrefix(function, "(*checker/model."); {
	case function == "delete":
		form := function
		if hasKeyAt(1) {
			form = ownKey
		}
		l.note(l.mapCell(call.Args[0]), form, true, call)
		l.read(call.Args...)
		return true
	case function == "slices.Sort":
		list := l.variable(call.Args[0])
		return l.isOwnList(list) && l.isLocal(list)
	case receiver == nil:
		return false
	case function == "Outbox[M]).Send" && hasKeyAt(0): // Each iteration has its own link.
		l.read(receiver)
		l.note("the messages of a step", function, true, receiver)
	case mayBe[*types.Pointer](l.under(receiver)):
		return false
	case function == "Set[T]).Add", function == "Set[T]).Remove",
		function == "Map[K, V]).Put" && hasKeyAt(0), function == "Network[M]).Send" && hasKeyAt(1):
		l.touch(receiver, function, true)
	default:
		return false
	}
	l.readDeeply(call.Args...)
	return true
}

func (l *loop) call(call *ast.CallExpr) {
	_, function := l.asCall(call)
	receiver := l.receiverOf(call)
	switch {
	case l.Types[call.Fun].IsType(), function == "len" && !is[*types.Slice](l.under(call.Args[0])):
		if mayBe[*types.Chan](l.under(call.Args[0])) {
			l.refuse(call, "it uses a channel")
		}
		l.readElements(call.Args...)
	case slices.Contains([]string{"len", "min", "max", "make"}, function):
		l.read(call.Args...)
	case isReader(function) && receiver != nil:
		l.readDeeply(receiver)
		l.readDeeply(call.Args...)
	case slices.Contains(readers, function):
		l.readDeeply(call.Args...)
	default:
		l.examine(call.Fun)
		l.read(call.Args...)
	}
}

// readDeeply records all that an opaque function may read through some arguments.
func (l *loop) readDeeply(list ...ast.Expr) {
	for _, e := range list {
		l.readElements(e)
		l.examineIfFunction(e)
		if t := l.TypeOf(e); t != nil {
			for _, part := range l.parts(t)[1:] {
				l.readBehind(part, e)
			}
		}
	}
}

// examineIfFunction adds the effects of e, if it is a function that opaque code calls or a loop ranges over.
// The iterator that a reader returns only reads its arguments again.
func (l *loop) examineIfFunction(e ast.Expr) {
	if _, function := l.asCall(e); mayBe[*types.Signature](l.under(e)) && !isReader(function) {
		defer func(was bool) { l.isInValue = was }(l.isInValue)
		l.isInValue = true
		l.examine(e)
	}
}

// callee returns the declaration or literal of the function that e names, which is nil if that is opaque. It reports
// false if the function is unknown.
func (p *program) callee(e ast.Expr) (code ast.Node, isKnown bool) {
	e = ast.Unparen(e)
	if values, areKnown := p.knownValues(p.variable(e)); areKnown && len(values) == 1 && is[*ast.FuncLit](values[0]) {
		return values[0], true
	}
	f, isNamed := p.named(e).(*types.Func)
	switch {
	case is[*ast.FuncLit](e):
		return e, true
	case !isNamed || isAbstract(f):
		return nil, is[*types.Builtin](p.named(e)) || p.Types[e].IsType()
	}
	if code, _ := p.code(f); len(code) == 1 {
		return code[0], true
	}
	return nil, true
}

// examine adds the effects of the function that e names.
func (l *loop) examine(e ast.Expr) {
	code, _ := l.callee(e)
	var body *ast.BlockStmt
	switch f := code.(type) {
	case *ast.FuncDecl:
		body = f.Body
	case *ast.FuncLit:
		body = f.Body
	}
	if body == nil || holds(code, l.code.Pos()) {
		l.refuse(e, "it calls %s, whose effects are unknown", l.text(e))
		return
	}
	if l.variable(e) != nil {
		l.touch(e, anyRead, false)
	}
	l.readReceiver(e)
	if use := (examined{code, l.isInValue}); !slices.Contains(l.called, use) {
		l.scopes, l.called = append(l.scopes, code), append(l.called, use)
		l.statement(body)
	}
}

// readReceiver records what the call of a method reads before its body runs.
func (l *loop) readReceiver(e ast.Expr) {
	switch instance := ast.Unparen(e).(type) {
	case *ast.IndexExpr:
		e = instance.X
	case *ast.IndexListExpr:
		e = instance.X
	}
	method, _ := ast.Unparen(e).(*ast.SelectorExpr)
	s := l.Selections[method]
	if s == nil {
		return
	}
	takes, has := takesPointer(s.Obj().(*types.Func)), is[*types.Pointer](l.under(method.X))
	switch {
	case s.Kind() != types.MethodVal:
		l.refuse(e, "it calls %s, whose effects are unknown", l.text(e))
	case len(s.Index()) > 1:
		l.readDeeply(method.X)
	case has && !takes:
		l.readElements(method.X)
	case takes && !has:
		l.locate(method.X)
	default:
		l.read(method.X)
	}
}
