// Package testlevel is the switch that selects tests. The environment variable TESTLEVEL names one of three
// levels, and each level includes those below it.
//
// A test is quick unless it calls [Require]. One that does more at a higher level calls [Pick] or [AtLeast].
// Call them while a test runs: Go's cache of results does not notice a variable that is read earlier. And call them from
// the package's own test files, where the command plan looks for the tests of a level.
package testlevel

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"testing"
)

// Variable is the name of the environment variable that sets the level.
const Variable = "TESTLEVEL"

// Level says how much is tested.
type Level int

const (
	// Quick is the default. Its tests cover every part of the product, and need only Go.
	Quick Level = iota
	// Merge is the level of CI. It adds slow tests, and those that need root or other programs.
	Merge
	// Release is the level of make check-deep. It adds the long campaigns.
	Release
)

var names = []string{Quick: "quick", Merge: "merge", Release: "release"}

func (l Level) String() string { return names[l] }

// Current returns the selected level. It panics on an unknown name, which must not pass as a quick run.
func Current() Level {
	name := os.Getenv(Variable)
	if name == "" {
		return Quick
	}
	i := slices.Index(names, name)
	if i < 0 {
		panic(fmt.Sprintf("%s=%s is not a level: use quick, merge or release", Variable, name))
	}
	return Level(i)
}

// AtLeast reports whether the selected level includes l.
func AtLeast(l Level) bool { return Current() >= l }

// Require skips the test unless the selected level includes l.
func Require(t testing.TB, l Level) {
	t.Helper()
	if !AtLeast(l) {
		t.Skipf("set %s=%s to run it", Variable, l)
	}
}

// RequireUnlessSet is like [Require], unless one of the named flags or environment variables is set. Someone who repeats a
// failed seed must not get "ok" from a skipped test.
func RequireUnlessSet(t testing.TB, l Level, settings ...string) {
	t.Helper()
	isSet := slices.ContainsFunc(settings, func(name string) bool { return os.Getenv(name) != "" })
	flag.Visit(func(f *flag.Flag) { isSet = isSet || slices.Contains(settings, f.Name) })
	if !isSet {
		Require(t, l)
	}
}

// Missing ends a test that lacks a program or a permission. It skips the test, but fails it at the release level.
func Missing(t testing.TB, reason error) {
	t.Helper()
	if AtLeast(Release) {
		t.Fatalf("the release level needs this test, which cannot run: %v", reason)
	} else {
		t.Skip(reason)
	}
}

// Pick returns the value for the selected level, such as a number of seeds.
func Pick[T any](quick, merge, release T) T {
	return []T{Quick: quick, Merge: merge, Release: release}[Current()]
}

// MostlyWaits raises the default of the flag -parallel, for a package whose parallel tests mostly wait for timers, sockets
// or processes. Go's default is one test for each CPU. Call it from TestMain, before the flags are parsed.
func MostlyWaits() {
	const perCPU, most = 4, 8 // eight tests with their processes fit into the GiB that make test allows a package
	cpus := runtime.GOMAXPROCS(0)
	tests := max(cpus, min(perCPU*cpus, most))
	if raceDetector { // the tests then mostly compute, and would starve each other's nodes
		tests = 1
	}
	if err := flag.Set("test.parallel", strconv.Itoa(tests)); err != nil {
		panic(err)
	}
}
