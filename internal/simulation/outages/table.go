package outages

// This file has the notation in which scenarios.go and loads.go list their rows.

import (
	"fmt"
	"path"
	"time"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// table collects scenarios.
type table []Scenario

// option changes a scenario.
type option func(*Scenario)

// add adds a fault for each cluster that a pattern matches. "kraftd/*/near/NAME" has three and five voters.
func (t *table) add(pattern string, fault func(*run), options ...option) {
	for _, programName := range []string{"kraftd", "embedded"} {
		for _, voters := range []int{3, 5} {
			for distance, roundTrip := range map[string]time.Duration{"near": near, "distant": distant} {
				name := fmt.Sprintf("%s/%d/%s/%s", programName, voters, distance, path.Base(pattern))
				if matches(pattern, name) {
					*t = append(*t, Scenario{
						Name: name, Limits: Measures{}, Goals: Measures{},
						isKraftd: programName == "kraftd", voters: voters, roundTrip: roundTrip,
						kinds: []simcluster.CallKind{write, read}, fault: fault, lasts: 8 * time.Second,
					})
				}
			}
		}
	}
	t.change(pattern, options...)
}

// change applies options to the rows that a pattern matches.
func (t table) change(pattern string, options ...option) {
	found := false
	for i := range t {
		if matches(pattern, t[i].Name) {
			found = true
			for _, apply := range options {
				apply(&t[i])
			}
		}
	}
	if !found {
		panic("outages: no scenario matches " + pattern)
	}
}

func matches(pattern, name string) bool {
	matched, err := path.Match(pattern, name)
	return matched && err == nil
}

func limit(m Measure, most int) option { return func(s *Scenario) { s.Limits[m] = most } }

func goal(m Measure, most int) option { return func(s *Scenario) { s.Goals[m] = most } }

func lasts(d time.Duration) option { return func(s *Scenario) { s.lasts = d } }

func with(t simcluster.Timeouts) option { return func(s *Scenario) { s.timeouts = t } }

func megabits(perSecond float64) option {
	return func(s *Scenario) { s.bandwidth = int(perSecond * 1e6 / 8) }
}

func behind(n simhost.Network) option { return func(s *Scenario) { s.network = n } }

func idles(d time.Duration) option { return func(s *Scenario) { s.idles = d } }

func hasReports(s *Scenario) { s.hasReports = true }

// transactions gives the nodes a BatchMachine, whose transactions take between two times.
func transactions(least, most time.Duration) option {
	return func(s *Scenario) {
		s.transaction = func(r simcluster.Random) time.Duration { return least + r.UpTo(most-least) }
	}
}

func needsElection(s *Scenario) { s.needsElection = true }

// mustRecover is for faults that leave a majority of healthy voters connected.
func mustRecover(s *Scenario) {
	const threeFetchTimeouts = 6 * time.Second
	s.kinds = []simcluster.CallKind{write, read, refusal}
	s.Limits[Recovery] = milliseconds(threeFetchTimeouts)
	s.lasts = 2 * threeFetchTimeouts
}
