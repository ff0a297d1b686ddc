package main

// This file measures how many mechanical mutations the runs of make check-impl catch.

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/quorate/quorate/bench/reach/mutated"
)

// campaign finds the mutations that some run catches.
//
// A mutation is caught only if a run fails while it alone is active. Trying each survivor in each run would take hours, so a run
// gets all the remaining mutations that affect it at once, and only a failure divides them. A mutation that hides another
// therefore lowers the score, and never raises it.
type campaign struct {
	runs []*run
	// overlay is the file that puts the mutations into a build.
	overlay string
	try     func(*run, []int) (outcome, error)
	// caught has the run and its failure, by the mutation's number.
	caught map[int]string
	cpu    time.Duration
}

// search tries the mutations from 0 to count-1, the cheapest runs first.
func (c *campaign) search(count int, progress io.Writer) error {
	slices.SortStableFunc(c.runs, func(a, b *run) int { return cmp.Compare(a.cpu, b.cpu) })
	tried := map[int]bool{}
	for i, r := range c.runs {
		var group []int
		for number := range count {
			if !r.affected[number] || c.caught[number] != "" {
				continue
			}
			if tried[number] {
				group = append(group, number)
				continue
			}
			tried[number] = true // many fail their first run, so that is not shared
			if _, err := c.divide(r, []int{number}, false); err != nil {
				return err
			}
		}
		if _, err := c.divide(r, group, false); err != nil {
			return err
		}
		fmt.Fprintf(progress, "run %d of %d: %d caught after %.0f CPU s: %s\n", i+1, len(c.runs), len(c.caught), c.cpu.Seconds(), r.title)
	}
	return nil
}

// divide finds the mutations of a group that fail a run. If the group is expected to fail, only its parts are tried.
func (c *campaign) divide(r *run, group []int, isExpected bool) (fails bool, err error) {
	if len(group) == 0 {
		return false, nil
	}
	if !isExpected || len(group) == 1 {
		o, err := c.try(r, group)
		c.cpu += o.cpu
		if err != nil || o.failure == "" {
			return false, err
		}
		if len(group) == 1 {
			c.caught[group[0]] = r.title + ": " + o.failure
			return true, nil
		}
	}
	half := len(group) / 2
	firstFails, err := c.divide(r, group[:half], false)
	if err == nil {
		_, err = c.divide(r, group[half:], !firstFails)
	}
	return true, err
}

// verdict says what has become of a mutation.
func (c *campaign) verdict(number int) string {
	affected := 0
	for _, r := range c.runs {
		if r.affected[number] {
			affected++
		}
	}
	switch {
	case c.caught[number] != "":
		return "caught by " + c.caught[number]
	case affected == 0:
		return "affects no run"
	}
	return fmt.Sprintf("survives %d runs", affected)
}

// selection chooses a sample.
type selection struct {
	count int
	seed  uint64
	// only and steps are patterns for the descriptions of mutations, and the titles of steps.
	only, steps *regexp.Regexp
}

func (s selection) sample() (chosen []mutation, of int, err error) {
	files, err := measuredFiles()
	if err != nil {
		return nil, 0, err
	}
	var all []mutation
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			return nil, 0, err
		}
		found, err := mutationsOf(file, string(source))
		if err != nil {
			return nil, 0, err
		}
		all = append(all, slices.DeleteFunc(found, func(m mutation) bool { return !s.only.MatchString(m.String()) })...)
	}
	return sample(all, s.seed, s.count), len(all), nil
}

// testsTitle is the title by which -steps selects the tests of the packages.
const testsTitle = "the packages' tests"

// measureCaught prints how many mutations of a sample the steps of check-impl or the packages' tests catch, and fails if
// the steps catch fewer than least.
func measureCaught(out string, s selection, least int) error {
	if s.count > mutated.Max {
		return fmt.Errorf("-mutations %d: want at most %d", s.count, mutated.Max)
	}
	chosen, of, err := s.sample()
	if err != nil {
		return err
	}
	steps, err := stepsOfCheck(".")
	if err != nil {
		return err
	}
	dir, err := filepath.Abs(filepath.Join(out, "mutated"))
	if err == nil {
		err = os.MkdirAll(dir, 0o777)
	}
	if err != nil {
		return err
	}
	fmt.Printf("building %d of %d mutations\n", len(chosen), of)
	c := &campaign{caught: map[int]string{}, try: func(r *run, numbers []int) (outcome, error) { return r.try(dir, numbers) }}
	if c.overlay, err = writeMutated(dir, chosen); err != nil {
		return err
	}
	steps = slices.DeleteFunc(steps, func(one step) bool { return !s.steps.MatchString(one.title) })
	if c.runs, err = buildRuns(dir, steps, c.overlay); err != nil {
		return err
	}
	for _, r := range c.runs {
		if err := r.measure(dir); err != nil {
			return err
		}
		c.cpu += r.cpu
		fmt.Printf("%.2f CPU s, affected by %d mutations: %s\n", r.cpu.Seconds(), len(r.affected), r.title)
	}
	if err := c.search(len(chosen), os.Stdout); err != nil {
		return err
	}
	byRuns := len(c.caught)
	if s.steps.MatchString(testsTitle) {
		if err := c.searchTests(dir, chosen, os.Stdout); err != nil {
			return err
		}
	}
	var list []byte
	for number, m := range chosen {
		list = fmt.Appendf(list, "%d %s\n\t%s\n", number, m, c.verdict(number))
	}
	name := filepath.Join(out, "mutations.txt")
	if err := os.WriteFile(name, list, 0o666); err != nil {
		return err
	}
	fmt.Printf("mutations caught: %d of %d, of which %d by check-impl, in %.0f CPU minutes. %s lists them.\n",
		len(c.caught), len(chosen), byRuns, c.cpu.Minutes(), name)
	if byRuns < least {
		return fmt.Errorf("want at least %d by check-impl: let a run judge the new code", least)
	}
	return nil
}
