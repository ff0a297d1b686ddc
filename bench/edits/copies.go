package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const path = "github.com/quorate/quorate/"

// source is a parsed package and the list of its files whose functions are edited.
type source struct {
	dir        string
	rules, but []string // the files with protocol rules, and the functions in them that are not edited
	fset       *token.FileSet
	files      []*ast.File
	text       map[string]string // source text by file name
	types      types.Importer
}

// load parses and type-checks a package. The go command supplies the export data of its imports.
func load(dir string, rules, but []string) (*source, error) {
	s := &source{dir: dir, rules: rules, but: but, text: map[string]string{}}
	out, err := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Export,Dir,GoFiles", "./"+dir, "./bench/edits/on").Output()
	if err != nil {
		return nil, fmt.Errorf("go list %s: %w", dir, err)
	}
	exports, names := map[string]string{}, []string{}
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct {
			ImportPath, Export, Dir string
			GoFiles                 []string
		}
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		exports[p.ImportPath] = p.Export
		if p.ImportPath == path+dir {
			names = p.GoFiles
		}
	}
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		s.text[name] = string(text)
	}
	s.types = importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	return s, nil
}

// check parses and type-checks the given file contents. It returns the type information and any type errors.
func (s *source) check(text map[string]string) (*types.Info, []token.Position, error) {
	s.fset, s.files = token.NewFileSet(), nil
	for _, name := range sorted(text) {
		f, err := parser.ParseFile(s.fset, name, text[name], parser.SkipObjectResolution)
		if err != nil {
			return nil, nil, err
		}
		s.files = append(s.files, f)
	}
	var wrong []token.Position
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}}
	conf := types.Config{Importer: s.types, Error: func(err error) {
		var at types.Error
		if errors.As(err, &at) {
			wrong = append(wrong, s.fset.Position(at.Pos))
		}
	}}
	_, _ = conf.Check(path+s.dir, s.fset, s.files, info) // the error handler has collected every error
	return info, wrong, nil
}

func sorted[V any](m map[string]V) []string {
	var list []string
	for k := range m {
		list = append(list, k)
	}
	slices.Sort(list)
	return list
}

// edits returns every edit that the operators find and that compiles, in source order.
func (s *source) edits() ([]edit, error) {
	info, wrong, err := s.check(s.text)
	if err != nil || len(wrong) > 0 {
		return nil, fmt.Errorf("%s does not compile: %v %v", s.dir, err, wrong)
	}
	f := &finder{fset: s.fset, info: info, random: rand.New(rand.NewPCG(seed, 0)), readers: map[string][]reader{}}
	f.text = func(from, to token.Pos) string {
		a, b := s.fset.Position(from), s.fset.Position(to)
		return s.text[a.Filename][a.Offset:b.Offset]
	}
	var functions []*ast.FuncDecl
	for _, file := range s.files {
		if !slices.Contains(s.rules, s.fset.Position(file.Pos()).Filename) {
			continue
		}
		for _, d := range file.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Body != nil && !slices.Contains(s.but, fn.Name.Name) {
				functions = append(functions, fn)
				f.read(fn)
			}
		}
	}
	for _, fn := range functions {
		f.find(fn)
	}
	for {
		text, where := s.edited(f.edits)
		_, wrong, err := s.check(text)
		if err != nil || len(wrong) == 0 {
			return f.edits, err
		}
		bad := map[int]bool{}
		for _, p := range wrong {
			i := slices.IndexFunc(where, func(c copied) bool { return c.file == p.Filename && c.from <= p.Offset && p.Offset < c.to })
			if i < 0 {
				return nil, fmt.Errorf("%v: an edited copy of %s does not compile", p, s.dir)
			}
			bad[i] = true
		}
		var good []edit
		for i, e := range f.edits {
			if !bad[i] {
				good = append(good, e)
			}
		}
		f.edits = good
	}
}

// copied is the position of an edit's copy of a function body in the edited file.
type copied struct {
	file     string
	from, to int
}

// edited returns the package source with all edits included. Each edit is selected by its number, starting at 1.
func (s *source) edited(edits []edit) (map[string]string, []copied) {
	text, where := map[string]string{}, make([]copied, len(edits))
	for name, was := range s.text {
		var b strings.Builder
		at := 0
		if slices.ContainsFunc(edits, func(e edit) bool { return e.file == name }) {
			at = strings.Index("\n"+was, "\npackage ")
			at += strings.Index(was[at:], "\n") + 1
			b.WriteString(was[:at] + "import \"" + path + "bench/edits/on\"\n")
		}
		for i := 0; i < len(edits); {
			e := edits[i]
			last := i
			for last+1 < len(edits) && edits[last+1].file == e.file && edits[last+1].begin == e.begin {
				last++
			}
			if e.file == name {
				b.WriteString(was[at : e.begin+1])
				fmt.Fprintf(&b, "\nif on.Begin(%d, %d) { switch on.Edit {\n", i+1, last+1)
				for ; i <= last; i++ {
					e := edits[i]
					fmt.Fprintf(&b, "case %d:\n", i+1)
					where[i] = copied{name, b.Len(), 0}
					b.WriteString(turns(was[e.begin+1:e.first] + " " + e.New + " " + was[e.last:e.end]))
					where[i].to = b.Len()
					b.WriteByte('\n')
					if e.void {
						b.WriteString("return\n")
					}
				}
				b.WriteString("\n} }\n")
				at = e.begin + 1
			}
			i = last + 1
		}
		b.WriteString(was[at:])
		text[name] = b.String()
	}
	return text, where
}

// turns inserts an iteration counter into each loop of a function body.
func turns(body string) string {
	lines := strings.Split(body, "\n")
	for i, l := range lines {
		if t := strings.TrimSpace(l); strings.HasPrefix(t, "for ") && strings.HasSuffix(t, "{") && !strings.HasSuffix(t, "struct {") {
			lines[i] += " on.Turn()"
		}
	}
	return strings.Join(lines, "\n")
}
