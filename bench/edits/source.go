package main

// This file finds the edits of a package, and writes one copy of its source that contains them all. Each edited
// function begins with a switch that has an edited copy of its whole body in each case:
//
//	func Handle(r *Replica) {
//		if on.Begin(1, 2) {
//			switch on.Edit {
//			case 1: the body with edit 1
//			case 2: the body with edit 2
//			}
//		}
//		the body as it was
//	}

import (
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/typecheck"
)

// onDir is the directory of package on, and onPackage its import path.
const (
	onDir     = "bench/edits/on"
	onPackage = "github.com/quorate/quorate/" + onDir
)

// edit is a small change to the source of one function.
type edit struct {
	operator string
	// where is the file's name and the line, for reports.
	where, function string
	old, new        string
	// number is the position in the sample, from 1.
	number int

	file    string // the path from the module's root
	body    span   // of the function, without its braces
	changed span   // of old, within body
	void    bool   // the function returns nothing
}

// span is a range of byte offsets in a file.
type span struct{ from, to int }

// row returns the edit as a line of a table, with tabs.
func (e edit) row() string {
	return fmt.Sprintf("%d\t%s\t%s\t%s\t%s\t%s", e.number, e.where, e.function, e.operator, oneLine(e.old), oneLine(e.new))
}

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// source is the unedited package of a subject.
type source struct {
	subject
	packages *typecheck.Packages
	text     overlay.Files // all files of the package, without its tests
}

// findEdits loads a subject from the module at root. It returns every edit that the operators find and that compiles,
// in source order.
func findEdits(root string, of subject) (*source, []edit, error) {
	packages, err := typecheck.Load(root, "./"+of.dir, "./"+onDir)
	if err != nil {
		return nil, nil, err
	}
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}}
	files, err := packages.Check(of.dir, nil, info)
	if err != nil {
		return nil, nil, err
	}
	s := &source{subject: of, packages: packages, text: overlay.Files{}}
	var functions []*ast.FuncDecl
	for _, file := range files {
		name := packages.Positions.File(file.Pos()).Name()
		if err := s.text.Load(root, name); err != nil {
			return nil, nil, err
		}
		if !slices.Contains(of.files, path.Base(name)) {
			continue
		}
		for _, decl := range file.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok && fn.Body != nil && !slices.Contains(of.skipped, fn.Name.Name) {
				functions = append(functions, fn)
			}
		}
	}
	edits, err := s.compiling(applyOperators(s, info, functions))
	return s, edits, err
}

// between returns the unedited text between two positions of one file.
func (s *source) between(from, to token.Pos) string {
	file := s.packages.Positions.File(from)
	return s.text[file.Name()][file.Offset(from):file.Offset(to)]
}

// compiling drops the edits that do not compile. One type error can hide another, so it repeats until there is none.
func (s *source) compiling(edits []edit) ([]edit, error) {
	for {
		text, cases := s.withEdits(edits)
		_, err := s.packages.Check(s.dir, text, nil)
		typeErrors, ok := errors.AsType[typecheck.Errors](err)
		if !ok {
			return edits, err
		}
		broken := map[edit]bool{}
		for _, e := range typeErrors {
			at := e.Fset.Position(e.Pos)
			i := slices.IndexFunc(cases, func(c switchCase) bool { return c.file == at.Filename && c.from <= at.Offset && at.Offset < c.to })
			if i < 0 {
				return nil, fmt.Errorf("an edited copy of %s does not compile: %w", s.dir, e)
			}
			broken[edits[i]] = true
		}
		edits = slices.DeleteFunc(edits, func(e edit) bool { return broken[e] })
	}
}

// switchCase locates the body with one edit in the result of withEdits.
type switchCase struct {
	file string
	span
}

// withEdits returns the files with all edits included, and the case of each. The edits must be in source order.
// on.Edit = i+1 selects edits[i].
func (s *source) withEdits(edits []edit) (overlay.Files, []switchCase) {
	files, cases := maps.Clone(s.text), make([]switchCase, len(edits))
	for i := 0; i < len(edits); {
		name := edits[i].file
		original := s.text[name]
		var b strings.Builder
		copied := strings.Index("\n"+original, "\npackage ") // b has the original up to this offset
		copied += strings.Index(original[copied:], "\n") + 1
		fmt.Fprintf(&b, "%simport %q\n", original[:copied], onPackage)
		for i < len(edits) && edits[i].file == name {
			body, end := edits[i].body, i
			for end < len(edits) && edits[end].file == name && edits[end].body == body {
				end++
			}
			fmt.Fprintf(&b, "%s\nif on.Begin(%d, %d) { switch on.Edit {\n", original[copied:body.from], i+1, end)
			for ; i < end; i++ {
				e := edits[i]
				fmt.Fprintf(&b, "case %d:\n", i+1)
				from := b.Len()
				b.WriteString(countIterations(e.applyTo(original, body)))
				cases[i] = switchCase{name, span{from, b.Len()}}
				if e.void {
					b.WriteString("\nreturn")
				}
				b.WriteString("\n")
			}
			b.WriteString("\n} }\n")
			copied = body.from
		}
		files[name] = b.String() + original[copied:]
	}
	return files, cases
}

// applyTo returns a part of the edit's file, with the edit made.
func (e edit) applyTo(file string, part span) string {
	return file[part.from:e.changed.from] + " " + e.new + " " + file[e.changed.to:part.to]
}

// countIterations adds a call of on.Iterate to each loop of a body, so that an edit cannot make one run forever. An
// edited body has no syntax tree, but gofmt has put the head of each loop on a line of its own.
func countIterations(body string) string {
	lines := strings.Split(body, "\n")
	for i, line := range lines {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "for ") && strings.HasSuffix(line, "{") && !strings.HasSuffix(line, "struct {") {
			lines[i] += " on.Iterate()"
		}
	}
	return strings.Join(lines, "\n")
}

// sample picks the same number of edits from each operator, or all of an operator's edits if it has fewer. It keeps
// their order, and numbers them.
func sample(all []edit, size int, seed uint64) (picked []edit) {
	left := map[string][]int{} // indexes into all, by operator
	for i, e := range all {
		left[e.operator] = append(left[e.operator], i)
	}
	random := rand.New(rand.NewPCG(seed, 1))
	operators := slices.Sorted(maps.Keys(left))
	for _, op := range operators {
		list := left[op]
		random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	}
	var chosen []int
	for len(chosen) < min(size, len(all)) {
		for _, op := range operators {
			if len(left[op]) > 0 && len(chosen) < size {
				chosen = append(chosen, left[op][0])
				left[op] = left[op][1:]
			}
		}
	}
	slices.Sort(chosen)
	for n, i := range chosen {
		picked = append(picked, all[i])
		picked[n].number = n + 1
	}
	return picked
}
