// Package typecheck type-checks single packages of the module, as they are or with some files changed. That is much
// cheaper than building them, because their imports come from the go command's build cache.
package typecheck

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
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// Packages holds some packages of a module. Directories and files are named as in [overlay.Files].
// It is not safe for concurrent use.
type Packages struct {
	// Positions covers the files that [Packages.Check] returns.
	Positions *token.FileSet

	root     string
	listed   map[string]listed    // by directory; it also has the other packages of the module that they import
	parsed   map[string]*ast.File // the unchanged files, which many checks share
	importer types.Importer
}

// listed is a package as go list prints it.
type listed struct {
	ImportPath, Export string
	GoFiles, Deps      []string
	DepOnly            bool
	Module             struct {
		Path string
		Main bool
	}
}

// Load compiles the packages that the patterns match in the module at root. It selects the files for Linux on every
// system, so that results do not depend on the system.
func Load(root string, patterns ...string) (*Packages, error) {
	args := []string{"list", "-export", "-deps", "-json=ImportPath,Export,GoFiles,Deps,DepOnly,Module"}
	list := exec.Command("go", append(args, patterns...)...)
	var stderr bytes.Buffer
	list.Dir, list.Env, list.Stderr = root, append(os.Environ(), "GOOS=linux"), &stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, &stderr)
	}
	p := &Packages{Positions: token.NewFileSet(), root: root, listed: map[string]listed{}, parsed: map[string]*ast.File{}}
	exports := map[string]string{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var l listed
		if err := decoder.Decode(&l); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		exports[l.ImportPath] = l.Export
		if !l.DepOnly || l.Module.Main {
			p.listed[path.Join(".", l.ImportPath[len(l.Module.Path):])] = l
		}
	}
	p.importer = importer.ForCompiler(p.Positions, "gc", func(importPath string) (io.ReadCloser, error) {
		if exports[importPath] == "" {
			return nil, errors.New("no loaded package depends on it")
		}
		return os.Open(exports[importPath])
	})
	return p, nil
}

// Dirs returns the directories of the packages, in order.
func (p *Packages) Dirs() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.listed)), func(dir string) bool { return p.listed[dir].DepOnly })
}

// Check type-checks the package in a directory, without its tests, and returns its files. Those of changed that lie
// in the directory replace the package's own, or are added. Check fills info, which may be nil.
func (p *Packages) Check(dir string, changed overlay.Files, info *types.Info) ([]*ast.File, error) {
	files, err := p.files(dir, changed)
	if err != nil {
		return nil, err
	}
	config := types.Config{Importer: p.importer}
	_, err = config.Check(p.listed[dir].ImportPath, p.Positions, files, info)
	return files, err
}

func (p *Packages) files(dir string, changed overlay.Files) ([]*ast.File, error) {
	l, ok := p.listed[dir]
	if !ok {
		return nil, fmt.Errorf("%s is not among the loaded packages", dir)
	}
	var names []string
	for _, name := range l.GoFiles {
		names = append(names, path.Join(dir, name))
	}
	for name := range changed {
		if path.Dir(name) == dir {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	var files []*ast.File
	for _, name := range slices.Compact(names) {
		file, err := p.parse(name, changed)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

// CheckChanged type-checks each package that has a changed file, against the changed versions of its imports.
func (p *Packages) CheckChanged(changed overlay.Files) error {
	c := &changedPackages{Packages: p, changed: changed, checked: map[string]*types.Package{}}
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		l, ok := p.listed[path.Dir(name)]
		if !ok {
			return fmt.Errorf("%s is not among the loaded packages", path.Dir(name))
		}
		c.paths = append(c.paths, l.ImportPath)
	}
	for _, importPath := range c.paths {
		if _, err := c.Import(importPath); err != nil {
			return err
		}
	}
	return nil
}

// changedPackages imports from source each package that is changed, or that depends on one which is.
type changedPackages struct {
	*Packages
	changed overlay.Files
	// paths has the import paths of the changed packages.
	paths   []string
	checked map[string]*types.Package
}

// Import implements types.Importer.
func (c *changedPackages) Import(importPath string) (*types.Package, error) {
	if done := c.checked[importPath]; done != nil {
		return done, nil
	}
	isChanged := func(importPath string) bool { return slices.Contains(c.paths, importPath) }
	for dir, l := range c.listed {
		if l.ImportPath != importPath || !isChanged(importPath) && !slices.ContainsFunc(l.Deps, isChanged) {
			continue
		}
		files, err := c.files(dir, c.changed)
		if err != nil {
			return nil, err
		}
		config := types.Config{Importer: c, IgnoreFuncBodies: !isChanged(importPath)}
		checked, err := config.Check(importPath, c.Positions, files, nil)
		if err == nil {
			c.checked[importPath] = checked
		}
		return checked, err
	}
	return c.importer.Import(importPath)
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
