package kafkatest

// This file runs many seeds, and sums up their findings.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/shared/cputime"
)

// Campaign runs the schedules of many seeds.
type Campaign struct {
	Environment
	Seeds   iter.Seq[uint64]
	Workers int
	// Scripts also plays the script of each known bug.
	Scripts bool
	// Until, if not empty, ends the campaign at the first finding of that kind, or at [AnyNew] one.
	Until string
	// Each, if not nil, is called after each run, by one goroutine at a time.
	Each func(seed int, o *Outcome, sofar *Summary)
}

// AnyNew is the value of Campaign.Until that stands for any new finding.
const AnyNew = "new"

// Summary is the result of a campaign.
type Summary struct {
	Releases string `json:"releases"`
	// Runs is the sum of Accepted, which have no finding, Known, which have only known ones, and New.
	Runs     int `json:"runs"`
	Accepted int `json:"accepted"`
	Known    int `json:"known"`
	New      int `json:"new"`
	// Progress counts the runs in which the quorum was seen to work after the faults.
	Progress int `json:"progress"`
	// Steps, Actions and Crashes are as in Outcome.
	Steps      int64   `json:"steps"`
	Actions    int64   `json:"actions"`
	Crashes    int64   `json:"crashes"`
	CPUSeconds float64 `json:"cpuSeconds"`
	// Digest combines the digests of all runs, whatever their order.
	Digest   string   `json:"digest"`
	Findings []*Tally `json:"findings"`
	// Controllers counts the runs with Kafka's loader and controller. NoController is the reason if there can be none.
	Controllers  int    `json:"controllers"`
	NoController string `json:"noController,omitempty"`
	// Deviations counts the runs that showed each allowed difference from the protocol.
	Deviations map[string]int `json:"deviations"`
	Origins    Origins        `json:"origins"`
	// Played names the bugs whose scripts were played. Those do not count as runs.
	Played []string `json:"played,omitempty"`

	// unreached has the reason why a bug's script could not have shown it, by the bug's name.
	unreached map[string]string
	digest    uint64
}

// Tally counts the runs with one kind of finding. Its example is from the lowest seed.
type Tally struct {
	Finding
	Runs int `json:"runs"`
	Seed int `json:"seed"`
	// ScriptOf names the bug whose script is the example, if no seed has the finding.
	ScriptOf string `json:"scriptOf,omitempty"`
	// Report is the directory with the shrunk script and its story, if one was written.
	Report string `json:"report,omitempty"`
	// Script is the example's, which is shrunk if there is a report.
	Script *Script `json:"-"`
}

// Source names the schedule of the example.
func (t *Tally) Source() string {
	if t.ScriptOf != "" {
		return "the script of " + t.ScriptOf
	}
	return fmt.Sprint("seed ", t.Seed)
}

// runsPerWorker is the number of runs that share a worker's JVMs, so that their calls form batches.
const runsPerWorker = 24

// MaxSeed is the highest seed.
const MaxSeed = 1<<31 - 1

// Run runs the campaign. If the context ends, it returns the summary so far and the context's error.
func (c *Campaign) Run(ctx context.Context) (*Summary, error) {
	summary := &Summary{Findings: []*Tally{}, Deviations: map[string]int{}}
	began := cputime.Used()
	next, stop := iter.Pull(c.Seeds)
	defer stop()
	var mu sync.Mutex
	var failure error
	var used time.Duration
	// report adds a worker's result, and returns its next seed.
	report := func(seed int, o *Outcome, err error) (int, bool) {
		mu.Lock()
		defer mu.Unlock()
		failure = cmp.Or(failure, ctx.Err(), err)
		if err == nil && o != nil {
			summary.add(seed, o)
			if c.Each != nil {
				c.Each(seed, o, summary)
			}
			if o.Shows(c.Until) != nil || c.Until == AnyNew && o.HasNew() {
				stop()
			}
		}
		following, ok := next()
		if following > MaxSeed {
			failure = cmp.Or(failure, fmt.Errorf("seed %d is above the limit of %d", following, MaxSeed))
		}
		return int(following), ok && failure == nil
	}
	var workers sync.WaitGroup
	var played []playedScript
	var unplayed []string
	for worker := range c.Workers {
		seed, ok := report(0, nil, nil)
		if !ok {
			break
		}
		workers.Go(func() {
			lab, end, err := c.Open(ctx)
			if err != nil {
				report(seed, nil, err)
				return
			}
			var runs sync.WaitGroup
			for i := 0; ok; i++ {
				own, first := Lab{Builds: lab.Builds, Dir: fmt.Sprint(lab.Dir, i), ControllerPercent: lab.ControllerPercent}, seed
				runs.Go(func() {
					for seed, ok := first, true; ok; {
						o, err := own.Random(seed)
						seed, ok = report(seed, o, err)
					}
				})
				if ok = i+1 < runsPerWorker; ok {
					seed, ok = report(0, nil, nil)
				}
			}
			if c.Scripts && worker == 0 {
				played, unplayed, err = lab.playBugs()
			}
			runs.Wait()
			cpu := end()
			mu.Lock()
			defer mu.Unlock()
			used, summary.Releases = used+cpu, lab.Releases()
			failure = cmp.Or(failure, ctx.Err(), err)
			if reason := lab.checkController(); reason != nil {
				summary.NoController = reason.Error()
			}
		})
	}
	workers.Wait()
	for _, p := range played {
		summary.AddScript(p.bug, p.outcome)
	}
	for _, bug := range unplayed {
		summary.noteUnreached(bug, "its script needs Kafka's controller, which is not hosted for this build")
	}
	summary.CPUSeconds, summary.Digest = (used + cputime.Used() - began).Seconds(), fmt.Sprintf("%016x", summary.digest)
	slices.SortFunc(summary.Findings, func(a, b *Tally) int {
		return cmp.Or(count(a.Known)-count(b.Known), b.Runs-a.Runs, cmp.Compare(a.Kind, b.Kind))
	})
	if failure == nil && summary.Runs == 0 {
		failure = errors.New("no schedule was run")
	}
	if failure == nil {
		summary.Origins, failure = c.Origins()
	}
	return summary, failure
}

// playedScript is the outcome of a known bug's script.
type playedScript struct {
	bug     string
	outcome *Outcome
}

// playBugs plays the script of each known bug that the builds can run, and names the other bugs.
func (l *Lab) playBugs() (played []playedScript, unplayed []string, err error) {
	for _, bug := range Bugs {
		script, err := bug.schedule()
		if err != nil {
			return nil, nil, err
		}
		if !l.CanPlay(script) {
			unplayed = append(unplayed, bug.Name)
			continue
		}
		o, err := l.PlayBug(&bug)
		if err != nil {
			return nil, nil, err
		}
		played = append(played, playedScript{bug.Name, o})
	}
	return played, unplayed, nil
}

// AddScript adds those findings of a named script that the summary lacks.
func (s *Summary) AddScript(name string, o *Outcome) {
	if !o.HasNew() { // otherwise it ended early, and does not show that its bug is fixed
		s.Played = append(s.Played, name)
	}
	if o.Unreached != "" {
		s.noteUnreached(name, o.Unreached)
	}
	for _, f := range o.Findings {
		example := Tally{Finding: f, ScriptOf: name, Script: o.Script}
		if t := s.tally(f.Kind); t == nil {
			s.Findings = append(s.Findings, &example)
		} else if t.Runs == 0 && f.Kind == name {
			*t = example
		}
	}
}

func (s *Summary) noteUnreached(bug, reason string) {
	if s.unreached == nil {
		s.unreached = map[string]string{}
	}
	s.unreached[bug] = reason
}

// tally returns the tally of a kind, or nil.
func (s *Summary) tally(kind string) *Tally {
	if i := slices.IndexFunc(s.Findings, func(t *Tally) bool { return t.Kind == kind }); i >= 0 {
		return s.Findings[i]
	}
	return nil
}

func (s *Summary) add(seed int, o *Outcome) {
	s.Runs++
	s.Controllers += count(o.Script.Setup.hasController())
	for _, name := range o.Deviations {
		s.Deviations[name]++
	}
	s.Progress += count(o.Progress)
	s.Crashes += o.Crashes
	s.Steps, s.Actions, s.digest = s.Steps+o.Steps, s.Actions+o.Actions, s.digest+o.Digest
	switch {
	case len(o.Findings) == 0:
		s.Accepted++
	case o.HasNew():
		s.New++
	default:
		s.Known++
	}
	for _, f := range o.Findings {
		t := s.tally(f.Kind)
		if t == nil {
			t = &Tally{Seed: MaxSeed}
			s.Findings = append(s.Findings, t)
		}
		t.Runs++
		if seed <= t.Seed {
			t.Finding, t.Seed, t.Script = f, seed, o.Script
		}
	}
}

// HasNew reports whether a finding is not a known bug.
func (o *Outcome) HasNew() bool {
	return slices.ContainsFunc(o.Findings, func(f Finding) bool { return !f.Known })
}
