// Package typecheck type-checks single packages of the module, as they are or with some files changed. That is much
// cheaper than building them, because their imports come from the go command's build cache.
//
// The packages are loaded once, and then checked with any number of changes. An overlay of go/packages would run the
// go command again for each.
package typecheck

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// Packages holds some packages of a module. Directories and files are named as in [overlay.Files].
// It is not safe for concurrent use.
type Packages struct {
	// Positions covers the files that [Packages.Check] returns.
	Positions *token.FileSet

	root     string
	matched  []*packages.Package          // those that the patterns match
	byDir    map[string]*packages.Package // also has the other packages of the module that they import
	parsed   map[string]*ast.File         // the unchanged files, which many checks share
	compiled types.Importer               // reads the unchanged packages from the build cache
}

// Errors lists all type errors of a package.
type Errors []types.Error

func (e Errors) Error() string { return e[0].Error() }

// Load compiles the packages that the patterns match in the module at root. It selects the files for Linux on every
// system, so that results do not depend on the system.
func Load(root string, patterns ...string) (*Packages, error) {
	const mode = packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps |
		packages.NeedExportFile | packages.NeedModule
	matched, err := packages.Load(&packages.Config{Mode: mode, Dir: root, Env: append(os.Environ(), "GOOS=linux")}, patterns...)
	if err != nil {
		return nil, err
	}
	p := &Packages{
		Positions: token.NewFileSet(), root: root, matched: matched,
		byDir: map[string]*packages.Package{}, parsed: map[string]*ast.File{},
	}
	exports := map[string]string{}
	for pkg := range packages.Postorder(matched) {
		if len(pkg.Errors) > 0 {
			return nil, pkg.Errors[0]
		}
		exports[pkg.PkgPath] = pkg.ExportFile
		if pkg.Module != nil && pkg.Module.Main {
			p.byDir[dirOf(pkg)] = pkg
		}
	}
	p.compiled = Compiled(p.Positions, exports)
	return p, nil
}

func dirOf(pkg *packages.Package) string {
	return path.Join(".", strings.TrimPrefix(pkg.PkgPath, pkg.Module.Path))
}

// Dirs returns the directories of the packages that the patterns match, in order.
func (p *Packages) Dirs() (dirs []string) {
	for _, pkg := range p.matched {
		dirs = append(dirs, dirOf(pkg))
	}
	slices.Sort(dirs)
	return dirs
}

// Check type-checks the package in a directory, without its tests, and returns its files in order. Those of changed
// that lie in the directory replace the package's own, or are added. Check fills info, which may be nil. Type errors
// are returned as [Errors].
func (p *Packages) Check(dir string, changed overlay.Files, info *types.Info) ([]*ast.File, error) {
	files, err := p.files(dir, changed)
	if err != nil {
		return nil, err
	}
	var all Errors
	config := types.Config{Importer: p.compiled, Error: func(err error) { all = append(all, err.(types.Error)) }}
	if _, err := config.Check(p.byDir[dir].PkgPath, p.Positions, files, info); err != nil {
		return files, all
	}
	return files, nil
}

// CheckChanged type-checks each package that has a changed file, against the changed versions of its imports.
func (p *Packages) CheckChanged(changed overlay.Files) error {
	c := &changedImporter{Packages: p, changed: changed, stale: map[string]*packages.Package{}, checked: map[string]*types.Package{}}
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		pkg, ok := p.byDir[path.Dir(name)]
		if !ok {
			return fmt.Errorf("%s is not among the loaded packages", path.Dir(name))
		}
		c.edited = append(c.edited, pkg)
	}
	for pkg := range packages.Postorder(p.matched) {
		isStale := slices.Contains(c.edited, pkg)
		for imported := range pkg.Imports {
			isStale = isStale || c.stale[imported] != nil
		}
		if isStale {
			c.stale[pkg.PkgPath] = pkg
		}
	}
	for _, pkg := range c.edited {
		if _, err := c.Import(pkg.PkgPath); err != nil {
			return err
		}
	}
	return nil
}

// changedImporter imports from source each package whose compiled form a change has made stale.
type changedImporter struct {
	*Packages
	changed overlay.Files
	edited  []*packages.Package          // those with a changed file
	stale   map[string]*packages.Package // the edited ones and all that depend on them, by import path
	checked map[string]*types.Package    // the stale ones that have been imported
}

// Import implements types.Importer.
func (c *changedImporter) Import(importPath string) (*types.Package, error) {
	pkg := c.stale[importPath]
	if pkg == nil {
		return c.compiled.Import(importPath)
	}
	if done := c.checked[importPath]; done != nil {
		return done, nil
	}
	files, err := c.files(dirOf(pkg), c.changed)
	if err != nil {
		return nil, err
	}
	config := types.Config{Importer: c, IgnoreFuncBodies: !slices.Contains(c.edited, pkg)}
	checked, err := config.Check(importPath, c.Positions, files, nil)
	if err == nil {
		c.checked[importPath] = checked
	}
	return checked, err
}

// files parses the files of a package, with some of them changed or added.
func (p *Packages) files(dir string, changed overlay.Files) (files []*ast.File, err error) {
	pkg, ok := p.byDir[dir]
	if !ok {
		return nil, fmt.Errorf("%s is not among the loaded packages", dir)
	}
	var names []string
	for _, name := range pkg.GoFiles {
		names = append(names, path.Join(dir, filepath.Base(name)))
	}
	for name := range changed {
		if path.Dir(name) == dir {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		file, err := p.parse(name, changed)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

func (p *Packages) parse(name string, changed overlay.Files) (*ast.File, error) {
	if text, ok := changed[name]; ok {
		return parser.ParseFile(p.Positions, name, text, parser.SkipObjectResolution)
	}
	if file, ok := p.parsed[name]; ok {
		return file, nil
	}
	text, err := os.ReadFile(filepath.Join(p.root, filepath.FromSlash(name)))
	if err != nil {
		return nil, err
	}
	file, err := parser.ParseFile(p.Positions, name, text, parser.SkipObjectResolution)
	if err == nil {
		p.parsed[name] = file
	}
	return file, err
}
