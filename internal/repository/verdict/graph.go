package main

// This file finds the packages that a change affects. Imports and embedded files come from the go command. Tests also
// read files and build programs, which no import shows, so the string literals of each package are taken as paths:
// "../../docs/findings.md" makes its tests depend on that page, and "./cmd/kraftd" on all that kraftd imports.
//
// All paths are relative to the root of the repository, with slashes.

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/go/packages"
)

// buildTags has the tags behind which tests are kept that need other programs. It equals LINTTAGS of lint.mk.
const buildTags = "with_tla,interop,deploy,released"

// graph holds the packages of all modules, by directory.
type graph map[string]*node

// node is one package, with its tests.
type node struct {
	dir, module string
	isProgram   bool
	hasTags     bool // some file needs one of buildTags, so that go test does not compile it
	code, tests dependencies
}

// dependencies are those of the test files of a package, or of its other files.
type dependencies struct {
	imports  []string // directories
	embedded []string // the patterns of go:embed, which also match a file that was deleted
	named    []string // whatever a string literal may name; most such paths do not exist
}

// loadGraph loads every module below root.
func loadGraph(root string) (graph, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	relative := func(name string) string { return path.Join(".", filepath.ToSlash(strings.TrimPrefix(name, root))) }
	modules, err := findModules(root)
	if err != nil {
		return nil, err
	}
	g, prefix := graph{}, "" // the import path of the root, with which those of all modules begin
	for _, module := range modules {
		const mode = packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedEmbedPatterns |
			packages.NeedModule | packages.NeedForTest
		config := &packages.Config{Mode: mode, Dir: filepath.Join(root, module), Tests: true, BuildFlags: []string{"-tags=" + buildTags}}
		loaded, err := packages.Load(config, "./...")
		if err != nil {
			return nil, err
		}
		for _, p := range loaded {
			if strings.HasSuffix(p.ID, ".test") || p.Module == nil { // the generated main of a test, or a pattern without a match
				continue
			}
			if module == "." {
				prefix = p.Module.Path
			}
			dir := relative(p.Dir)
			if g[dir] == nil {
				g[dir] = &node{dir: dir, module: module}
			}
			if err := g[dir].add(p, prefix, relative); err != nil {
				return nil, err
			}
		}
	}
	return g, nil
}

// findModules returns the directories that have a go.mod, the root first. The module tools only pins the linters.
func findModules(root string) (modules []string, err error) {
	err = fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (name == ".git" || name == "out" || name == "tools" || entry.Name() == "testdata"):
			return fs.SkipDir
		case entry.Name() == "go.mod":
			modules = append(modules, path.Dir(name))
		}
		return nil
	})
	slices.Sort(modules)
	return modules, err
}

// add records the dependencies of one variant of the package: itself, or one that is compiled for its tests.
func (n *node) add(p *packages.Package, prefix string, relative func(string) string) error {
	deps, isTest := &n.code, p.ForTest != ""
	if isTest {
		deps = &n.tests
	} else {
		n.isProgram = p.Name == "main"
	}
	for imported := range p.Imports {
		if dir, ours := strings.CutPrefix(imported, prefix+"/"); ours {
			deps.imports = append(deps.imports, dir)
		}
	}
	for _, pattern := range p.EmbedPatterns {
		deps.embedded = append(deps.embedded, strings.Replace(relative(pattern), "all:", "", 1))
	}
	var literals []string
	for _, file := range p.GoFiles {
		if strings.HasSuffix(file, "_test.go") != isTest {
			continue
		}
		source, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		n.hasTags = n.hasTags || needsTag(string(source))
		literals = append(literals, stringLiterals(source)...)
	}
	deps.named = append(deps.named, namedPaths(n.dir, prefix, literals)...)
	return nil
}

func needsTag(source string) bool {
	first, _, _ := strings.Cut(source, "\n")
	constraint, ok := strings.CutPrefix(first, "//go:build ")
	return ok && slices.ContainsFunc(strings.Split(buildTags, ","), func(tag string) bool { return strings.Contains(constraint, tag) })
}

// stringLiterals returns the values of those in a Go file, except for its imports.
func stringLiterals(source []byte) (values []string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	pastImports := false
	for _, t, literal := s.Scan(); t != token.EOF; _, t, literal = s.Scan() {
		pastImports = pastImports || t == token.FUNC || t == token.VAR || t == token.CONST || t == token.TYPE
		if t == token.STRING && pastImports {
			value, _ := strconv.Unquote(literal)
			values = append(values, value)
		}
	}
	return values
}

// namedPaths returns the files and folders outside a package that its literals may name. A path may start from the
// package, from the root, or from a folder above the package that another literal names, such as "../..".
func namedPaths(dir, prefix string, literals []string) (paths []string) {
	isUpwards := func(literal string) bool {
		return strings.HasPrefix(literal, "..") && strings.Trim(literal, "./") == ""
	}
	bases := []string{dir}
	for _, literal := range literals {
		if isUpwards(literal) {
			bases = append(bases, path.Join(dir, literal))
		}
	}
	for _, literal := range literals {
		literal = strings.TrimPrefix(literal, prefix+"/")
		if wildcard := strings.IndexAny(literal, "*%"); wildcard >= 0 {
			literal, _ = path.Split(literal[:wildcard])
		}
		if strings.Trim(literal, "./") == "" || strings.ContainsAny(literal, " \n") || path.IsAbs(literal) {
			continue
		}
		if strings.Contains(strings.Trim(literal, "/"), "/") {
			paths = append(paths, path.Clean(literal))
		}
		for _, base := range bases {
			paths = append(paths, path.Join(base, literal))
		}
	}
	return slices.DeleteFunc(paths, func(name string) bool { return isWithin(name, dir) })
}

func isWithin(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

// matchesAny reports whether one of some patterns matches a file, or a folder that has it.
func matchesAny(patterns []string, file string) bool {
	for name := file; name != "."; name = path.Dir(name) {
		for _, pattern := range patterns {
			if matches, _ := path.Match(pattern, name); matches {
				return true
			}
		}
	}
	return false
}

// effect is what a change does to the packages. Each field is a set of directories.
type effect struct {
	edited map[string]bool // one of their own Go files has changed
	code   map[string]bool // their compiled code may differ
	tests  map[string]bool // their tests may give another result
	// uncached is the part of tests that builds an affected program. Go's cache of results does not notice that.
	uncached map[string]bool
}

// effectOf returns the effect of some changed files.
func (g graph) effectOf(changed []string) effect {
	e := effect{map[string]bool{}, map[string]bool{}, map[string]bool{}, map[string]bool{}}
	for _, file := range changed {
		g.addDirect(e, file)
	}
	g.addImporters(e.code)

	// A package may build a program for the tests of others, so this spreads through imports too.
	isAffectedProgram := func(dir string) bool { return e.code[dir] && (g[dir] == nil || g[dir].isProgram) }
	builders := map[string]bool{}
	for dir, n := range g {
		builders[dir] = slices.ContainsFunc(n.code.named, isAffectedProgram)
	}
	g.addImporters(builders)

	for dir, n := range g {
		e.uncached[dir] = builders[dir] || anyIn(builders, n.tests.imports) || slices.ContainsFunc(n.tests.named, isAffectedProgram)
		e.tests[dir] = e.tests[dir] || e.code[dir] || e.uncached[dir] || anyIn(e.code, n.tests.imports)
	}
	return e
}

// addDirect adds the packages that compile, embed or name a file, which may have been deleted.
func (g graph) addDirect(e effect, file string) {
	dir, base := path.Dir(file), path.Base(file)
	isSource := slices.Contains([]string{".go", ".s", ".c", ".h"}, path.Ext(file))
	if isSource { // even if the package is gone, since others may still import it
		e.edited[dir] = true
		e.code[dir] = e.code[dir] || !strings.HasSuffix(file, "_test.go")
	}
	// Any other file belongs to the tests of the nearest package, as testdata does.
	for dir != "." && g[dir] == nil {
		dir = path.Dir(dir)
	}
	if dir != "." {
		e.tests[dir] = true
	}
	hasFile := func(name string) bool { return isWithin(file, name) }
	for dir, n := range g {
		changesModule := (base == "go.mod" || base == "go.sum") && (path.Dir(file) == "." || path.Dir(file) == n.module)
		if changesModule || matchesAny(n.code.embedded, file) {
			e.code[dir] = true
		}
		if e.tests[dir] { // so a large change soon has few names left to compare
			continue
		}
		if slices.ContainsFunc(n.code.named, hasFile) || slices.ContainsFunc(n.tests.named, hasFile) || matchesAny(n.tests.embedded, file) {
			e.tests[dir] = true
		}
	}
}

// addImporters adds to a set each package that imports one of it, directly or not.
func (g graph) addImporters(set map[string]bool) {
	for grown := true; grown; {
		grown = false
		for dir, n := range g {
			if !set[dir] && anyIn(set, n.code.imports) {
				set[dir], grown = true, true
			}
		}
	}
}

func anyIn(set map[string]bool, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return set[dir] })
}

// byModule returns the patterns of the selected packages, relative to their modules and in order.
func (g graph) byModule(selected func(*node) bool) map[string][]string {
	patterns := map[string][]string{}
	for _, dir := range slices.Sorted(maps.Keys(g)) {
		if n := g[dir]; selected(n) {
			within, _ := filepath.Rel(n.module, dir)
			patterns[n.module] = append(patterns[n.module], "./"+filepath.ToSlash(within))
		}
	}
	return patterns
}
