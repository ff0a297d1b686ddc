package main

// This file chooses the make targets for a change. The cheap ones come first.

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// step holds the arguments of one call of make.
type step []string

// String returns the step as a command for the shell.
func (s step) String() string {
	words := []string{"make"}
	for _, word := range s {
		if name, value, _ := strings.Cut(word, "="); strings.Contains(value, " ") {
			word = name + "='" + value + "'"
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// check is a make target that is no part of the quick tests.
type check struct {
	target string
	// It is needed if the code of one of packages is affected, or the tests of one of tests, or if a file has changed that
	// one of paths matches, or whose base name one of names matches.
	packages, tests, paths, names []string
}

// recipesOfCheck are the files that decide how make check builds and runs its programs.
var recipesOfCheck = []string{"Makefile", "tools/make/settings.mk", "tools/make/check*", "tools/make/scripts", "cmd/quorate/main.go"}

// checks lists them. The command quorate imports nearly everything, so they name only its files that they run, and the
// packages that do the work.
var checks = []check{
	{
		target: "stale-faults",
		paths:  []string{"impl", "spec", "internal/node", "internal/shared/planted", "internal/conformance/defects", "tools/make/check-steps.txt"},
		names:  []string{"*-faults.json", "*-fixes.json"},
	},
	{target: "check-spec", packages: []string{"spec/quorate"}, paths: recipesOfCheck},
	{
		target:   "check-impl",
		packages: []string{"cmd/tracegen", "traces/judge", "traces/history"},
		tests:    []string{"internal/simulation/formats", "internal/conformance/modelbased", "internal/conformance/wrongfiles"},
		paths:    append([]string{"traces/recorded", "cmd/quorate/trace*", "cmd/quorate/history*", "bench/*.go", "bench/internal"}, recipesOfCheck...),
	},
	{target: "prove", packages: []string{"spec/kraft", "docs/proofs"}, paths: []string{"internal/proof", "cmd/quorate/prove*"}},
	// The graph lacks the module tools, and no other step compiles the files of other systems.
	{target: "govulncheck", paths: []string{"tools/vulndb"}, names: []string{"go.mod"}},
	{target: "api", paths: []string{"tools/api", "tools/go.*"}},
	{target: "systems", paths: []string{"tools/vet"}, names: []string{"*_other.go", "*_darwin.go", "*_windows.go"}},
}

// alwaysTested reads every source file and page.
const alwaysTested = "internal/repository"

// plan returns the steps for some changed files.
func plan(g graph, changed []string) []step {
	e := g.effectOf(changed)
	e.tests[alwaysTested] = true

	steps := []step{{"gofmt"}}
	add := func(selected func(*node) bool, s ...string) {
		patterns := g.byModule(selected)
		for _, module := range slices.Sorted(maps.Keys(patterns)) {
			steps = append(steps, append(slices.Clone(s), "MODULES="+module, "PACKAGES="+strings.Join(patterns[module], " ")))
		}
	}
	// Other packages cannot gain a finding of the linters. Their tests compile them, unless they are behind a tag.
	add(func(n *node) bool { return e.edited[n.dir] }, "vet", "fix", "staticcheck")
	add(func(n *node) bool { return !e.edited[n.dir] && e.tests[n.dir] && n.hasTags }, "vet")
	add(func(n *node) bool { return e.tests[n.dir] && !e.uncached[n.dir] }, "test-packages")
	add(func(n *node) bool { return e.uncached[n.dir] }, "test-packages", "TESTFLAGS=-count=1")

	for _, c := range checks {
		inPaths := func(file string) bool {
			return path.Ext(file) != ".md" && (matchesAny(c.paths, file) || matchesAny(c.names, path.Base(file)))
		}
		if anyIn(e.code, c.packages) || anyIn(e.tests, c.tests) || slices.ContainsFunc(changed, inPaths) {
			steps = append(steps, step{c.target})
		}
	}
	return steps
}
