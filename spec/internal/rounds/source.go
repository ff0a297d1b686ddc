package rounds

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/spec/kraft"
)

// No test with a few values can reveal `Epoch == 7`. So this file reads the source of all that a search calls. That may copy epochs,
// compare them with each other or with 0, and add 1 only to enter the next epoch. Its steps then depend only on the order of the
// epochs, and no epoch hides in a variable of another type. Nor may it read who wrote a record.

// roots has the functions that a search calls, and the tables of rules.
var roots = []string{
	"System.Local", "System.Deliver", "System.Network", "System.Route", "System.Observe", "System.ObserveMore", "System.Outline",
	"ViolatedBy", "ViolatedByPair", "Concerns", "contextOf", "CleanRules", "Differences.Apply", "Switches",
}

// exempt has the functions that are not tested, with the reason.
var exempt = map[string]string{
	"System.beyond":      "it applies the limit on epochs, which a round does not have",
	"Ctx.SkipEpochs":     "Model.Check refuses skips-epochs",
	"skips":              "the same",
	"Ctx.RestoreOldDisk": "Model.Check refuses lost disks",
	"Log.pack":           "the logs of a round are too short to be packed",
	"Log.unpack":         "the same",
	"restoreField":       "it only copies the variable that a variant names",
	"mustPack":           "it only names a step",
	"Args.setCount":      "it translates the parameters of recorded steps",
}

// Of other packages, only their names are known, since an installed program has no source of them. So the test follows no
// epoch into one, and permits only those that cannot turn a value into a number or a text.
var harmlessImports = []string{"bits", "cmp", "contract", "iter", "math", "slices", "sort"}

var ownMisuse = sync.OnceValue(func() string { return firstMisuse(kraft.Source) })

// firstMisuse returns the first misuse of an epoch in the files of package kraft, or "".
func firstMisuse(files fs.FS) string {
	p, err := readProgram(files)
	if err != nil {
		return "the source cannot be read: " + err.Error()
	}
	for _, name := range roots {
		if p.declarations[name] == nil {
			return "the source lacks " + name
		}
		p.reach(name)
	}
	p.reach("init")
	for i := 0; i < len(p.reached); i++ { // the list grows
		for _, declaration := range p.declarations[p.reached[i]] {
			if misuse := p.test(p.reached[i], declaration); misuse != "" {
				return misuse
			}
		}
	}
	return ""
}

// program is a package whose own names have types.
type program struct {
	positions *token.FileSet
	pkg       *types.Package
	info      types.Info
	epoch     types.Type
	// declarations has the functions and variables, by "name" or "Type.name". reached lists those that a search may use.
	declarations map[string][]ast.Node
	reached      []string
	// revealing has the names of the fields and methods that yield an epoch or a writer.
	revealing map[string]bool
}

func readProgram(files fs.FS) (*program, error) {
	p := &program{positions: token.NewFileSet(), declarations: map[string][]ast.Node{}, revealing: map[string]bool{"Origin": true}}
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
		file, err := parser.ParseFile(p.positions, "spec/kraft/"+name, text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		parsed = append(parsed, file)
	}
	p.info = types.Info{
		Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{},
		Instances: map[*ast.Ident]types.Instance{},
	}
	// The compiler has accepted these files, so each error is due to the missing imports.
	p.pkg, _ = (&types.Config{Error: func(error) {}}).Check("kraft", p.positions, parsed, &p.info)
	p.epoch = p.pkg.Scope().Lookup("Epoch").Type()
	for _, file := range parsed {
		p.addDeclarations(file)
	}
	for _, object := range p.info.Defs {
		if field, ok := object.(*types.Var); ok && field.IsField() && p.hasEpoch(field.Type()) {
			p.revealing[field.Name()] = true
		} else if method, ok := object.(*types.Func); ok && p.hasEpoch(method.Signature().Results()) {
			p.revealing[method.Name()] = true
		}
	}
	return p, nil
}

func (p *program) addDeclarations(file *ast.File) {
	add := func(name *ast.Ident, n ast.Node) {
		key := keyOf(p.info.Defs[name])
		p.declarations[key] = append(p.declarations[key], n)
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
		receiver := types.TypeString(f.Origin().Signature().Recv().Type(), func(*types.Package) string { return "" })
		return strings.TrimPrefix(receiver, "*") + "." + f.Name()
	}
	return object.Name()
}

func (p *program) reach(name string) {
	if exempt[name] == "" && p.declarations[name] != nil && !slices.Contains(p.reached, name) {
		p.reached = append(p.reached, name)
	}
}

// reachMethods reaches the methods of a name in all types, for a call whose receiver is an interface, or has no known type.
func (p *program) reachMethods(name string) {
	for _, typeName := range p.pkg.Scope().Names() {
		p.reach(typeName + "." + name)
	}
}

// hasEpoch reports whether a type is Epoch, or holds one other than in a named field.
func (p *program) hasEpoch(t types.Type) bool {
	if t == nil || p.isEpoch(t) {
		return t != nil
	}
	switch t := t.Underlying().(type) {
	case *types.Map:
		return p.hasEpoch(t.Key()) || p.hasEpoch(t.Elem())
	case interface{ Elem() types.Type }:
		return p.hasEpoch(t.Elem())
	case *types.Signature:
		return p.hasEpoch(t.Params()) || p.hasEpoch(t.Results())
	case *types.Tuple:
		return slices.ContainsFunc(slices.Collect(t.Variables()), func(v *types.Var) bool { return p.hasEpoch(v.Type()) })
	}
	return false
}

func (p *program) isEpoch(t types.Type) bool { return t != nil && types.Unalias(t) == p.epoch }

// test returns the first misuse in a declaration, and reaches what it refers to. It skips the arguments of panic.
func (p *program) test(name string, declaration ast.Node) (misuse string) {
	ast.PreorderStack(declaration, nil, func(n ast.Node, parents []ast.Node) bool {
		if misuse != "" || p.isCallOf(n, "panic") || p.isNextEpoch(n, parents) {
			return false
		}
		p.reachFrom(n)
		if failed := p.misuseIn(name, n, parents); failed != "" {
			at := p.positions.Position(n.Pos())
			misuse = fmt.Sprintf("%s (%s:%d) %s", name[strings.LastIndex(name, ".")+1:], at.Filename, at.Line, failed)
		}
		return true
	})
	return misuse
}

func (p *program) reachFrom(n ast.Node) {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if t := p.info.TypeOf(n.X); p.info.Uses[n.Sel] == nil && p.importOf(n) == "" || t != nil && types.IsInterface(t) {
			p.reachMethods(n.Sel.Name)
		}
	case *ast.Ident:
		object := p.info.Uses[n]
		if _, isFunc := object.(*types.Func); isFunc || object != nil && object.Parent() == p.pkg.Scope() {
			p.reach(keyOf(object))
		}
	}
}

// importOf returns the name of the package from which an expression selects, or "".
func (p *program) importOf(e ast.Expr) string {
	if s, ok := e.(*ast.SelectorExpr); ok {
		if name, ok := s.X.(*ast.Ident); ok {
			if imported, ok := p.info.Uses[name].(*types.PkgName); ok {
				return imported.Imported().Name()
			}
		}
	}
	return ""
}

// isCallOf reports whether a node calls a function or a method with one of some names.
func (p *program) isCallOf(n ast.Node, names ...string) bool {
	call, ok := n.(*ast.CallExpr)
	return ok && slices.Contains(names, types.ExprString(call.Fun))
}

// isNextEpoch reports whether a node is the sum in c.becomeUnattached(r, r.Election.Epoch+1), or in the Election of c.elect(r, …).
func (p *program) isNextEpoch(n ast.Node, parents []ast.Node) bool {
	sum, ok := n.(*ast.BinaryExpr)
	if !ok || types.ExprString(sum) != "r.Election.Epoch + 1" {
		return false
	}
	for _, parent := range slices.Backward(parents) {
		switch parent := parent.(type) {
		case *ast.KeyValueExpr, *ast.CompositeLit:
		case *ast.CallExpr:
			return p.isCallOf(parent, "c.becomeUnattached", "c.elect") && types.ExprString(parent.Args[0]) == "r"
		default:
			return false
		}
	}
	return false
}

// misuseIn returns what is wrong with one node of a declaration, or "".
func (p *program) misuseIn(name string, n ast.Node, parents []ast.Node) string {
	e, ok := n.(ast.Expr)
	if !ok {
		return ""
	}
	switch e := e.(type) {
	case *ast.SelectorExpr:
		return p.misuseInSelector(name, e, parents)
	case *ast.CallExpr:
		if misuse := p.misuseInCall(e); misuse != "" {
			return misuse
		}
	case *ast.Ident:
		if slices.ContainsFunc(slices.Collect(p.info.Instances[e].TypeArgs.Types()), p.hasEpoch) {
			return "passes an epoch to generic code"
		}
	}
	return p.misuseOfValue(e, parents[len(parents)-1])
}

func (p *program) misuseInSelector(name string, e *ast.SelectorExpr, parents []ast.Node) string {
	imported, object := p.importOf(e), p.info.Uses[e.Sel]
	switch {
	case imported != "" && !slices.Contains(harmlessImports, imported):
		return "uses package " + imported + ", which may turn an epoch into another type"
	case imported == "" && object == nil && p.revealing[e.Sel.Name]:
		return "reads " + e.Sel.Name + " from a result of another package: assign that to a variable with a declared type first"
	case e.Sel.Name == "Origin" && name != "Run.sameRecords": // that compares the epochs too
		return "reads who wrote a record"
	case e.Sel.Name == "Epochs" && p.isEpoch(p.info.TypeOf(e)):
		return "reads a number of epochs"
	}
	return p.misuseOfValue(e, parents[len(parents)-1])
}

func (p *program) misuseInCall(call *ast.CallExpr) string {
	callee := p.info.Types[call.Fun]
	if callee.IsType() {
		from := p.info.TypeOf(call.Args[0])
		if (p.hasEpoch(callee.Type) || p.hasEpoch(from)) && (from == nil || !types.Identical(callee.Type, from)) {
			return "converts between an epoch and another type"
		}
		return ""
	}
	_, isOwn := callee.Type.(*types.Signature)
	if isOwn && !callee.IsBuiltin() || p.isCallOf(call, "min", "max", "append", "len", "new", "cmp.Compare") {
		return ""
	}
	if slices.ContainsFunc(call.Args, func(arg ast.Expr) bool { return p.hasEpoch(p.info.TypeOf(arg)) }) {
		return "passes an epoch to " + types.ExprString(call.Fun)
	}
	return ""
}

// misuseOfValue returns what is wrong with the use of an expression in its parent, if it is an epoch.
func (p *program) misuseOfValue(e ast.Expr, parent ast.Node) string {
	value := p.info.Types[e]
	if !value.IsValue() || !p.isEpoch(value.Type) {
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
		isArithmetic = parent.X == e
	}
	switch {
	case isArithmetic:
		return "computes with an epoch"
	case value.Value != nil && constant.Sign(value.Value) != 0:
		return "uses the epoch " + value.Value.String()
	}
	return ""
}
