// Verdict is `make verdict`. It lints, tests and checks what a change can affect, and ends at the first failure.
//
//	verdict [-base COMMIT] [-n]
//
// The change is everything that differs from the point where the work left the base, committed or not. graph.go finds
// the packages that it affects, and plan.go the make targets for those. Run it in the root of the repository.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strings"
	"time"
)

func main() {
	log.SetFlags(0)
	base := flag.String("base", "main", "compare with this branch or commit")
	dry := flag.Bool("n", false, "print the steps without running them")
	flag.Parse()

	began := time.Now()
	changed, err := changedFiles(".", *base)
	if err != nil {
		log.Fatal("verdict: ", err)
	}
	if len(changed) == 0 {
		log.Fatalf("verdict: nothing differs from %s: name an earlier commit, as in make verdict BASE=HEAD~1", *base)
	}
	g, err := loadGraph(".")
	if err != nil {
		log.Fatal("verdict: ", err)
	}
	for _, s := range plan(g, changed) {
		fmt.Println("==", s)
		if *dry {
			continue
		}
		cmd := exec.Command("make", append([]string{"--no-print-directory"}, s...)...)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		if err := cmd.Run(); err != nil {
			log.Fatalf("verdict: FAILED after %v: %s", time.Since(began).Round(time.Second), s)
		}
	}
	if !*dry {
		fmt.Printf("verdict: passed in %v. .ci/run adds the slow tests, the race detector and other projects' programs.\n", time.Since(began).Round(time.Second))
	}
}

// changedFiles returns the paths of the files that were edited, added or deleted since the work left base.
func changedFiles(root, base string) (files []string, err error) {
	for _, args := range [][]string{
		{"diff", "-z", "--name-only", "--no-renames", "--merge-base", "--end-of-options", base, "--"},
		{"ls-files", "-z", "--others", "--exclude-standard"},
	} {
		git := exec.Command("git", args...)
		git.Dir, git.Stderr = root, os.Stderr
		out, err := git.Output()
		if err != nil {
			return nil, fmt.Errorf("git %s: %w", args[0], err)
		}
		files = append(files, strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })...)
	}
	return files, nil
}
