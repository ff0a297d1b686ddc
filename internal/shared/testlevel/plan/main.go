// Plan tells the Makefile how to run the tests.
//
//	plan cpus
//	plan merge|release [FLAG...] PACKAGE...
//	plan timed [FLAG...] PACKAGE...
//
// The first form prints the number of CPUs that Go may use, which follows the limit of a container. The second takes arguments
// of go list. It prints those of go test for the tests that the level adds or extends, or nothing if there are none. So a
// level can run after the one below it without repeating that. The third prints a line for each package with tests that start
// processes or use the real clock: its import path, and the pattern of those tests.
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	switch args := os.Args[1:]; {
	case len(args) == 1 && args[0] == "cpus":
		fmt.Println(runtime.GOMAXPROCS(0))
	case len(args) > 1 && args[0] == "timed":
		if err := printTimed(args[1:]); err != nil {
			log.Fatal("plan: ", err)
		}
	case len(args) > 1 && markers[args[0]] != nil:
		if err := printSelection(args[0], args[1:]); err != nil {
			log.Fatal("plan: ", err)
		}
	default:
		log.Fatal("usage: plan cpus, or plan merge|release|timed [FLAG...] PACKAGE...")
	}
}

// testPackage is a package with the paths of its test files, and of its other sources.
type testPackage struct {
	path           string
	files, sources []string
}

func listPackages(listArgs []string) (all []testPackage, err error) {
	const format = "{{.ImportPath}}\t{{.Dir}}{{range .GoFiles}}\t{{.}}{{end}}" +
		"{{range .TestGoFiles}}\t{{.}}{{end}}{{range .XTestGoFiles}}\t{{.}}{{end}}"
	list := exec.Command("go", append([]string{"list", "-f", format}, listArgs...)...)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	for line := range strings.Lines(string(out)) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		p, dir := testPackage{path: fields[0]}, fields[1]
		for _, name := range fields[2:] {
			if strings.HasSuffix(name, "_test.go") {
				p.files = append(p.files, filepath.Join(dir, name))
			} else {
				p.sources = append(p.sources, filepath.Join(dir, name))
			}
		}
		all = append(all, p)
	}
	return all, nil
}

func printSelection(level string, listArgs []string) error {
	all, err := listPackages(listArgs)
	if err != nil {
		return err
	}
	var tests, packages []string
	for _, p := range all {
		found, err := testsOf(level, p.files)
		if err != nil {
			return err
		}
		if len(found) > 0 {
			tests, packages = append(tests, found...), append(packages, p.path)
		}
	}
	if len(tests) > 0 {
		fmt.Println("-run", patternOf(tests), strings.Join(packages, " "))
	}
	return nil
}

func printTimed(listArgs []string) error {
	all, err := listPackages(listArgs)
	if err != nil {
		return err
	}
	for _, p := range all {
		if len(p.files) == 0 {
			continue
		}
		tests, err := timedTests(p.files, p.sources)
		if err != nil {
			return err
		}
		if len(tests) > 0 {
			fmt.Println(p.path, patternOf(tests))
		}
	}
	return nil
}

// patternOf returns the value of the flag -run that selects some tests.
func patternOf(tests []string) string {
	return "^(" + strings.Join(slices.Compact(slices.Sorted(slices.Values(tests))), "|") + ")$"
}
