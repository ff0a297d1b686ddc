package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/checker/report"
)

// changed runs every edit of the lines that changed since a commit, and reports which check detects each edit.
// Passing the models means little for a change unless the models also detect bugs in the same lines.
func changed(since, out string, parallel int) error {
	found := false
	for _, of := range subjects {
		if of.module == replica.module {
			continue
		}
		args := []string{"diff", "--unified=0", "--no-color", "--no-ext-diff", "--end-of-options", since, "--"}
		for _, name := range of.rules {
			args = append(args, filepath.Join(of.dir, name))
		}
		git := exec.Command("git", args...)
		git.Stderr = os.Stderr
		diff, err := git.Output()
		if err != nil {
			return fmt.Errorf("git diff: %w", err)
		}
		if lines := linesOf(string(diff)); len(lines) > 0 {
			found = true
			r := &run{dir: filepath.Join(out, "changed", of.module), parallel: parallel}
			if err := r.nearby(of, lines); err != nil {
				return err
			}
		}
	}
	if !found {
		return errors.New("no rule or action of a specification differs from " + since)
	}
	return nil
}

var hunk = regexp.MustCompile(`^@@ -\S+ \+(\d+)(?:,(\d+))? @@`)

// linesOf returns the lines that a zero-context diff adds, as file:line. For a hunk that only deletes lines, it
// returns the two lines around the deletion.
func linesOf(diff string) map[string]bool {
	lines, file := map[string]bool{}, ""
	for line := range strings.Lines(diff) {
		if name, ok := strings.CutPrefix(line, "+++ "); ok {
			file = filepath.Base(strings.TrimSpace(name))
		} else if m := hunk.FindStringSubmatch(line); m != nil {
			first, _ := strconv.Atoi(m[1])
			n, _ := strconv.Atoi(cmp.Or(m[2], "1"))
			for i := range cmp.Or(n, 2) {
				lines[fmt.Sprintf("%s:%d", file, first+i)] = true
			}
		}
	}
	return lines
}

// nearby runs the edits that affect the given lines of a specification.
func (r *run) nearby(of subject, lines map[string]bool) error {
	s, all, err := of.edits()
	if err != nil {
		return err
	}
	r.edits = slices.DeleteFunc(all, func(e edit) bool { return !lines[e.Where] })
	fmt.Printf("%s: %d edits of the changed lines\n", of.dir, len(r.edits))
	if len(r.edits) == 0 {
		return nil
	}
	fmt.Print("Building the edits and checking them in the default models. This takes a few minutes.\n\n")
	verdicts, err := r.verdicts(of, s)
	if err != nil {
		return err
	}
	table, noticed := report.NewColumns(os.Stdout), 0
	fmt.Fprintln(table, "where\twas\tis\tthe models")
	for i, v := range verdicts {
		e, says := r.edits[i], "NOT NOTICED: "+v.By
		if v.noticed() {
			noticed, says = noticed+1, fmt.Sprintf("%s: %s (%s)", v.By, v.What, cmp.Or(v.Model, "in any model"))
		}
		fmt.Fprintf(table, "%s\t%.50s\t%.50s\t%s\n", e.Where, oneLine(e.Old), cmp.Or(oneLine(e.New), "(nothing)"), says)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	fmt.Printf("\n%d of %d edits were detected.\n", noticed, len(verdicts))
	if noticed < len(verdicts) {
		fmt.Println("Review the undetected edits. If one of them is a bug, the models may also miss a bug in your change.")
	}
	return nil
}
