package kraft

import (
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// subject is a package of the specification, as docs/protocol.md shows it. It tracks the definitions that the printed
// code uses, so that the page has each of them once.
type subject struct {
	*source
	name     string
	info     *types.Info
	declared map[types.Object]*ast.FuncDecl
	// rules has the value of each rule in CleanRules.
	rules map[string]ast.Expr
	// pending lists the definitions that were used. shown holds those that the page has, or leaves out on purpose.
	pending []helper
	shown   map[ast.Node]bool
}

// helper is a function, a long rule or a list that the printed code refers to.
type helper struct {
	name string
	node ast.Node
}

// readSubject reads a package, without its imports. The protocol's own code needs none of their types.
func readSubject(t *testing.T, name string) *subject {
	s := &subject{
		source: readSource(t, filepath.Join("..", name)), name: name,
		info:     &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}},
		declared: map[types.Object]*ast.FuncDecl{}, rules: map[string]ast.Expr{}, shown: map[ast.Node]bool{},
	}
	var files []*ast.File
	for _, file := range s.fileNames() {
		files = append(files, s.files[file])
	}
	config := types.Config{Error: func(error) {}}
	_, _ = config.Check(name, s.positions, files, s.info) // the errors are those of the missing imports
	for _, fn := range s.functions {
		s.declared[s.info.Defs[fn.Name]] = fn
	}
	locals := map[string]ast.Expr{}
	ast.Inspect(s.function("CleanRules").Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			locals[s.code(n.Lhs[0])] = n.Rhs[0]
			return false
		case *ast.KeyValueExpr:
			s.rules[s.code(n.Key)] = n.Value
			if shared := locals[s.code(n.Value)]; shared != nil {
				s.rules[s.code(n.Key)] = shared
			}
			return false
		}
		return true
	})
	return s
}

// typeName returns the name of an expression's type, or of the type that it points to.
func (s *subject) typeName(e ast.Expr) string {
	t := s.info.TypeOf(e)
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	if named, ok := t.(*types.Named); ok {
		return named.Obj().Name()
	}
	return ""
}

// isContext reports whether an expression only gives access to constants, rules or the network.
func (s *subject) isContext(e ast.Expr) bool {
	return slices.Contains([]string{"Ctx", "machine", "Model", "Rules", "Outbox", "Quorum"}, s.typeName(e))
}

// ruleName returns the name of the rule that an expression selects, or "".
func (s *subject) ruleName(e ast.Expr) string {
	if selector, ok := e.(*ast.SelectorExpr); ok && s.typeName(selector.X) == "Rules" {
		return selector.Sel.Name
	}
	return ""
}

func (s *subject) hasGuards(fn *ast.FuncDecl) bool {
	return strings.Contains(s.code(fn.Body), ".Require(")
}

// use notes that printed code refers to a name.
func (s *subject) use(name *ast.Ident) {
	object := s.info.Uses[name]
	if fn := s.declared[object]; fn != nil {
		s.pending = append(s.pending, helper{name.Name, fn})
	} else if v, ok := object.(*types.Var); ok && v.Parent() == v.Pkg().Scope() {
		s.pending = append(s.pending, helper{name.Name, s.initialValue(v.Pos())})
	} else if c, ok := object.(*types.Const); ok && c.Pkg() != nil && c.Type() == types.Typ[types.UntypedInt] {
		s.pending = append(s.pending, helper{name.Name, s.initialValue(c.Pos())})
	}
}

func (s *subject) useRule(name string, rule *ast.FuncLit) {
	s.pending = append(s.pending, helper{name, rule})
}

func (s *subject) useValue(name string, value ast.Expr) {
	s.pending = append(s.pending, helper{name, value})
}

// initialValue returns the expression of the variable or constant that is declared at a position.
func (s *subject) initialValue(at token.Pos) (value ast.Node) {
	ast.Inspect(s.files[s.positions.Position(at).Filename], func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok && spec.Names[0].Pos() == at && len(spec.Values) > 0 {
			value = spec.Values[0]
		}
		return value == nil
	})
	return value
}

// lookUp returns a function by its name, or a method as Type.Name. Methods of the context need no type.
func (s *subject) lookUp(name string) *ast.FuncDecl {
	i := slices.IndexFunc(s.functions, func(fn *ast.FuncDecl) bool { return s.qualified(fn) == name })
	if i < 0 {
		panic("the page's template names " + name + ", which package " + s.name + " lacks")
	}
	return s.functions[i]
}

func (s *subject) qualified(fn *ast.FuncDecl) string {
	if fn.Recv == nil || s.isContext(fn.Recv.List[0].Type) {
		return fn.Name.Name
	}
	return s.typeName(fn.Recv.List[0].Type) + "." + fn.Name.Name
}

// isAction reports whether a function is a step of the protocol.
func (s *subject) isAction(fn *ast.FuncDecl) bool {
	if fn.Recv == nil || s.typeName(fn.Recv.List[0].Type) != "Ctx" {
		return false
	}
	if s.name == "kraft" {
		_, isListed := ActionNamed(fn.Name.Name)
		return isListed
	}
	isPredicate := strings.HasPrefix(fn.Doc.Text(), fn.Name.Name+" reports whether")
	return fn.Name.IsExported() && !isPredicate && fn.Name.Name != "Require"
}

// base returns the name of a node's file, without the directory.
func (s *subject) base(n ast.Node) string { return filepath.Base(s.file(n)) }

// comment returns a function's comment without the rules that it quotes.
func comment(fn *ast.FuncDecl) string {
	text, _, _ := strings.Cut(fn.Doc.Text(), "\nRules:\n")
	return strings.TrimSpace(text)
}

// head prints the name and the parameters of a function.
func (s *subject) head(fn *ast.FuncDecl) string {
	name := fn.Name.Name
	if fn.Recv != nil && !s.isContext(fn.Recv.List[0].Type) {
		receiver := fn.Recv.List[0]
		name = "(" + receiver.Names[0].Name + " " + s.typeName(receiver.Type) + ") " + name
	}
	return name + formula{subject: s}.signature(fn.Type, !s.isAction(fn))
}

// print returns the lines of a definition, and marks it as shown. A helper's comment comes with it.
func (s *subject) print(h helper) []string {
	s.shown[h.node] = true
	b := block{formula: formula{subject: s}}
	switch n := h.node.(type) {
	case *ast.FuncLit:
		return braced("func "+h.name+b.signature(n.Type, true), b.lines(n.Body.List))
	case *ast.FuncDecl:
		b.isAction = s.isAction(n)
		b.isGuarded = b.isAction || s.hasGuards(n)
		body := b.lines(n.Body.List)
		if last := len(body) - 1; last > 0 && body[last] == "return" {
			body = body[:last]
		}
		if b.isAction {
			return slices.Concat([]string{s.head(n) + " {"}, indented(body), []string{"}"})
		}
		return append(commentLines(comment(n)), braced("func "+s.head(n), body)...)
	}
	return []string{h.name + " = " + b.text(h.node.(ast.Expr))}
}

// isOperator reports whether the page only describes a function, because its code concerns the storage of values.
func (s *subject) isOperator(n ast.Node) bool {
	fn, ok := n.(*ast.FuncDecl)
	if !ok || fn.Doc == nil {
		return false
	}
	file := s.base(fn)
	isStorage := strings.HasPrefix(file, "data_") || file == "model_pack.go" || file == "prop_history.go"
	return isStorage || strings.HasPrefix(s.qualified(fn), "Set") && file == "state.go"
}

// helpers returns the definitions that were used and are not shown yet, with those that they use in turn. Operators have
// their own list, and those of extensions wait until withExtensions is set.
func (s *subject) helpers(withExtensions bool) (lines []string) {
	for i := 0; i < len(s.pending); i++ {
		h := s.pending[i]
		if h.node == nil || s.shown[h.node] || s.isOperator(h.node) {
			continue
		}
		fn, isFunction := h.node.(*ast.FuncDecl)
		if isFunction && s.isAction(fn) || !withExtensions && strings.HasPrefix(s.base(h.node), "ext_") {
			continue
		}
		lines = append(append(lines, ""), s.print(h)...)
	}
	return lines
}
