package gate_test

import (
	"context"
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
)

// suiteOutcome is what a suite has printed, without its times, and what it has counted.
type suiteOutcome struct {
	text           string
	wrong, records int
	refined        uint64
	// seenByLast is the number of results that the last part has read.
	seenByLast int
}

// runSuite runs four parts, of which the first two take a minute each. The one with the title failing fails.
func runSuite(t *testing.T, workers int, failing string) (outcome suiteOutcome, took time.Duration) {
	part := func(title string, run func(*gate.Gate) error) gate.Part {
		return gate.Part{Title: title, ReadsResults: title == "last", Run: func(g *gate.Gate) error {
			if g.Refined++; title == failing {
				g.Wrong++
			}
			return run(g)
		}}
	}
	slow := func(*gate.Gate) error { time.Sleep(time.Minute); return nil }
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		g := &gate.Gate{Out: &out, Brief: true, Options: checker.Options{Workers: workers}}
		g.Record = func(*gate.Case, *checker.Result, gate.Verdict) { outcome.records++ }
		began := time.Now()
		require.NoError(t, g.Sections([]gate.Part{
			part("first", slow),
			part("second", slow),
			part("models", func(g *gate.Gate) error { return g.Models(lampModule(), "lamp", "") }),
			part("last", func(g *gate.Gate) error { outcome.seenByLast = len(g.Results); return nil }),
		}))
		took, outcome.wrong, outcome.refined = time.Since(began), g.Wrong, g.Refined
		outcome.text = regexp.MustCompile(` +[\d.]+ s\n`).ReplaceAllString(out.String(), "\n")
	})
	return outcome, took
}

func TestSectionsReportTheSameWithAnyWorkers(t *testing.T) {
	for _, failing := range []string{"", "first", "second", "models"} {
		oneByOne, _ := runSuite(t, 1, failing)
		early, _ := runSuite(t, 8, failing)
		assert.Equal(t, oneByOne, early, failing)
		assert.Equal(t, 1, early.seenByLast, failing)
		assert.Equal(t, min(len(failing), 1), strings.Count(early.text, "FAILED"), failing)
	}
}

func TestSectionsOverlapWithManyWorkers(t *testing.T) {
	_, took := runSuite(t, 8, "")
	assert.Equal(t, time.Minute, took)
	_, took = runSuite(t, 2, "")
	assert.Equal(t, 2*time.Minute, took)
}

func TestEarlyPanicDoesNotHideAnEarlierReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate.Gate{Out: io.Discard, Options: checker.Options{Workers: 8}}
		cause := errors.New("the specification panics")
		assert.Equal(t, cause, g.Sections([]gate.Part{
			{Title: "first", Run: func(*gate.Gate) error { time.Sleep(time.Minute); return cause }},
			{Title: "second", Run: func(*gate.Gate) error { panic(cause) }},
		}))
	})
}

// slowLamp takes its first step only when progress has been reported, or after ten seconds.
type slowLamp struct {
	lampSpec
	// These are a channel and a function, since the checker reads all other memory of a specification.
	reported <-chan struct{}
	report   context.CancelFunc
}

func (l *slowLamp) Next(s *lampState, out *checker.Sink[lampState]) {
	<-l.reported
	l.lampSpec.Next(s, out)
}

func (l *slowLamp) Write(line []byte) (int, error) {
	l.report()
	return len(line), nil
}

func TestLargeModelReportsItsProgress(t *testing.T) {
	reported, report := context.WithTimeout(t.Context(), 10*time.Second)
	defer report()
	lamp := &slowLamp{reported: reported.Done(), report: report}
	m := module.Of(&module.Listing[struct{}, lampSpec]{
		Name: "lamp", Actions: []string{"SwitchOn", "SwitchOff"}, Properties: properties, Models: []struct{}{{}},
		About: func(*struct{}) module.Model { return module.Model{Name: "lamp"} },
		Pins:  map[string]module.Pin{"lamp": {Distinct: 300_000, Depth: 2}},
		New:   func(*struct{}, *lampSpec, module.Drop) module.Subject { return module.Plain[lampState](lamp) },
	})
	g := &gate.Gate{Out: io.Discard, Options: checker.Options{Workers: 2, Progress: lamp, ProgressEvery: time.Millisecond}}
	require.NoError(t, g.Models(m, "lamp", ""))
	assert.Equal(t, context.Canceled, reported.Err())
}
