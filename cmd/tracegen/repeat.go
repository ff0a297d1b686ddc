package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/internal/simulation/programs"
)

// This file writes the command that repeats one run. A flag that it does not know is passed on, so a new one cannot be forgotten.

// flagsOfCampaigns select the runs, and say what to report of them. They change no run.
var flagsOfCampaigns = []string{"all-met", "check", "for", "json", "keep-going", "out", "pairs", "parallel", "quiet", "script", "seeds", "shrink", "sim"}

// repetition is a command line that is being written.
type repetition struct {
	line string
	// decided lists the flags whose values come from the run, which may have been reduced, and not from the user's command.
	decided []string
}

// set adds a flag if the run needs it, and otherwise leaves it out.
func (r *repetition) set(name string, isNeeded bool, value any) {
	r.decided = append(r.decided, name)
	if isNeeded {
		r.line += fmt.Sprintf(" -%s=%v", name, value)
	}
}

// setDrafts names the drafts of the run, whether the user or the seed has chosen them.
func (r *repetition) setDrafts(kips []string) {
	r.set("kips", len(kips)+len(core.Drafts()) > 0, strings.Join(kips, ","))
}

// finish adds the user's other flags.
func (r *repetition) finish(flags *pflag.FlagSet) string {
	flags.Visit(func(f *pflag.Flag) {
		value := f.Value.String()
		if list, ok := f.Value.(pflag.SliceValue); ok {
			value = strings.Join(list.GetSlice(), ",")
		}
		r.set(f.Name, !slices.Contains(r.decided, f.Name) && !slices.Contains(flagsOfCampaigns, f.Name), value)
	})
	return r.line + " -out DIR"
}

// line returns the command that repeats a run of the core.
func (s *simulation) line(cfg *sim.Config) string {
	r := repetition{line: fmt.Sprintf("tracegen sim -check -seeds %d", cfg.Seed)}
	r.set("voters", cfg.Voters > 0, cfg.Voters)
	r.set("observers", cfg.Observers != 0, cfg.Observers)
	r.set("clients", cfg.Clients > 0, cfg.Clients)
	r.set("steps", cfg.Steps > 0, cfg.Steps)
	r.set("heals", cfg.Heals != 1, cfg.Heals)
	r.set("no-snapshots", !cfg.Snapshots, true)
	r.set("no-pauses", !cfg.Pauses, true)
	r.set("members", cfg.Members, true)
	r.set("slow-links", cfg.SlowLinks, true)
	r.set("begins-static", cfg.Members && cfg.BeginsStatic, true)

	only := "none"
	if others := cfg.Without.Others(); others != 0 {
		only = others.String()
	}
	isOnlyShorter := cfg.Without != 0 && len(only) < len(cfg.Without.String())
	r.set("only", isOnlyShorter, only)
	r.set("without", cfg.Without != 0 && !isOnlyShorter, cfg.Without)
	r.set("skip", len(cfg.Skip) > 0, cfg.Skip)
	r.setDrafts(cfg.KIPs)
	return r.finish(s.flags)
}

// commandOf returns the command that repeats a run of whole programs, in the exact build or in this one.
func (p *programRuns) commandOf(job programs.Job, exact bool) string {
	r := repetition{
		line:    fmt.Sprintf("tracegen sim -programs %s -seeds %d -exact=%v", job.Program, job.Seed, exact),
		decided: []string{"programs", "exact", "no-events"},
	}
	r.set("twice", exact && p.checking.twice > 0, p.checking.twice)
	r.set("check", exact && p.checking.twice > 0, true)
	r.set("hostile", job.Hostile != exact, job.Hostile)
	r.set("schedule", job.Schedule > 0, job.Schedule)
	r.set("skip", len(job.Skip) > 0, job.Skip)
	r.setDrafts(job.KIPs)
	return r.finish(p.flags)
}
