package rounds

import (
	"bytes"
	"cmp"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"maps"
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
	"System.LeaveEpoch", "ViolatedBy", "ViolatedByPair", "Concerns", "contextOf", "CleanRules",
}

var ownMisuse = sync.OnceValue(func() string { return cmp.Or(misuseOfFields(), firstMisuse(kraft.Source)) })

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
	// declarations has all but the constants that are no limits, by "name", "Type.name", "type Name" or "import file path".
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
		Selections: map[*ast.SelectorExpr]*types.Selection{},
	}
	note := func(err error) { p.errors = append(p.errors, err.(types.Error)) }
	p.pkg, _ = (&types.Config{Importer: knownImports, Error: note}).Check("kraft", p.positions, parsed, &p.info)
	for _, name := range knownTypes {
		if declared, ok := p.pkg.Scope().Lookup(name).(*types.TypeName); !ok || declared.IsAlias() {
			return nil, fmt.Errorf("%s is not declared as a type of its own", name)
		}
	}
	for _, file := range parsed {
		p.addDeclarations(file)
	}
	p.findTableUsers()
	return p, nil
}

var notPlain = regexp.MustCompile(strings.Join([]string{
	`//go:(build|linkname)`,
	`// *\+build`,
	`\b(NewAt|SliceAt|UnsafeAddr|UnsafePointer)\b`, // with these, package reflect can write anywhere
	`[\x60"](C|unsafe)[\x60"]\s*[;)\n]`,            // an import
}, "|"))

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
	}
	for _, declaration := range file.Decls {
		switch d := declaration.(type) {
		case *ast.FuncDecl:
			add(d.Name, d)
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				if t, ok := spec.(*ast.TypeSpec); ok {
					p.declarations["type "+t.Name.Name] = t
				} else if imported, ok := spec.(*ast.ImportSpec); ok {
					p.declarations[fmt.Sprint("import ", path.Base(p.positions.Position(d.Pos()).Filename), imported.Path.Value)] = imported
				} else if v := spec.(*ast.ValueSpec); d.Tok == token.VAR {
					for _, name := range v.Names {
						add(name, v)
					}
				} else if strings.HasPrefix(strings.ToLower(v.Names[0].Name), "max") { // a KIP may add other constants to trusted files
					p.declarations["const "+v.Names[0].Name] = v
				}
			}
		}
	}
}

// findTableUsers goes by the name where code has no types, as within a literal of another package.
func (p *program) findTableUsers() {
	leadingNames := map[string]bool{}
	for name, object := range p.info.Defs {
		if object != nil && p.leadsToTable(object.Type()) {
			leadingNames[name.Name] = true
		}
	}
	for _, key := range slices.Sorted(maps.Keys(p.declarations)) {
		if _, isType := p.declarations[key].(*ast.TypeSpec); isType {
			continue
		}
		for n := range ast.Preorder(p.declarations[key]) {
			name, ok := n.(*ast.Ident)
			if ok && leadingNames[name.Name] && (p.info.ObjectOf(name) == nil || p.leadsToTable(p.info.ObjectOf(name).Type())) {
				p.tableUsers = append(p.tableUsers, key)
				break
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
	if caller := unused[name]; p.declarations[name] == nil || caller != "" && caller == from.name {
		return
	}
	u := use{name, slices.Contains(primitives, name) || from.isTrusted && p.isTrusted(name)}
	if !slices.Contains(p.reached, u) {
		p.reached = append(p.reached, u)
	}
}

// test returns the first misuse in a declaration, and reaches what it refers to.
func (p *program) test(u use) (misuse string) {
	declaration := p.declarations[u.name]
	refuse := func(pos token.Pos, failed string) {
		if misuse == "" && failed != "" {
			at := p.positions.Position(pos)
			misuse = fmt.Sprintf("%s (%s:%d) %s", u.name[strings.LastIndex(u.name, ".")+1:], at.Filename, at.Line, failed)
		}
	}
	ast.PreorderStack(declaration, nil, func(n ast.Node, parents []ast.Node) bool {
		if p.isModelError(n, parents) {
			return true // only its arguments count, since the search ends there
		}
		if name, ok := n.(*ast.Ident); ok {
			from := u
			if slices.Contains(tables, u.name) && isInFunction(parents) {
				from.name = "" // a table may list an unused function, but not call it
			}
			p.reachFrom(from, name)
		}
		if !u.isTrusted {
			refuse(n.Pos(), p.misuseIn(n, parents))
		}
		return true
	})
	for _, err := range p.errors {
		if !u.isTrusted && declaration.Pos() <= err.Pos && err.Pos < declaration.End() {
			refuse(err.Pos, "uses another package in a way that the search by rounds cannot read")
		}
	}
	return misuse
}

// isModelError reports whether a node is the inner call in panic(modelError(…)), or the name in it.
func (p *program) isModelError(n ast.Node, parents []ast.Node) bool {
	if name, ok := n.(*ast.Ident); ok {
		call, ok := parents[len(parents)-1].(*ast.CallExpr)
		return ok && call.Fun == name && p.isModelError(call, parents[:len(parents)-1])
	}
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return false
	}
	name, _ := call.Fun.(*ast.Ident)
	outer, ok := parents[len(parents)-1].(*ast.CallExpr)
	return ok && p.builtinOf(outer) == "panic" && name != nil && p.info.Uses[name] == p.pkg.Scope().Lookup("modelError")
}

func (p *program) reachFrom(u use, name *ast.Ident) {
	switch object := p.info.ObjectOf(name).(type) {
	case *types.Func:
		if object.Pkg() == p.pkg && p.info.Defs[name] == nil {
			p.reach(keyOf(object), u)
		}
	case *types.Var:
		if p.isGlobal(object) && p.info.Defs[name] == nil {
			p.reach(object.Name(), u)
		}
	case nil: // trusted code selects from a replica or a message that it has taken out of another package's type
		for _, typeName := range p.pkg.Scope().Names() {
			if method := typeName + "." + name.Name; p.declarations[method] != nil && (p.embeds(p.typeNamed("Replica"), typeName) || p.embeds(p.typeNamed("Msg"), typeName)) {
				p.reach(method, u)
			}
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
