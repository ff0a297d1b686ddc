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

var (
	// systemMarkers are the names with which a test starts a process or opens a socket.
	systemMarkers = []string{
		"exec.Command", "exec.CommandContext", "launch.Start", "launch.StartLogged", "launch.StartTest",
		"net.Listen", "loopback.Addr", "loopback.Hold", "httptest.NewServer", "httptest.NewTLSServer",
		"node.Start", "replicated.Open", "chromium.Run", "signal.Notify",
	}
	// clockMarkers are those with which it waits for a clock. That clock is virtual if it also uses virtualMarkers.
	clockMarkers = []string{
		"time.Sleep", "time.After", "time.AfterFunc", "time.NewTimer", "time.NewTicker", "time.Since", "context.WithTimeout",
		"require.Eventually", "require.EventuallyWithT", "require.Never", "assert.Eventually", "assert.Never",
	}
	virtualMarkers = []string{"synctest.Test", "simhost.NewWorld"}
)

// testsOf returns the tests in the files of a package that use a marker of a level.
func testsOf(level string, files []string) ([]string, error) {
	names, err := usersOf(level, files)
	return onlyTests(names), err
}

// timedTests returns the tests in the files of a package that start processes, open sockets or use the real clock.
// The first two may also happen in the package's other sources.
func timedTests(files, sources []string) ([]string, error) {
	users, err := parseUsage(files)
	if err != nil {
		return nil, err
	}
	allUsers, err := parseUsage(slices.Concat(files, sources))
	if err != nil {
		return nil, err
	}
	delete(users, "_") // it would connect unrelated declarations
	delete(allUsers, "_")
	if slices.Contains(users.reach(systemMarkers), "TestMain") { // it prepares a program for all tests
		return onlyTests(users.reach([]string{"testing.T"})), nil
	}
	virtual := users.reach(virtualMarkers)
	realClock := slices.DeleteFunc(users.reach(clockMarkers), func(name string) bool { return slices.Contains(virtual, name) })
	return onlyTests(append(allUsers.reach(systemMarkers), realClock...)), nil
}

func onlyTests(names []string) (tests []string) {
	for _, name := range names {
		isTest := strings.HasPrefix(name, "Test") && name != "TestMain"
		if isTest || strings.HasPrefix(name, "Fuzz") || strings.HasPrefix(name, "Example") {
			tests = append(tests, name)
		}
	}
	return tests
}

// usersOf returns the declarations in some files that use a marker of a level.
func usersOf(level string, files []string) ([]string, error) {
	users, err := parseUsage(files)
	return users.reach(markers[level]), err
}

func parseUsage(files []string) (usage, error) {
	users := usage{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		users.addFile(file)
	}
	return users, nil
}

// reach returns the declarations that use any of some names, directly or through each other. It compares only names, so it may
// return too many.
func (u usage) reach(names []string) []string {
	reached := slices.Clone(names)
	for i := 0; i < len(reached); i++ {
		for _, user := range u[reached[i]] {
			if !slices.Contains(reached, user) {
				reached = append(reached, user)
			}
		}
	}
	return reached[len(names):]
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
