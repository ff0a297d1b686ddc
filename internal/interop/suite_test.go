//go:build interop

package interop

// This file runs Kafka's own integration tests with kraftd as their controllers.

import (
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	suiteDir     = flag.String("suite", "", "run all of Kafka's tests, keep the results in this `directory`, and resume from them")
	suiteOnly    = flag.String("suite.run", "", "with -suite, run only the CLASS#METHOD names that match this `pattern`")
	suiteWorkers = flag.Int("suite.workers", 4, "with -suite, the number of JVMs")
	suiteOnKafka = flag.Bool("suite.kafka", false, "run the tests on Kafka's own controller")
)

const (
	suiteFiles = "testdata/suite"
	// suiteRelease is the release that the hooks and the lists in suiteFiles are for.
	suiteRelease = "4.4.0"
	// suiteMinimum is how many methods must pass in a whole run.
	suiteMinimum = 800
	// suiteMostRepeated is how many methods may pass only when they are repeated with the same kraftd.
	suiteMostRepeated = 20
)

// These are the outcomes of a method, besides the reasons in exceptions.txt.
const (
	suitePassed   = "passed"
	suiteFailed   = "failed"
	suiteWording  = "wording"
	suiteJVMOnly  = "jvm" // even a pass says nothing about kraftd
	suiteUncalled = "disabled, or without a controller"
)

var suiteReasons = []string{suiteWording, "kafka", suiteJVMOnly, "divergence"}

// suiteResult is the outcome of a test method with all of its parameters.
type suiteResult struct {
	Method  string
	Build   string // identifies the kraftd binary
	Seconds int
	Runs    int
	Served  bool // a kraftd led the test's quorum
	Failure string
	Wording []string // the comparisons of error messages that were let pass
	Leaked  bool     // threads remain that would fail the next test

	repeated bool // the method has failed before, with the same build
}

// outcome classifies a result, given the reason that exceptions.txt has for the method.
func (r suiteResult) outcome(reason string) string {
	differs := r.Failure != "" || len(r.Wording) > 0
	switch {
	case differs && reason == "", r.Failure != "" && reason == suiteWording:
		return suiteFailed
	case differs, reason == suiteJVMOnly && !*suiteOnKafka:
		return reason
	case r.Runs == 0, !r.Served && !*suiteOnKafka:
		return suiteUncalled
	}
	return suitePassed
}

// TestSuite runs Kafka's own integration tests with kraftd as their controllers: those in short.txt, or with -suite
// those in classes.txt. A method that does not pass must be in exceptions.txt.
func TestSuite(t *testing.T) {
	if kafka.version != suiteRelease {
		require.Empty(t, *suiteDir, "-suite needs %s=%s", versionVar, suiteRelease)
		t.Skipf("the suite needs %s=%s", versionVar, suiteRelease)
	}
	s := &suite{t: t, dir: *suiteDir, controller: "kraftd", reasons: suiteExceptions(t)}
	if *suiteOnKafka {
		s.controller = "kafka"
	}
	if s.dir == "" {
		s.runShort()
		return
	}
	require.NoError(t, os.MkdirAll(s.dir, 0o755))
	classes := suiteLines(t, "classes.txt")
	s.classPath = buildShim(t, s.controller, classes)
	counts := s.run(s.methodsOf(classes), *suiteWorkers)
	if *suiteOnly == "" {
		require.GreaterOrEqual(t, counts[suitePassed], suiteMinimum)
	}
}

// suite is one run of Kafka's tests.
type suite struct {
	t                          *testing.T
	dir, controller, classPath string
	reasons                    map[string]string
}

func (s *suite) runShort() {
	s.dir = s.t.TempDir()
	methods := suiteLines(s.t, "short.txt")
	var classes []string
	for _, method := range methods {
		class, _, _ := strings.Cut(method, "#")
		classes = append(classes, class)
	}
	s.classPath = buildShim(s.t, s.controller, classes)
	counts := s.run(methods, 1)
	require.Zero(s.t, counts[suiteUncalled])
}

func (s *suite) newJVM(number int) *suiteJVM {
	log := filepath.Join(s.dir, fmt.Sprintf("%s-%d.log", s.controller, number))
	return &suiteJVM{classPath: s.classPath, dir: s.t.TempDir(), log: log}
}

// methodsOf lists the test methods that -suite.run selects.
func (s *suite) methodsOf(classes []string) (all []string) {
	selected, err := regexp.Compile(*suiteOnly)
	require.NoError(s.t, err)
	jvm := s.newJVM(0)
	defer jvm.stop()
	for _, class := range classes {
		var methods []string
		require.NoError(s.t, jvm.ask(class, &methods), "%s: see %s", class, jvm.log)
		require.NotEmpty(s.t, methods, class)
		all = append(all, methods...)
	}
	for method := range s.reasons {
		assert.True(s.t, slices.Contains(all, method), "exceptions.txt names the unknown test %s", method)
	}
	return slices.DeleteFunc(all, func(method string) bool { return !selected.MatchString(method) })
}

// run runs the methods that have no accepted result yet, and returns the count of each outcome.
func (s *suite) run(methods []string, workers int) map[string]int {
	binary, err := os.ReadFile(kraftd)
	require.NoError(s.t, err)
	build := fmt.Sprintf("%.6x", sha256.Sum256(binary))
	journal, err := os.OpenFile(s.journal(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	require.NoError(s.t, err)
	defer journal.Close()

	earlier := s.results()
	queue := make(chan string, len(methods))
	for _, method := range methods {
		result, ran := earlier[method]
		if !ran || result.outcome(s.reasons[method]) == suiteFailed {
			queue <- method
		}
	}
	close(queue)
	var running sync.WaitGroup
	for number := range workers {
		jvm := s.newJVM(number)
		running.Go(func() {
			defer jvm.stop()
			for method := range queue {
				result := jvm.run(method)
				result.Build = build
				assert.NoError(s.t, json.NewEncoder(journal).Encode(result))
			}
		})
	}
	s.t.Parallel() // the JVMs mostly wait, so let the remaining tests run meanwhile
	running.Wait()
	return s.report(methods, build)
}

func (s *suite) journal() string { return filepath.Join(s.dir, s.controller+".jsonl") }

// results returns the last result of each method.
func (s *suite) results() map[string]suiteResult {
	text, err := os.ReadFile(s.journal())
	require.NoError(s.t, err)
	results := map[string]suiteResult{}
	for line := range strings.Lines(string(text)) {
		var result suiteResult
		if json.Unmarshal([]byte(line), &result) == nil { // an interruption can cut a line
			result.repeated = results[result.Method].Build == result.Build
			results[result.Method] = result
		}
	}
	return results
}

func (s *suite) report(methods []string, build string) map[string]int {
	results := s.results()
	counts := map[string]int{}
	otherBuild, repeated := 0, 0
	for _, method := range methods {
		result, ran := results[method]
		require.True(s.t, ran, "%s has no result", method)
		outcome := result.outcome(s.reasons[method])
		counts[outcome]++
		if result.Build != build {
			otherBuild++
		}
		if result.repeated && outcome != suiteFailed {
			repeated++
			s.t.Logf("%s passed only when it was repeated", method)
		}
		switch {
		case outcome == suiteFailed:
			s.t.Errorf("%s: %.500s %.300q", method, result.Failure, result.Wording)
		case outcome == suitePassed && s.reasons[method] != "" && !*suiteOnKafka:
			s.t.Logf("%s passed, although exceptions.txt lists it", method)
		}
	}
	fmt.Printf("interop: %d of Kafka's test methods on %s (%d results are from another build)\n", len(methods), s.controller, otherBuild)
	for _, outcome := range slices.Sorted(maps.Keys(counts)) {
		fmt.Printf("interop: %5d %s\n", counts[outcome], outcome)
	}
	assert.LessOrEqual(s.t, repeated, suiteMostRepeated, "methods that passed only when they were repeated")
	return counts
}

// suiteLines returns the lines of a list, without comments.
func suiteLines(t *testing.T, name string) []string {
	text, err := os.ReadFile(filepath.Join(suiteFiles, name))
	require.NoError(t, err)
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool {
		return line == "" || strings.HasPrefix(line, "#")
	})
}

// suiteExceptions returns the reason of each method that need not pass.
func suiteExceptions(t *testing.T) map[string]string {
	reasons := map[string]string{}
	for _, line := range suiteLines(t, "exceptions.txt") {
		reason, method, _ := strings.Cut(line, " ")
		require.Contains(t, suiteReasons, reason, line)
		reasons[method] = reason
	}
	return reasons
}
