package workcopy

// This file compares a source with the release's, whose digests are in released.txt. Comments and layout do not count.

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// ReleasedFile has a line for each unit of the release: its digest, its file, and the name of its function if it is one.
const ReleasedFile = "internal/workcopy/released.txt"

// Released is that file as it was when the program was built.
//
//go:embed released.txt
var Released []byte

// recorded has the directories whose files are compared.
var recorded = []string{"spec", "docs/proofs", "internal/proof", "internal/shared/typecheck"}

// guardsFile is compared too: it decides whether a guard of the specification counts.
const guardsFile = "checker/module/guards.go"

// protocol has the packages of which the proof executes only some functions. Each of their functions is a unit.
var protocol = []string{"spec/kraft", "spec/kraft/runner", "spec/bootstrap", "spec/clusterid", "spec/composed"}

func isOfProtocol(file string) bool { return slices.Contains(protocol, path.Dir(file)) }

// A Unit is a function of the protocol, a rule that is a constant, or else the rest of a file.
type Unit struct {
	// Function is empty, a name, or Type.Method.
	File, Function string
}

// ID names a function by its directory and its name, as in spec/kraft.Ctx.Flush. It stays the same if the function moves.
func (u Unit) ID() string { return path.Dir(u.File) + "." + u.Function }

// Name returns the name of the function, without its type.
func (u Unit) Name() string { return u.Function[strings.LastIndex(u.Function, ".")+1:] }

// String returns the file, with the function if there is one.
func (u Unit) String() string {
	if u.Function == "" {
		return u.File
	}
	return u.Name() + " in " + u.File
}

// Edit is the difference between a source and the release's.
type Edit struct {
	// Changed has the units that differ, are new or were deleted, in order. It is empty if the source is the release's.
	Changed []Unit

	digests       map[Unit]string
	functions     map[Unit]*ast.FuncDecl
	constantRules map[Unit]bool
	// imports has the directories of the module that each directory imports.
	imports map[string][]string
}

// ReadEdit compares a source with the digests of a release.
func ReadEdit(source fs.FS, released []byte) (*Edit, error) {
	e := &Edit{digests: map[Unit]string{}, functions: map[Unit]*ast.FuncDecl{}, constantRules: map[Unit]bool{}, imports: map[string][]string{}}
	for _, root := range recorded {
		if err := e.readTree(source, root); err != nil {
			return nil, err
		}
	}
	if err := e.readFile(source, guardsFile); err != nil {
		return nil, err
	}
	differs := maps.Clone(e.digests)
	for line := range strings.Lines(string(released)) {
		if f := append(strings.Fields(line), ""); len(f) >= 3 {
			if u := (Unit{f[1], f[2]}); differs[u] == f[0] {
				delete(differs, u)
			} else {
				differs[u] = f[0]
			}
		}
	}
	e.Changed = inOrder(differs)
	return e, nil
}

// Edit compares the copy with the release whose digests it has.
func (c *Copy) Edit() (*Edit, error) {
	released, err := fs.ReadFile(c.Files(), ReleasedFile)
	if err != nil {
		return nil, fmt.Errorf("the working copy is incomplete, or of another release: %w", err)
	}
	return ReadEdit(c.Files(), released)
}

// Digests returns the text of [ReleasedFile] that makes this source the release.
func (e *Edit) Digests() []byte {
	var b bytes.Buffer
	for _, u := range inOrder(e.digests) {
		fmt.Fprintln(&b, strings.TrimSpace(e.digests[u]+" "+u.File+" "+u.Function))
	}
	return b.Bytes()
}

// Files returns the files of the changed units.
func (e *Edit) Files() (names []string) {
	for _, u := range e.Changed {
		names = append(names, u.File)
	}
	return slices.Compact(names)
}

// Reaches reports whether a package in or below a directory is changed, or imports one that is, however indirectly.
func (e *Edit) Reaches(dir string) bool {
	dirs := slices.DeleteFunc(slices.Collect(maps.Keys(e.imports)), func(other string) bool { return !IsBelow(other+"/", dir+"/") })
	for i := 0; i < len(dirs); i++ {
		for _, imported := range e.imports[dirs[i]] {
			if !slices.Contains(dirs, imported) {
				dirs = append(dirs, imported)
			}
		}
	}
	return slices.ContainsFunc(e.Files(), func(file string) bool { return IsBelow(file, dir+"/") || slices.Contains(dirs, path.Dir(file)) })
}

func inOrder[V any](units map[Unit]V) []Unit {
	return slices.SortedFunc(maps.Keys(units), func(a, b Unit) int { return strings.Compare(a.File+" "+a.Function, b.File+" "+b.Function) })
}

func (e *Edit) readTree(source fs.FS, root string) error {
	return fs.WalkDir(source, root, func(dir string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		if isIgnored(dir) {
			return fs.SkipDir
		}
		for _, name := range sourcesIn(source, dir) {
			if path.Ext(name) == ".tmpl" || strings.HasSuffix(name, "_derived.go") { // tables follow from the rest
				continue
			}
			if err := e.readFile(source, name); err != nil {
				return err
			}
		}
		return nil
	})
}

// generatedFields matches the end of a struct that go generate writes into a file which is otherwise written by hand.
var generatedFields = regexp.MustCompile(`(?s)\t// go generate writes the remaining fields.*?\n}`)

func (e *Edit) readFile(source fs.FS, name string) error {
	text, err := fs.ReadFile(source, name)
	if err != nil {
		return err
	}
	for _, after := range bytes.Split(text, []byte(`"github.com/quorate/quorate/`))[1:] { // another such string does no harm
		dir, _, _ := bytes.Cut(after, []byte(`"`))
		e.imports[path.Dir(name)] = append(e.imports[path.Dir(name)], string(dir))
	}
	if bytes.Contains(text, []byte("// go generate writes")) {
		text = generatedFields.ReplaceAll(text, []byte("}"))
	}
	if !isOfProtocol(name) {
		e.digests[Unit{File: name}] = digest(text)
		return nil
	}
	file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	var rest []byte
	done := 0
	for _, d := range file.Decls {
		u, from := Unit{File: name}, d.Pos()
		switch d := d.(type) {
		case *ast.FuncDecl:
			u.Function = FunctionName(d)
			if e.functions[u] = d; d.Doc != nil {
				from = d.Doc.Pos()
			}
		case *ast.GenDecl:
			if d.Tok != token.CONST || len(d.Specs) != 1 || !hasDirective(d.Doc, "rule") {
				continue
			}
			u.Function, from = d.Specs[0].(*ast.ValueSpec).Names[0].Name, d.Doc.Pos()
			e.constantRules[u] = true
		}
		start, end := int(from-file.FileStart), int(d.End()-file.FileStart)
		e.digests[u] = digest(text[start:end])
		rest, done = append(rest, text[done:start]...), end
	}
	e.digests[Unit{File: name}] = digest(append(rest, text[done:]...))
	return nil
}

// FunctionName returns the name of a function, or Type.Method.
func FunctionName(f *ast.FuncDecl) string {
	if f.Recv.NumFields() == 0 {
		return f.Name.Name
	}
	receiver, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*"), "[")
	return receiver + "." + f.Name.Name
}

// digest identifies the tokens of Go or of a file of the proof, whose comments are those of Go. Directives count as tokens.
func digest(text []byte) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(text)), text, nil, scanner.ScanComments)
	var tokens []byte
	for _, t, literal := s.Scan(); t != token.EOF; _, t, literal = s.Scan() {
		if t == token.COMMENT && !strings.HasPrefix(literal, "//go:") && !strings.HasPrefix(literal, "//spec:") {
			continue
		}
		if t == token.SEMICOLON { // written or at the end of a line
			literal = ""
		}
		tokens = append(append(append(tokens, t.String()...), literal...), 0)
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(tokens))
}
