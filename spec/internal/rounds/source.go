package rounds

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/spec/kraft"
)

// No test with a few values can reveal `Epoch == 7`. So this file reads the source of all that a search calls. Each declaration
// either obeys the rules of misuse.go, or is listed in trusted.go and unchanged.

// roots has the functions that a search calls, and those that give it rules.
var roots = []string{
	"System.Local", "System.Deliver", "System.Network", "System.Route", "System.Observe", "System.ObserveMore", "System.Outline",
	"ViolatedBy", "ViolatedByPair", "Concerns", "contextOf", "CleanRules",
}

var ownMisuse = sync.OnceValue(func() string { return firstMisuse(kraft.Source) })

// firstMisuse returns the first thing in the files of package kraft that the method cannot follow, or "".
func firstMisuse(files fs.FS) string {
	p, err := readProgram(files)
	if err != nil {
		return "the source cannot be read: " + err.Error()
	}
	for _, name := range roots {
		if p.declarations[name] == nil {
			return "the source lacks " + name
		}
		p.reach(name, use{isTrusted: true})
	}
	for _, name := range p.tableUsers {
		if !p.isTrusted(name) {
			p.reach(name, use{})
		}
	}
	for i := 0; i < len(p.reached); i++ { // the list grows
		if misuse := p.test(p.reached[i]); misuse != "" {
			return misuse
		}
	}
	return p.changeOfTrusted()
}

// program is package kraft, with its types.
type program struct {
	positions *token.FileSet
	texts     map[*token.File][]byte
	pkg       *types.Package
	info      types.Info
	// declarations has the functions and variables, by "name" or "Type.name".
	declarations map[string]ast.Node
	// tableUsers lists the declarations that can get at the functions in a table. They are tested, since they could replace one.
	tableUsers []string
	// leadingToTables caches leadsToTable.
	leadingToTables map[types.Type]bool
	reached         []use
	// errors has what could not be typed. The compiler has accepted the files, so each is due to a gap in knownImports.
	errors []types.Error
}

// use is a declaration that a search may run. A trusted one is tested too, as soon as tested code refers to it.
type use struct {
	name      string
	isTrusted bool
}

func readProgram(files fs.FS) (*program, error) {
	p := &program{
		positions: token.NewFileSet(), texts: map[*token.File][]byte{}, declarations: map[string]ast.Node{},
		leadingToTables: map[types.Type]bool{},
	}
	names, err := fs.Glob(files, "*.go")
	if err != nil {
		return nil, err
	}
	var parsed []*ast.File
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, err
		}
		if !isAlwaysCompiled(name, text) {
			return nil, fmt.Errorf("spec/kraft/%s is not plain Go for every system", name)
		}
		file, err := parser.ParseFile(p.positions, "spec/kraft/"+name, text, parser.SkipObjectResolution|parser.ParseComments)
		if err != nil {
			return nil, err
		}
		parsed, p.texts[p.positions.File(file.Pos())] = append(parsed, file), text
	}
	p.info = types.Info{
		Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{},
		Instances: map[*ast.Ident]types.Instance{},
	}
	note := func(err error) { p.errors = append(p.errors, err.(types.Error)) }
	p.pkg, _ = (&types.Config{Importer: knownImports, Error: note}).Check("kraft", p.positions, parsed, &p.info)
	for _, file := range parsed {
		p.addDeclarations(file)
	}
	return p, nil
}

var notPlain = regexp.MustCompile(`//go:(build|linkname)|// *\+build|[\x60"](C|unsafe)[\x60"]\s*[;)\n]`)

// isAlwaysCompiled reports whether the compiler reads a file on every system, and as this test does.
func isAlwaysCompiled(name string, text []byte) bool {
	nowhere := build.Context{OpenFile: func(string) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil }}
	matches, err := nowhere.MatchFile(".", name)
	return err == nil && matches && !notPlain.Match(text)
}

func (p *program) addDeclarations(file *ast.File) {
	add := func(name *ast.Ident, n ast.Node) {
		key := keyOf(p.info.Defs[name])
		if name.Name == "_" || key == "init" { // these names may repeat
			key = fmt.Sprint(path.Base(p.positions.Position(name.Pos()).Filename), " ", len(p.declarations), ".", key)
		}
		p.declarations[key] = n
		for part := range ast.Preorder(n) {
			if name, ok := part.(*ast.Ident); ok && p.info.ObjectOf(name) != nil && p.leadsToTable(p.info.ObjectOf(name).Type()) {
				p.tableUsers = append(p.tableUsers, key)
				break
			}
		}
	}
	for _, declaration := range file.Decls {
		switch d := declaration.(type) {
		case *ast.FuncDecl:
			add(d.Name, d)
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				if v, ok := spec.(*ast.ValueSpec); ok && d.Tok == token.VAR {
					for _, name := range v.Names {
						add(name, v)
					}
				}
			}
		}
	}
}

// keyOf returns the name of a declaration.
func keyOf(object types.Object) string {
	if f, ok := object.(*types.Func); ok && f.Signature().Recv() != nil {
		receiver := types.TypeString(types.Unalias(pointee(f.Origin().Signature().Recv().Type())), func(*types.Package) string { return "" })
		receiver, _, _ = strings.Cut(receiver, "[")
		return receiver + "." + f.Name()
	}
	return object.Name()
}

func (p *program) isGlobal(object types.Object) bool {
	_, isVariable := object.(*types.Var)
	return isVariable && object.Parent() == p.pkg.Scope()
}

// reach notes that a declaration refers to another.
func (p *program) reach(name string, from use) {
	if caller := unused[name]; p.declarations[name] == nil || caller != "" && caller == from.name && (from.isTrusted || slices.Contains(tables, caller)) {
		return
	}
	u := use{name, slices.Contains(primitives, name) || from.isTrusted && p.isTrusted(name)}
	if !slices.Contains(p.reached, u) {
		p.reached = append(p.reached, u)
	}
}

// test returns the first misuse in a declaration, and reaches what it refers to. It skips the arguments of panic, which ends a search.
func (p *program) test(u use) (misuse string) {
	declaration := p.declarations[u.name]
	refuse := func(pos token.Pos, failed string) {
		if at := p.positions.Position(pos); misuse == "" && failed != "" && !u.isTrusted {
			misuse = fmt.Sprintf("%s (%s:%d) %s", u.name[strings.LastIndex(u.name, ".")+1:], at.Filename, at.Line, failed)
		}
	}
	if f, ok := declaration.(*ast.FuncDecl); ok && f.Body == nil {
		refuse(f.Pos(), "has no body")
	}
	var skipped []ast.Node
	ast.PreorderStack(declaration, nil, func(n ast.Node, parents []ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && p.builtinOf(call) == "panic" {
			skipped = append(skipped, n)
			return false
		}
		p.reachFrom(u, n)
		if e, ok := n.(ast.Expr); ok && !u.isTrusted {
			refuse(e.Pos(), p.misuseIn(e, parents))
		}
		return true
	})
	for _, err := range p.errors {
		if has := func(n ast.Node) bool { return n.Pos() <= err.Pos && err.Pos < n.End() }; has(declaration) && !slices.ContainsFunc(skipped, has) {
			refuse(err.Pos, "uses another package in a way that the search by rounds cannot read")
		}
	}
	return misuse
}

func (p *program) reachFrom(u use, n ast.Node) {
	name, ok := n.(*ast.Ident)
	if !ok {
		return
	}
	switch object := p.info.Uses[name].(type) {
	case *types.Func:
		if object.Pkg() == p.pkg {
			p.reach(keyOf(object), u)
		}
	case *types.Var:
		if p.isGlobal(object) {
			p.reach(object.Name(), u)
		}
	}
}

// builtinOf returns the name of the built-in function that a call calls, or "".
func (p *program) builtinOf(call *ast.CallExpr) string {
	if name, ok := ast.Unparen(call.Fun).(*ast.Ident); ok {
		if builtin, ok := p.info.Uses[name].(*types.Builtin); ok {
			return builtin.Name()
		}
	}
	return ""
}
