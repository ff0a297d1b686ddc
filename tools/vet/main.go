// Command vet runs go vet from source, for a GOOS other than Linux. It needs no compiled packages, so it is fast with an
// empty build cache. Code that does not compile for that GOOS is an error, also in an imported library.
//
//	GOOS=darwin vet PACKAGE...
//
// It leaves to make lint the findings in packages that have the same files on Linux, and only checks their types.
package main

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis/checker"
	"golang.org/x/tools/go/analysis/suite/vet"
	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("vet: ")
	findings, err := run(packages.Config{Env: os.Environ()}, os.Args[1:])
	if err != nil {
		log.Fatal(err)
	}
	if findings != "" {
		log.Fatal("\n", findings)
	}
}

// run returns the findings in some packages and their tests. Of config it uses the directory and the environment.
func run(config packages.Config, patterns []string) (findings string, err error) {
	config.Tests = true
	onLinux, err := filesOnLinux(config, patterns)
	if err != nil {
		return "", err
	}
	matched, err := load(config, patterns)
	if err != nil {
		return "", err
	}
	different := slices.DeleteFunc(matched, func(p *packages.Package) bool { return slices.Equal(files(p), onLinux[p.ID]) })
	graph, err := checker.Analyze(vet.Suite, different, nil)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	err = graph.PrintText(&text, -1)
	return text.String(), err
}

func files(p *packages.Package) []string { return slices.Concat(p.GoFiles, p.OtherFiles) }

// filesOnLinux returns the files of each package, by its id.
func filesOnLinux(config packages.Config, patterns []string) (map[string][]string, error) {
	config.Mode = packages.NeedName | packages.NeedFiles
	config.Env = slices.Concat(config.Env, []string{"GOOS=linux", "GOARCH=amd64"})
	matched, err := packages.Load(&config, patterns...)
	byID := map[string][]string{}
	for _, p := range matched {
		byID[p.ID] = files(p)
	}
	return byID, err
}

// load checks the types of the packages and of their imports. It trusts Go's own library to compile.
func load(config packages.Config, patterns []string) ([]*packages.Package, error) {
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return nil, err
	}
	library := filepath.Join(strings.TrimSpace(string(goroot)), "src") + string(filepath.Separator)
	config.Mode = packages.LoadAllSyntax | packages.NeedModule
	config.ParseFile = func(positions *token.FileSet, name string, text []byte) (*ast.File, error) {
		file, err := parser.ParseFile(positions, name, text, parser.AllErrors|parser.ParseComments)
		if err == nil && strings.HasPrefix(name, library) {
			dropBodies(file)
		}
		return file, err
	}
	matched, err := packages.Load(&config, patterns...)
	if err != nil {
		return nil, err
	}
	if len(matched) == 0 {
		return nil, errors.New("no package matches")
	}
	var all []error
	for p := range packages.Postorder(matched) {
		p.IllTyped = false // or the analyzers would skip it
		if len(p.GoFiles) > 0 && strings.HasPrefix(p.GoFiles[0], library) {
			continue // without the bodies, it has unused imports
		}
		for _, err := range p.Errors {
			all = append(all, err)
		}
	}
	return matched, errors.Join(all...)
}

// dropBodies keeps only the bodies of variadic functions, from which the analyzers learn which of them print.
func dropBodies(file *ast.File) {
	for _, declaration := range file.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok && !isVariadic(f) {
			f.Body = nil
		}
	}
}

func isVariadic(f *ast.FuncDecl) bool {
	return slices.ContainsFunc(f.Type.Params.List, func(p *ast.Field) bool {
		_, ok := p.Type.(*ast.Ellipsis)
		return ok
	})
}
