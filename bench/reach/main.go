// Reach measures which statements of the replica and its programs the judged runs of make check reach, and how many
// mutations of them they catch.
//
// It reads the steps of check-impl, and repeats those that run the shipped code in a build with counters. Unit tests
// and benchmarks do not count: they reach code, but neither the specification nor a simulation judges what it does there.
// It prints the share of each package, lists the other blocks in missing.txt, and fails if a share has fallen.
//
// The result is a list of work, and no proof: a process that is killed also passes through its error paths.
//
// With -mutations, it builds a sample of mechanical mutations into one set of programs (mutations.go), and counts those that
// make a run fail (caught.go), or else a test of a package with a survivor (tests.go). The goals of -all-met and the benchmarks catch nothing here.
//
// Run it in the root of the repository:
//
//	go run ./bench/reach                  # all steps
//	go run ./bench/reach -steps damaged   # those with this in their title; the others keep their last result
//	go run ./bench/reach -steps '^$'      # none
//	go run ./bench/reach -mutations 200   # about half an hour
//	go run ./bench/reach -mutations 1000 -only 'impl/format/.*made false' -steps 'Kafka|settings'
//
// .ci/run spares the repetition. It lets make check run with counters, and passes on the results:
//
//	COUNTERS=$(go run ./bench/reach -counters) make check
//	go run ./bench/reach -counted out/check/steps
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

// figure is a share of the statements that must not fall.
type figure struct {
	name     string
	includes func(block) bool
	recorded float64 // in percent
}

// figures are those of docs/evidence.md.
var figures = []figure{
	{"the core without assert.go", func(b block) bool { return b.row() == "core" && b.file != "impl/core/assert.go" }, 98.7},
	{"all", func(block) bool { return true }, 86.6},
}

// tolerance is the number of points by which a figure may be lower than recorded. Runs of whole programs vary.
const tolerance = 1.0

func main() {
	out := flag.String("out", "out/reach", "the `directory` for the results")
	selected := flag.String("steps", "", "run only the steps whose titles match this `pattern`, and reuse the results of the others")
	counters := flag.Bool("counters", false, "only print the value of COUNTERS with which make check counts statements")
	counted := flag.String("counted", "", "take the results of such a make check from this `directory`, instead of running the steps")
	var s selection
	flag.IntVar(&s.count, "mutations", 0, "try this `number` of mutations, instead of counting statements")
	flag.Uint64Var(&s.seed, "seed", 1, "the `seed` of the sample of mutations")
	only := flag.String("only", "", "sample only the mutations whose lines in mutations.txt match this `pattern`")
	least := flag.Int("least", 0, "fail unless check-impl catches this `number` of mutations")
	flag.Parse()
	var badSteps, badOnly error
	s.steps, badSteps = regexp.Compile(*selected)
	s.only, badOnly = regexp.Compile(*only)
	err := errors.Join(badSteps, badOnly)
	switch {
	case err != nil:
	case *counters:
		var cover string
		cover, err = coverFlag()
		fmt.Println(cover)
	case s.count > 0:
		err = measureCaught(*out, s, *least)
	default:
		err = measure(*out, *counted, s.steps)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "reach:", err)
		os.Exit(1)
	}
}

func measure(out, counted string, selected *regexp.Regexp) error {
	steps, err := stepsOfCheck(".")
	if err != nil {
		return err
	}
	w, err := newWorkspace(out)
	if err != nil {
		return err
	}
	var results []*result
	for _, s := range steps {
		if counted != "" {
			err = w.adopt(s, counted)
		} else if selected.MatchString(s.title) {
			fmt.Println("running", s.title)
			err = w.run(s)
		}
		if err != nil {
			return err
		}
		r, err := w.load(s)
		if err != nil {
			return err
		}
		results = append(results, r)
	}

	c := newCoverage(w.blocks, results)
	c.print(os.Stdout)
	missing := filepath.Join(out, "missing.txt")
	if err := os.WriteFile(missing, c.missing(), 0o666); err != nil {
		return err
	}
	fmt.Printf("%s lists the blocks that no step reaches.\n", missing)
	return check(c, figures)
}

// check prints the figures, and returns an error for each that has fallen.
func check(c *coverage, figures []figure) error {
	var fallen []error
	for _, f := range figures {
		share := c.count(f.includes).percent()
		fmt.Printf("statements reached, %s: %.1f %% (recorded: %.1f %%)\n", f.name, share, f.recorded)
		if share < f.recorded-tolerance {
			fallen = append(fallen, fmt.Errorf("%s: the share has fallen from %.1f %% to %.1f %%: let a judged run reach the new code",
				f.name, f.recorded, share))
		}
	}
	return errors.Join(fallen...)
}
