// Command published injects published bugs into the specifications as source edits, and reports whether the default
// models detect each bug. Run it from the root of the repository:
//
//	go run ./bench/published [BUG]...
package main

import (
	"cmp"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/liveness"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/planted/published"
	"github.com/quorate/quorate/spec/audit"
)

// list is the file that has the bugs.
const list = "internal/shared/planted/published/bugs.go"

func main() {
	log.SetFlags(0)
	var err error
	if id := os.Getenv(planted.Switch); id != "" {
		err = report(id)
	} else {
		err = run(os.Args[1:])
	}
	if err != nil {
		log.Fatal(err)
	}
}

// run builds this program with all edits, and runs it for each of the named bugs, or for all.
func run(only []string) error {
	for _, id := range only {
		if !slices.ContainsFunc(published.Bugs, func(b planted.Fault) bool { return b.Name == id }) {
			return fmt.Errorf("unknown bug %q: see %s", id, list)
		}
	}
	dir, err := os.MkdirTemp("", "published")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	files, err := published.Sources(".", published.Bugs...)
	if err != nil {
		return fmt.Errorf("update %s: %w", list, err)
	}
	overlayFile, err := files.Write(".", dir)
	if err != nil {
		return err
	}
	program := filepath.Join(dir, "edited")
	if out, err := exec.Command("go", "build", "-overlay", overlayFile, "-o", program, "./bench/published").CombinedOutput(); err != nil {
		return fmt.Errorf("building the edited specifications: %w\n%s", err, out)
	}
	for _, b := range published.Bugs {
		if len(only) == 0 || slices.Contains(only, b.Name) {
			cmd := exec.Command(program)
			cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), planted.Switch+"="+b.Name), os.Stdout, os.Stderr
			if err := cmd.Run(); err != nil {
				return fmt.Errorf("%s: %w", b.Name, err)
			}
		}
	}
	return nil
}

// report prints the score of the active bug.
func report(id string) error {
	b, _ := module.Named(published.Bugs, func(b *planted.Fault) bool { return b.Name == id })
	verdict := "not expressible"
	for name := range strings.FieldsSeq(b.Subject) {
		m := audit.Specifications[slices.IndexFunc(audit.Specifications, func(m *module.Module) bool { return m.Name == name })]
		var err error
		if verdict, err = score(m, slices.Contains(published.OfProgress, id)); err != nil {
			return err
		}
		if strings.HasPrefix(verdict, "outcome") {
			break
		}
	}
	_, err := fmt.Printf("%-20s %s\n", id, verdict)
	return err
}

// score checks a module as quorate check does, until an outcome is violated: its swarm and long walks, its live
// models, and its default models, smallest first. Refinement is left out, since it shows no outcome.
// For a bug that only affects progress, it leaves out KRaft's safety models.
func score(m *module.Module, progress bool) (string, error) {
	if m.Swarm != nil {
		r, err := gate.RunSwarm(m, gate.SwarmOptions{Seed: 1, Outcomes: true, Raw: true}, checker.Options{Workers: 1})
		if err != nil {
			return "", err
		}
		if r.Failure != nil {
			where := "the swarm"
			if r.Long != nil {
				where = "a long walk"
			}
			return "outcome: " + r.Failure.Result.Violations[0].Name() + " in " + where, nil
		}
	}
	for i := 0; progress && i < len(m.Lives); i++ {
		if m.Lives[i].Deep {
			continue
		}
		res, err := m.RunLive(&m.Lives[i], "", checker.Options{Workers: 1})
		if _, ok := errors.AsType[*liveness.LimitError](err); ok {
			continue
		} else if err != nil {
			return "", err
		}
		for _, p := range res.Properties {
			if p.Verdict == "violated" {
				return fmt.Sprintf("outcome: %s in %s", p.Name, m.Lives[i].Name), nil
			}
		}
	}
	cases, _ := gate.Cases([]*module.Module{m})
	slices.SortStableFunc(cases, func(a, b *gate.Case) int { return cmp.Compare(a.Distinct, b.Distinct) })
	var guardOnly []*gate.Case
	verdict := "missed"
	for _, c := range cases {
		onlySafety := m.Name == "election" && !strings.HasPrefix(c.Name, "settle-")
		if c.Deep || c.Unsafe != "" || progress && onlySafety {
			continue
		}
		res, err := c.Explore(checker.Options{Workers: 1, MaxDistinct: 2*c.Distinct + 100_000})
		if err != nil {
			return "", err
		}
		if len(res.Violations) == 0 {
			continue
		}
		found := fmt.Sprintf("%s in %s", res.Violations[0].Name(), c.Name)
		if !gate.GuardOnly(m, res) {
			return "outcome: " + found, nil
		}
		guardOnly = append(guardOnly, c)
		if len(guardOnly) == 1 {
			verdict = "guard only: " + found
		}
	}
	harm, err := gate.FindHarm(guardOnly, module.Variant{}, checker.Options{Workers: 1})
	if harm != nil {
		verdict = "outcome, by a further search: " + harm.Flags()
	}
	return verdict, err
}
