package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
)

// markers has for each level the names whose use makes a test do more there. CI runs the quick level with only Go and make, so
// a test that looks for another program runs again too.
var markers = map[string][]string{
	"merge":   {"testlevel.Merge", "testlevel.Pick", "testlevel.Current", "interrupt.Each", "exec.LookPath", "chromium.Run"},
	"release": {"testlevel.Release", "testlevel.Pick", "testlevel.Current", "interrupt.Each"},
}

// testsOf returns the tests in the files of a package that use a marker of a level.
func testsOf(level string, files []string) (tests []string, err error) {
	names, err := usersOf(level, files)
	for _, name := range names {
		if strings.HasPrefix(name, "Test") || strings.HasPrefix(name, "Fuzz") {
			tests = append(tests, name)
		}
	}
	return tests, err
}

// usersOf returns the declarations in some files that use a marker of a level, directly or through each other. It compares only
// names, so it may return too many.
func usersOf(level string, files []string) ([]string, error) {
	users := usage{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		users.addFile(file)
	}
	reached := slices.Clone(markers[level])
	for i := 0; i < len(reached); i++ {
		for _, user := range users[reached[i]] {
			if !slices.Contains(reached, user) {
				reached = append(reached, user)
			}
		}
	}
	return reached[len(markers[level]):], nil
}

// usage maps a name to the top-level declarations that use it.
type usage map[string][]string

func (u usage) addFile(file *ast.File) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch declared := n.(type) {
		case *ast.FuncDecl:
			u.add(declared.Name.Name, declared)
		case *ast.ValueSpec:
			for _, name := range declared.Names {
				u.add(name.Name, declared)
			}
		default:
			return true
		}
		return false
	})
}

func (u usage) add(user string, declaration ast.Node) {
	for n := range ast.Preorder(declaration) {
		switch used := n.(type) {
		case *ast.Ident:
			u[used.Name] = append(u[used.Name], user)
		case *ast.SelectorExpr:
			if qualifier, ok := used.X.(*ast.Ident); ok {
				name := qualifier.Name + "." + used.Sel.Name
				u[name] = append(u[name], user)
			}
		}
	}
}
