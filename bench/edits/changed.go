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

// changed tries all edits of the lines that differ from a commit, and reports the check that detects each. A change
// that passes the models is only tested if the models detect mistakes in the same lines.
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

// linesOf are the lines that a diff without context adds, as file:line. Where it only takes some away,
// they are the two around the gap.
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

// nearby checks the edits of some lines of a specification.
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
	fmt.Print("They are built and tried in the standing models, which takes some minutes.\n\n")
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
	fmt.Printf("\n%d of %d are noticed.\n", noticed, len(verdicts))
	if noticed < len(verdicts) {
		fmt.Println("Look at the others. If one is a mistake, the models may have missed yours too.")
	}
	return nil
}
