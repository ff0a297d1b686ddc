package tables

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
)

// source is a parsed package, without its tests and generated files.
type source struct {
	positions *token.FileSet
	text      texts
	parsed    []*ast.File
	// functions lists all functions. byName has them as "name", or as "Type.name" if they are methods.
	functions []*ast.FuncDecl
	byName    map[string]*ast.FuncDecl
	// rules has the code of each rule, by the name of its field in Rules.
	rules    map[string]ast.Node
	mistakes []error
}

// parse parses the hand-written files of a directory, and some further files.
func (t texts) parse(dir string, more ...string) (*source, error) {
	s := &source{positions: token.NewFileSet(), text: t, byName: map[string]*ast.FuncDecl{}, rules: map[string]ast.Node{}}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(t)), func(name string) bool {
		return path.Dir(name) != dir || strings.HasSuffix(name, "_derived.go")
	})
	for _, name := range append(names, more...) {
		file, err := parser.ParseFile(s.positions, "spec/"+name, t[name], parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		s.add(file)
	}
	return s, nil
}

func (s *source) add(file *ast.File) {
	s.parsed = append(s.parsed, file)
	for _, declaration := range file.Decls {
		fn, ok := declaration.(*ast.FuncDecl)
		if !ok || fn.Body == nil {
			continue
		}
		name := fn.Name.Name
		if fn.Recv != nil {
			name = typeName(fn.Recv.List[0].Type) + "." + name
		}
		s.functions, s.byName[name] = append(s.functions, fn), fn
	}
}

// refuse notes a mistake at a line. The message names the remedy.
func (s *source) refuse(n ast.Node, format string, args ...any) {
	at := s.positions.Position(n.Pos())
	s.mistakes = append(s.mistakes, fmt.Errorf("%s:%d: %s", at.Filename, at.Line, fmt.Sprintf(format, args...)))
}

func (s *source) fileOf(n ast.Node) string {
	return strings.TrimPrefix(s.positions.Position(n.Pos()).Filename, "spec/")
}

// isOfKIP reports whether code is in a file kip*.go.
func (s *source) isOfKIP(n ast.Node) bool { return strings.HasPrefix(path.Base(s.fileOf(n)), "kip") }

func (s *source) code(n ast.Node) string {
	return s.text[s.fileOf(n)][s.positions.Position(n.Pos()).Offset:s.positions.Position(n.End()).Offset]
}

// typeName returns the name of an identifier, or of the type that a pointer refers to. It is empty for other expressions.
func typeName(e ast.Expr) string {
	if pointer, ok := e.(*ast.StarExpr); ok {
		e = pointer.X
	}
	if name, ok := e.(*ast.Ident); ok {
		return name.Name
	}
	return ""
}

// parameter is a parameter or the receiver of a function.
type parameter struct{ name, typeName string }

func parametersIn(lists ...*ast.FieldList) (all []parameter) {
	for _, list := range lists {
		if list == nil {
			continue
		}
		for _, field := range list.List {
			for _, name := range field.Names {
				all = append(all, parameter{name.Name, typeName(field.Type)})
			}
		}
	}
	return all
}

// member returns "Type.name" if e selects from a parameter of fn, and "name" if it is an identifier.
func member(fn *ast.FuncDecl, e ast.Node) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		all := parametersIn(fn.Recv, fn.Type.Params)
		if i := slices.IndexFunc(all, func(p parameter) bool { return p.name == typeName(e.X) }); i >= 0 {
			return all[i].typeName + "." + e.Sel.Name
		}
	}
	return ""
}

// reach visits the nodes of a function, and of the functions that it calls, each with the function that has it.
func (s *source) reach(fn *ast.FuncDecl, visit func(in *ast.FuncDecl, n ast.Node)) {
	seen := map[*ast.FuncDecl]bool{}
	var enter func(fn *ast.FuncDecl)
	enter = func(fn *ast.FuncDecl) {
		if fn == nil || seen[fn] {
			return
		}
		seen[fn] = true
		for n := range ast.Preorder(fn.Body) {
			visit(fn, n)
			if call, ok := n.(*ast.CallExpr); ok {
				enter(s.byName[member(fn, call.Fun)])
			}
		}
	}
	enter(fn)
}

// hiddenUses returns each use of a parameter of some struct type, in fn and in the functions that it calls, whose reads [member]
// cannot follow. It can follow the selection of a field, and a call of a declared function that takes that type.
func (s *source) hiddenUses(fn *ast.FuncDecl, structType string, isField func(name string) bool) (uses []*ast.Ident) {
	followed := map[ast.Node]bool{} // a node is visited before its parts
	s.reach(fn, func(in *ast.FuncDecl, n ast.Node) {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			followed[n.X], followed[n.Sel] = isField(n.Sel.Name) || followed[n], true
		case *ast.CallExpr:
			if callee := s.byName[member(in, n.Fun)]; callee != nil {
				followed[n.Fun] = true
				for i, to := range parametersIn(callee.Type.Params) {
					if i < len(n.Args) && to.typeName == structType {
						followed[n.Args[i]] = true
					}
				}
			}
		case *ast.Ident:
			isParameter := n.Name != "_" && slices.Contains(parametersIn(in.Recv, in.Type.Params), parameter{n.Name, structType})
			if isParameter && !followed[n] {
				uses = append(uses, n)
			}
		}
	})
	return uses
}

// directive is a comment of the form "//spec:verb words: text".
type directive struct {
	*ast.Comment
	verb, text string
	words      []string
	// on is the function whose comment has it, or that a line //spec:guards above it names. constant is that of a single
	// constant. Both may be nil.
	on       *ast.FuncDecl
	constant *ast.ValueSpec
}

// guarded returns the action that a line "//spec:guards NAME" names. Its comment stands below that action, so that the
// reasons for the guards do not separate the action's description from its code.
func (s *source) guarded(line *ast.Comment, name string, owner *ast.FuncDecl) *ast.FuncDecl {
	action := s.byName["Ctx."+name]
	if action == nil || owner != nil {
		s.refuse(line, "write //spec:guards ACTION at the top of a comment of its own, with an empty line after that comment")
	}
	return action
}

func (s *source) directives() (list []directive) {
	owners := map[*ast.CommentGroup]*ast.FuncDecl{}
	for _, fn := range s.functions {
		owners[fn.Doc] = fn
	}
	constants := map[*ast.CommentGroup]*ast.ValueSpec{}
	for _, file := range s.parsed {
		for _, declaration := range file.Decls {
			if single, ok := declaration.(*ast.GenDecl); ok && single.Tok == token.CONST && len(single.Specs) == 1 {
				constants[single.Doc] = single.Specs[0].(*ast.ValueSpec)
			}
		}
		for _, group := range file.Comments {
			for _, comment := range group.List {
				if strings.HasPrefix(comment.Text, "// spec:") {
					s.refuse(comment, "a directive has no space after the slashes: write //spec:")
				}
				if line, ok := strings.CutPrefix(comment.Text, "//spec:"); ok {
					head, text, _ := strings.Cut(line, ":")
					verb, words, _ := strings.Cut(head, " ")
					if verb == "guards" {
						owners[group] = s.guarded(comment, strings.TrimSpace(words), owners[group])
						continue
					}
					list = append(list, directive{comment, verb, strings.TrimSpace(text), strings.Fields(words), owners[group], constants[group]})
				}
			}
		}
	}
	return list
}
