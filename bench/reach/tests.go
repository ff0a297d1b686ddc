package main

// This file tries the mutations that check-impl has not caught in the tests of their packages.
//
// A package's tests run once with all survivors active. Only a test that does not pass then becomes a run of the campaign, which
// counts a mutation if that test passes without it, and fails with it alone.

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/bench/reach/mutated"
)

// testsTimeout ends a process of tests, since a mutation may make one hang. The next process continues with the others.
const testsTimeout = 90 * time.Second

// testLine matches the lines of go test -v about a test, but not those about its subtests.
var testLine = regexp.MustCompile(`(?m)^(?:=== (RUN|PAUSE|CONT) +|--- (PASS|SKIP|FAIL): )([^\s/]+)(?: \(.*\))?$`)

// readTests returns the tests that have passed or were skipped, and those that have failed or were running at the end.
func readTests(output []byte) (passed, suspects []string) {
	last := map[string]string{}
	for _, match := range testLine.FindAllSubmatch(output, -1) {
		last[string(match[3])] = string(match[1]) + string(match[2])
	}
	for _, name := range slices.Sorted(maps.Keys(last)) {
		switch last[name] {
		case "PASS", "SKIP":
			passed = append(passed, name)
		case "RUN", "CONT", "FAIL":
			suspects = append(suspects, name)
		}
	}
	return passed, suspects
}

// survivors returns the numbers of the mutations that nothing has caught.
func (c *campaign) survivors(count int) (numbers []int) {
	for number := range count {
		if c.caught[number] == "" {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// searchTests tries the survivors of a sample in the tests of each package that has one. The sample's overlay is in a directory.
func (c *campaign) searchTests(dir string, sample []mutation, progress io.Writer) error {
	var packages []string
	for _, number := range c.survivors(len(sample)) {
		packages = append(packages, path.Dir(sample[number].file))
	}
	slices.Sort(packages)
	for _, pkg := range slices.Compact(packages) {
		program := filepath.Join(dir, "package.test")
		if err := os.RemoveAll(program); err != nil {
			return err
		}
		if err := goCommand("test", "-c", "-vet=off", "-overlay", c.overlay, "-o", program, "./"+pkg); err != nil {
			return err
		}
		if _, err := os.Stat(program); errors.Is(err, os.ErrNotExist) { // the package has no tests
			continue
		}
		if err := c.searchPackage(dir, pkg, len(sample)); err != nil {
			return err
		}
		fmt.Fprintf(progress, "%d caught after %.0f CPU s: the tests of %s\n", len(c.caught), c.cpu.Seconds(), pkg)
	}
	return nil
}

// searchPackage repeats a package's tests until each has passed with the survivors, or has been examined.
func (c *campaign) searchPackage(dir, pkg string, count int) error {
	command := fmt.Sprintf(`cd %s && exec "$BUILD/package.test" -test.timeout %v`, pkg, testsTimeout)
	var done []string
	for {
		rest := &run{command: fmt.Sprintf(`%s -test.v -test.skip '^(%s)$'`, command, strings.Join(done, "|"))}
		o, err := rest.perform(dir, activating(c.survivors(count)), time.Hour)
		c.cpu += o.cpu
		passed, suspects := readTests(o.output)
		if err != nil || len(suspects) == 0 {
			return err
		}
		for _, name := range suspects {
			test := &run{title: name + " of " + pkg, command: fmt.Sprintf(`%s -test.failfast -test.run '^%s$'`, command, name), mayBeFlaky: true}
			if err := c.examine(dir, test, count); err != nil {
				return err
			}
		}
		done = slices.Concat(done, passed, suspects)
	}
}

// examine finds the survivors that make a test fail. It passes over a test that fails without them.
func (c *campaign) examine(dir string, test *run, count int) error {
	err := test.measure(dir)
	c.cpu += test.cpu
	if errors.Is(err, errFailsUnmutated) {
		return nil
	} else if err != nil {
		return err
	}
	group := slices.DeleteFunc(c.survivors(count), func(number int) bool { return !test.affected[number] })
	_, err = c.divide(test, group, false)
	return err
}

// activating returns the variable that switches some mutations on.
func activating(numbers []int) string {
	return mutated.OnVariable + "=" + strings.Trim(fmt.Sprint(numbers), "[]")
}
