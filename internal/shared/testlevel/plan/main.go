// Plan tells the Makefile how to run the tests.
//
//	plan cpus
//	plan merge|release [FLAG...] PACKAGE...
//
// The first form prints the number of CPUs that Go may use, which follows the limit of a container. The second takes arguments
// of go list. It prints those of go test for the tests that the level adds or extends, or nothing if there are none. So a
// level can run after the one below it without repeating that.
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
	case len(args) > 1 && markers[args[0]] != nil:
		if err := printSelection(args[0], args[1:]); err != nil {
			log.Fatal("plan: ", err)
		}
	default:
		log.Fatal("usage: plan cpus, or plan merge|release [FLAG...] PACKAGE...")
	}
}

func printSelection(level string, listArgs []string) error {
	const format = "{{.ImportPath}}\t{{.Dir}}{{range .TestGoFiles}}\t{{.}}{{end}}{{range .XTestGoFiles}}\t{{.}}{{end}}"
	list := exec.Command("go", append([]string{"list", "-f", format}, listArgs...)...)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	var tests, packages []string
	for line := range strings.Lines(string(out)) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		name, dir, files := fields[0], fields[1], fields[2:]
		for i := range files {
			files[i] = filepath.Join(dir, files[i])
		}
		found, err := testsOf(level, files)
		if err != nil {
			return err
		}
		if len(found) > 0 {
			tests, packages = append(tests, found...), append(packages, name)
		}
	}
	if len(tests) > 0 {
		slices.Sort(tests)
		fmt.Printf("-run ^(%s)$ %s\n", strings.Join(slices.Compact(tests), "|"), strings.Join(packages, " "))
	}
	return nil
}
