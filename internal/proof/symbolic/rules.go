package symbolic

import (
	"cmp"
	"go/ast"
	"go/build"
	"go/constant"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/spec"
)

// The machine reads only the code that an action reaches. The rules in this file keep the rest of the source from
// changing what that code does in a compiled program.

// checkBuild refuses a file that some builds would leave out or read differently.
func (p *Program) checkBuild(source fs.FS, name string, file *ast.File) error {
	for _, group := range file.Comments {
		for _, c := range group.List {
			if strings.HasPrefix(c.Text, "//go:build") || strings.HasPrefix(c.Text, "//go:linkname") {
				return &Refusal{p.position(c), "the directive " + c.Text + ": every build must have the code that is proved"}
			}
		}
	}
	nowhere := build.Context{GOOS: "none", GOARCH: "none", JoinPath: path.Join}
	nowhere.OpenFile = func(name string) (io.ReadCloser, error) { return source.Open(name) }
	if matches, err := nowhere.MatchFile(path.Split(name)); err != nil || !matches {
		return &Refusal{p.position(file), "a file that only some builds have"}
	}
	return nil
}

// checkRules returns the first violation of the other rules in some packages.
func (p *Program) checkRules(source fs.FS, dirs []string) error {
	specification, err := fs.Sub(source, "spec")
	if err != nil {
		return err
	}
	if err := cmp.Or(spec.CheckReviewed(specification), spec.CheckReviewedOfProcesses(specification)); err != nil {
		return &Refusal{kraftDir, "code that it trusts: " + err.Error()}
	}
	for _, dir := range dirs {
		for _, file := range p.files[dir] {
			for n := range ast.Preorder(file) {
				if what := p.forbidden(n); what != "" {
					return &Refusal{p.position(n), what}
				}
			}
		}
	}
	return nil
}

// forbidden describes a node that breaks a rule, or returns "".
func (p *Program) forbidden(n ast.Node) string {
	targets := targetsOf(n)
	switch n := n.(type) {
	case *ast.FuncDecl:
		if n.Recv == nil && n.Name.Name == "init" {
			return "an init function, which could change the table of actions"
		}
		if p.isMissingAction(n) {
			return "the action " + n.Name.Name + ", which the table of actions lacks: run go generate ./spec/kraft"
		}
	case *ast.Ident:
		if p.isUncounted(p.Defs[n]) {
			return "the action " + n.Name + ", which NumActions lacks: run go generate ./spec/kraft"
		}
		if d := p.Defs[n]; d != nil && d.Pkg() != nil && d.Parent() == d.Pkg().Scope() && types.Universe.Lookup(n.Name) != nil {
			return "a second meaning of " + n.Name + ", which would change the code that a digest covers"
		}
	case *ast.RangeStmt:
		targets = []ast.Expr{n.Key, n.Value}

	// The other cases are the ways to get a pointer.
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			targets = []ast.Expr{n.X}
		}
	case *ast.SliceExpr:
		targets = []ast.Expr{n.X}
	case *ast.SelectorExpr:
		if s := p.Selections[n]; s != nil && s.Kind() == types.MethodVal {
			if _, byPointer := s.Obj().(*types.Func).Signature().Recv().Type().Underlying().(*types.Pointer); byPointer {
				targets = []ast.Expr{n.X}
			}
		}
	}
	if slices.ContainsFunc(targets, p.isInTable) {
		return "a change of the table of actions, or a pointer into it"
	}
	return ""
}

// isInTable reports whether an expression may be the table of actions, or a part of it.
func (p *Program) isInTable(e ast.Expr) bool {
	entry := p.table.Type().(*types.Array).Elem()
	for {
		if t := p.TypeOf(e); t != nil && (types.Identical(t, entry) || types.Identical(t, p.table.Type())) {
			return true
		}
		switch part := e.(type) {
		case *ast.ParenExpr:
			e = part.X
		case *ast.IndexExpr:
			e = part.X
		case *ast.SelectorExpr:
			e = part.X
		default:
			return false
		}
	}
}

// isMissingAction reports whether a function is an exported method of Ctx that requires a guard, but has no ActionID.
func (p *Program) isMissingAction(d *ast.FuncDecl) bool {
	ctx := p.kraft.Scope().Lookup("Ctx").Type()
	if !d.Name.IsExported() || method(ctx, d.Name.Name) != p.Defs[d.Name] || p.kraft.Scope().Lookup("Action"+d.Name.Name) != nil {
		return false
	}
	for n := range ast.Preorder(d) {
		if name, ok := n.(*ast.Ident); ok && p.Uses[name] == method(ctx, "Require") {
			return true
		}
	}
	return false
}

// isUncounted reports whether an object is an action of a process that the derived tables do not know yet.
func (p *Program) isUncounted(object types.Object) bool {
	c, ok := object.(*types.Const)
	count := p.packages[composedDir].Scope().Lookup("NumActions").(*types.Const)
	return ok && c != count && c.Type() == count.Type() && constant.Compare(c.Val(), token.GEQ, count.Val())
}
