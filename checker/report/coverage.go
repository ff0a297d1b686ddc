package report

// This file has the report of -coverage.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// Coverage reports the use and cost of each action, and behaviour that the model may exclude unintentionally.
type Coverage struct {
	Actions []ActionCoverage `json:"actions"`
	// TableShare is the share of time spent inserting states and checking new ones. IdleShare is the share spent
	// looking for more steps of a state after its last step was found.
	TableShare float64 `json:"table_share"`
	IdleShare  float64 `json:"idle_share"`
	// Sampled is the number of states that were timed.
	Sampled uint64 `json:"sampled_states"`
	// Guards holds the specification's counts for its named guards. Each distinct local state is counted once.
	Guards []contract.GuardCount `json:"guards,omitempty"`
	// Warnings list reasons why a property may hold vacuously.
	Warnings []string `json:"warnings,omitempty"`
}

// ActionCoverage holds the counts of one action.
type ActionCoverage struct {
	Name string `json:"name"`
	// Enabled counts the states in which the action was taken, and Taken counts its steps. Within counts its
	// occurrences inside steps that perform a whole exchange.
	Enabled uint64 `json:"enabled_states"`
	Taken   uint64 `json:"taken"`
	Within  uint64 `json:"within,omitempty"`
	// New counts the states that this action reached first. With several workers, another action of the same level
	// may get the credit.
	New uint64 `json:"new"`
	// FirstDepth is the depth at which the action was first taken, or -1 if it never was.
	FirstDepth int `json:"first_depth"`
	// Share is the fraction of the run time spent generating the action's steps. In an interned System, that is
	// cache lookups, plus the action itself on a miss. TableShare is the action's fraction of the time spent
	// inserting states, in proportion to its steps.
	Share      float64 `json:"share"`
	TableShare float64 `json:"table_share"`
}

// coverage writes the coverage of a run.
func (p *Printer) coverage(c *Coverage) {
	if c == nil {
		return
	}
	percent := func(x float64) string { return fmt.Sprintf("%.1f %%", 100*x) }
	p.Line("")
	p.Line("  coverage: %s of the time was spent storing and checking new states, and %s evaluating disabled steps",
		percent(c.TableShare), percent(c.IdleShare))
	p.Line("  (estimated from %s states that were timed)", Thousands(c.Sampled))
	Table(p, "actions: states with a step, steps taken, new states, first depth, time generating steps, time storing states", c.Actions, func(a ActionCoverage) string {
		if a.Taken+a.Within == 0 {
			return a.Name + "\tnever enabled"
		}
		if a.Taken == 0 {
			return fmt.Sprintf("%s\twithin steps %s", a.Name, Thousands(a.Within))
		}
		return fmt.Sprintf("%s\t%s\t%s\t%s\t%d\t%s\t%s", a.Name, Thousands(a.Enabled), Thousands(a.Taken), Thousands(a.New),
			a.FirstDepth, percent(a.Share), percent(a.TableShare))
	})
	Table(p, "guards: times true and false, over the distinct local states in which they were evaluated", c.Guards, func(g contract.GuardCount) string {
		return fmt.Sprintf("%s.%s\t%s\t%s", g.Action, g.Guard, Thousands(g.True), Thousands(g.False))
	})
	for _, w := range c.Warnings {
		p.Line("  warning: %s", w)
	}
}

// Warn adds warnings about vacuous results. It does so only for a complete run.
func (c *Coverage) Warn(info *contract.Info, r *Result) {
	if r.Status == Limit || r.Partial {
		c.Warnings = append(c.Warnings, "the run stopped early: a complete run may cover more")
		return
	}
	taken := map[string]bool{}
	for _, a := range c.Actions {
		taken[a.Name] = a.Taken+a.Within > 0
		if !taken[a.Name] {
			c.Warnings = append(c.Warnings, fmt.Sprintf("action %s is never enabled", a.Name))
		}
	}
	for _, goal := range r.Never() {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s is never reached", goal))
	}
	untested := r.Untested()
	for i, p := range info.Properties {
		switch {
		case !slices.Contains(untested, p.Name):
		case contract.PropSet{First: info.RuledOut, More: info.MoreRuledOut}.Has(i):
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s holds vacuously: the model's constants exclude its subject", p.Name))
		default:
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s holds vacuously: %s never happens", p.Name, strings.ReplaceAll(p.Subject, " ", " or ")))
		}
	}
	for _, g := range c.Guards {
		switch {
		case g.True+g.False == 0:
			if taken[g.Action] {
				c.Warnings = append(c.Warnings, fmt.Sprintf("guard %s.%s is never evaluated", g.Action, g.Guard))
			}
		case g.False == 0:
			c.Warnings = append(c.Warnings, fmt.Sprintf("guard %s.%s was true in all %s evaluations", g.Action, g.Guard, Thousands(g.True)))
		case g.True == 0:
			c.Warnings = append(c.Warnings, fmt.Sprintf("guard %s.%s was false in all %s evaluations", g.Action, g.Guard, Thousands(g.False)))
		}
	}
}
