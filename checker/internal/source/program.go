package source

// This file parses and type-checks packages when they are first needed, and indexes their syntax.

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// program is the source of a binary, without the standard library, the checker, and what only those import.
// Each package is checked against the compiled form of its imports, so other packages know its objects only by name.
type program struct {
	*types.Info
	config    types.Config
	positions *token.FileSet
	packages  map[string]*pkg // by import path
	files     map[*token.File]*file
	mismatch  func(*listed) error

	parent       map[ast.Node]ast.Node
	declarations map[string][]ast.Node // of packages, by fullName; methods also by their plain name
	methods      map[string][]ast.Node // by the fullName of their type
	closures     []ast.Expr            // function literals, and named functions that are used as values
	mentions     map[types.Object][]*ast.Ident
	values       map[types.Object][]ast.Expr // what is assigned to a variable; nil stands for an unknown value
	graph        *graph                      // nil until a scope is needed
}

type pkg struct {
	*listed
	isLoaded bool
	files    []*file
	// doubt is set if the package could not be read, or may differ from the one that runs.
	doubt error
}

type file struct {
	*ast.File
	pkg  *pkg
	text []byte
}

func newProgram(all map[string]*listed, mismatch func(*listed) error) *program {
	p := &program{
		Info: &types.Info{
			Types: map[ast.Expr]types.TypeAndValue{}, Selections: map[*ast.SelectorExpr]*types.Selection{},
			Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{},
		},
		positions: token.NewFileSet(), packages: map[string]*pkg{}, files: map[*token.File]*file{}, mismatch: mismatch,
		parent: map[ast.Node]ast.Node{}, declarations: map[string][]ast.Node{}, methods: map[string][]ast.Node{},
		mentions: map[types.Object][]*ast.Ident{}, values: map[types.Object][]ast.Expr{},
	}
	p.config.FakeImportC = true
	p.config.Importer = importer.ForCompiler(p.positions, "gc", func(name string) (io.ReadCloser, error) {
		if all[name] == nil {
			return nil, os.ErrNotExist
		}
		return os.Open(all[name].Export)
	})
	var add func(l *listed)
	add = func(l *listed) {
		if l == nil || p.packages[l.ImportPath] != nil || l.isOpaque() {
			return
		}
		p.packages[l.ImportPath] = &pkg{listed: l}
		for _, name := range l.Imports {
			name, _, _ = strings.Cut(name, " ")
			add(all[name])
		}
	}
	for _, l := range all {
		if !l.DepOnly && !strings.HasSuffix(l.ImportPath, ".test") {
			add(l)
		}
	}
	return p
}

// isOpaque reports whether a package is the standard library's or the checker's own.
func (l *listed) isOpaque() bool {
	rest, isChecker := strings.CutPrefix(l.ImportPath+"/", checkerPackage+"/")
	return l.Standard || l.ImportPath == modelPackage || l.DepOnly && isChecker && !strings.HasPrefix(rest, "examples/")
}

// load returns a package, or nil if it is no part of the program.
func (p *program) load(name string) *pkg {
	k := p.packages[name]
	if k != nil && !k.isLoaded {
		k.isLoaded = true
		if k.doubt = p.check(k); k.doubt == nil {
			k.doubt = p.mismatch(k.listed)
		}
	}
	return k
}

func (p *program) loadAll() {
	for _, name := range slices.Sorted(maps.Keys(p.packages)) {
		p.load(name)
	}
}

// firstDoubt returns the doubt of some package that was loaded, or nil.
func (p *program) firstDoubt() error {
	for _, name := range slices.Sorted(maps.Keys(p.packages)) {
		if err := p.packages[name].doubt; err != nil {
			return err
		}
	}
	return nil
}

func (p *program) check(k *pkg) error {
	var files []*file
	var trees []*ast.File
	for _, name := range slices.Concat(k.GoFiles, k.CgoFiles) {
		name = filepath.Join(k.Dir, name)
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		tree, err := parser.ParseFile(p.positions, name, text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		files, trees = append(files, &file{tree, k, text}), append(trees, tree)
	}
	if _, err := p.config.Check(k.ImportPath, p.positions, trees, p.Info); err != nil {
		return err
	}
	k.files = files
	for _, f := range files {
		p.files[p.positions.File(f.Pos())] = f
		ast.PreorderStack(f.File, nil, func(n ast.Node, above []ast.Node) bool {
			if len(above) > 0 {
				p.parent[n] = above[len(above)-1]
			}
			p.indexName(n)
			p.indexValues(n)
			return true
		})
	}
	return nil
}

func (p *program) indexName(n ast.Node) {
	if literal, ok := n.(*ast.FuncLit); ok {
		p.closures = append(p.closures, literal)
	}
	name, ok := n.(*ast.Ident)
	if !ok {
		return
	}
	if o := p.Uses[name]; o != nil {
		p.mentions[o] = append(p.mentions[o], name)
		if e := p.whole(name); is[*types.Func](o) && p.callOf(e) == nil {
			p.closures = append(p.closures, e)
		}
	}
	full, d := fullName(p.Defs[name]), p.parent[name]
	if full == "" || is[*ast.Field](d) { // the method of an interface has no code
		return
	}
	p.declarations[full] = append(p.declarations[full], d)
	if f, ok := p.Defs[name].(*types.Func); ok && f.Signature().Recv() != nil {
		owner := fullName(typeName(f.Signature().Recv().Type()))
		p.declarations[f.Name()], p.methods[owner] = append(p.declarations[f.Name()], d), append(p.methods[owner], d)
	}
}

// indexValues notes each way in which a variable can change.
func (p *program) indexValues(n ast.Node) {
	switch n := n.(type) {
	case *ast.AssignStmt:
		for i, to := range n.Lhs {
			if len(n.Lhs) == len(n.Rhs) && (n.Tok == token.ASSIGN || n.Tok == token.DEFINE) {
				p.assign(to, n.Rhs[i])
			} else {
				p.assign(to, nil)
			}
		}
	case *ast.ValueSpec:
		for i, to := range n.Names {
			if len(n.Names) == len(n.Values) {
				p.assign(to, n.Values[i])
			} else if n.Values != nil {
				p.assign(to, nil)
			}
		}
	case *ast.RangeStmt:
		p.assign(n.Key, nil)
		p.assign(n.Value, nil)
	case *ast.CaseClause: // The variable of a type switch has no definition.
		if s, ok := p.parent[p.parent[n]].(*ast.TypeSwitchStmt); ok {
			for part := range ast.Preorder(n) {
				if name, ok := part.(*ast.Ident); ok && p.Uses[name] != nil && p.Uses[name].Pos() == s.Assign.Pos() {
					p.assign(name, nil)
				}
			}
		}
	case *ast.IncDecStmt:
		p.assign(n.X, nil)
	case *ast.SliceExpr:
		if !is[*types.Slice](p.under(n.X)) {
			p.assign(n.X, nil)
		}
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			p.assign(n.X, nil)
		}
	case *ast.SelectorExpr: // A method may take the address.
		if s := p.Selections[n]; s != nil && s.Kind() == types.MethodVal && takesPointer(s.Obj().(*types.Func)) {
			p.assign(n.X, nil)
		}
	}
}

func (p *program) assign(to, value ast.Expr) {
	switch to := ast.Unparen(to).(type) {
	case *ast.SelectorExpr:
		p.assign(to.X, nil)
	case *ast.IndexExpr:
		if t := p.under(to.X); !is[*types.Slice](t) && !is[*types.Map](t) {
			p.assign(to.X, nil)
		}
	case *ast.Ident:
		if v := p.variable(to); v != nil {
			p.values[v] = append(p.values[v], value)
		}
	}
}

// variable returns the variable that an expression names, or nil.
func (p *program) variable(e ast.Expr) *types.Var {
	name, ok := ast.Unparen(e).(*ast.Ident)
	if !ok {
		return nil
	}
	v, _ := p.ObjectOf(name).(*types.Var)
	return v
}

// knownValues returns all that a variable of a function can hold. It reports false for a parameter, a field and the like.
func (p *program) knownValues(v *types.Var) ([]ast.Expr, bool) {
	if v == nil || v.Kind() != types.LocalVar && v.Kind() != types.ResultVar {
		return nil, false
	}
	return p.values[v], !slices.Contains(p.values[v], nil)
}

// code returns the declarations of a function, a type or a package's variable. It reports false for an opaque package.
func (p *program) code(o types.Object) ([]ast.Node, bool) {
	if o.Pkg() == nil || p.load(o.Pkg().Path()) == nil {
		return nil, false
	}
	return p.declarations[fullName(o)], true
}

// whole returns a name with its qualifier and its type arguments.
func (p *program) whole(name *ast.Ident) (e ast.Expr) {
	e = name
	if s, ok := p.parent[e].(*ast.SelectorExpr); ok && s.Sel == name {
		e = s
	}
	if i, ok := p.parent[e].(*ast.IndexExpr); ok && i.X == e {
		return i
	} else if i, ok := p.parent[e].(*ast.IndexListExpr); ok && i.X == e {
		return i
	}
	return e
}

// callOf returns the call whose function is e, or nil.
func (p *program) callOf(e ast.Expr) *ast.CallExpr {
	if call, ok := p.parent[e].(*ast.CallExpr); ok && call.Fun == e {
		return call
	}
	return nil
}

// named returns the function, builtin or variable that an expression names, or nil.
func (p *program) named(e ast.Expr) types.Object {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return p.Uses[e]
	case *ast.SelectorExpr:
		return p.Uses[e.Sel]
	case *ast.IndexListExpr:
		return p.named(e.X)
	case *ast.IndexExpr:
		if f, ok := p.named(e.X).(*types.Func); ok {
			return f
		}
	}
	return nil
}

// asCall returns a call with the full name of its function, in which package model is "model". The name is empty for
// anything else.
func (p *program) asCall(n ast.Node) (*ast.CallExpr, string) {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return nil, ""
	}
	switch f := p.named(call.Fun).(type) {
	case *types.Builtin:
		return call, f.Name()
	case *types.Func:
		return call, strings.Replace(fullName(f), modelPackage+".", "checker/model.", 1)
	}
	return call, ""
}

// under returns the underlying type of an expression, which is invalid for a part of cgo.
func (p *program) under(e ast.Expr) types.Type {
	if t := p.TypeOf(e); t != nil {
		return t.Underlying()
	}
	return types.Typ[types.Invalid]
}

var moduleVersion = regexp.MustCompile(`@[^/]*`)

// fileOf returns the file of a frame, or nil. With -trimpath, its name begins with the package's import path.
func (p *program) fileOf(frame runtime.Frame) *file {
	dir, base := path.Dir(frame.File), path.Base(frame.File)
	trimmed := moduleVersion.ReplaceAllString(dir, "")
	for name, k := range p.packages {
		name = strings.TrimSuffix(name, "_test")
		isInPackage := dir == filepath.ToSlash(k.Dir) || trimmed == name || dir == "." && name == looseFiles
		if !isInPackage || !slices.Contains(k.GoFiles, base) && !slices.Contains(k.CgoFiles, base) {
			continue
		}
		for _, f := range p.load(k.ImportPath).files {
			if filepath.Base(p.positions.File(f.Pos()).Name()) == base {
				return f
			}
		}
	}
	return nil
}

// nodesAt returns the nodes that cover a part of a line, outer ones first.
func (p *program) nodesAt(f *file, line int) (nodes []ast.Node) {
	ast.Inspect(f.File, func(n ast.Node) bool {
		covers := n != nil && p.line(n.Pos()) <= line && line <= p.line(n.End())
		if covers {
			nodes = append(nodes, n)
		}
		return covers
	})
	return nodes
}

func (p *program) fileAt(n ast.Node) *file { return p.files[p.positions.File(n.Pos())] }

func (p *program) line(at token.Pos) int { return p.positions.Position(at).Line }

func (p *program) place(n ast.Node) string {
	position := p.positions.Position(n.Pos())
	return fmt.Sprintf("%s:%d", filepath.Base(position.Filename), position.Line)
}

func (p *program) text(n ast.Node) string {
	f := p.positions.File(n.Pos())
	return string(p.files[f].text[f.Offset(n.Pos()):f.Offset(n.End())])
}

// function returns the innermost function around a node, or nil.
func (p *program) function(n ast.Node) ast.Node {
	for n = p.parent[n]; n != nil && !is[*ast.FuncLit](n) && !is[*ast.FuncDecl](n); {
		n = p.parent[n]
	}
	return n
}

// declaration returns the function, type or variables of a package in whose declaration a node lies.
func (p *program) declaration(n ast.Node) ast.Node {
	inner := n
	for !is[*ast.File](p.parent[n]) {
		inner, n = n, p.parent[n]
	}
	if is[*ast.GenDecl](n) {
		return inner
	}
	return n
}

func is[T any](v any) bool { _, ok := v.(T); return ok }

func holds(n ast.Node, at token.Pos) bool { return n.Pos() <= at && at < n.End() }
