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
	// It is needed if the code of one of packages is affected, or the tests of one of tests, or if a file within one of
	// paths has changed.
	packages, tests, paths []string
}

// checks lists them. The command quorate imports nearly everything, so they name the packages that do its work.
var checks = []check{
	{target: "stale-faults", paths: []string{"impl", "spec", "internal/node", "internal/shared/planted", "internal/conformance/defects"}},
	{target: "check-spec", packages: []string{"spec/quorate"}, paths: []string{"Makefile"}},
	{
		target:   "check-impl",
		packages: []string{"cmd/tracegen", "traces/judge", "traces/history"},
		tests:    []string{"internal/simulation/formats", "internal/conformance/modelbased", "internal/conformance/wrongfiles"},
		paths:    []string{"Makefile", "traces/recorded"},
	},
	{target: "prove", packages: []string{"spec/kraft", "docs/proofs"}, paths: []string{"internal/proof"}},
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
	if slices.ContainsFunc(changed, func(file string) bool { return path.Base(file) == "go.mod" }) {
		steps = append(steps, step{"govulncheck"})
	}
	add(func(n *node) bool { return e.tests[n.dir] && !e.uncached[n.dir] }, "test-packages")
	add(func(n *node) bool { return e.uncached[n.dir] }, "test-packages", "TESTFLAGS=-count=1")

	for _, c := range checks {
		inPaths := func(file string) bool {
			return path.Ext(file) != ".md" && slices.ContainsFunc(c.paths, func(dir string) bool { return isWithin(file, dir) })
		}
		if anyIn(e.code, c.packages) || anyIn(e.tests, c.tests) || slices.ContainsFunc(changed, inPaths) {
			steps = append(steps, step{c.target})
		}
	}
	return steps
}
