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
	listed   map[string]listed    // by directory
	parsed   map[string]*ast.File // the unchanged files, which many checks share
	importer types.Importer
}

// listed is a package as go list prints it.
type listed struct {
	ImportPath, Export string
	GoFiles            []string
	DepOnly            bool
	Module             struct{ Path string }
}

// Load compiles the packages that the patterns match in the module at root. It selects the files for Linux on every
// system, so that results do not depend on the system.
func Load(root string, patterns ...string) (*Packages, error) {
	args := []string{"list", "-export", "-deps", "-json=ImportPath,Export,GoFiles,DepOnly,Module"}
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
		if !l.DepOnly {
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
func (p *Packages) Dirs() []string { return slices.Sorted(maps.Keys(p.listed)) }

// Check type-checks the package in a directory, without its tests, and returns its files. Those of changed that lie
// in the directory replace the package's own, or are added. Check fills info, which may be nil.
func (p *Packages) Check(dir string, changed overlay.Files, info *types.Info) ([]*ast.File, error) {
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
	config := types.Config{Importer: p.importer}
	_, err := config.Check(l.ImportPath, p.Positions, files, info)
	return files, err
}

// CheckChanged type-checks each package that has a changed file, against the unchanged versions of its imports.
func (p *Packages) CheckChanged(changed overlay.Files) error {
	dirs := map[string]bool{}
	for name := range changed {
		dirs[path.Dir(name)] = true
	}
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		if _, err := p.Check(dir, changed, nil); err != nil {
			return err
		}
	}
	return nil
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
