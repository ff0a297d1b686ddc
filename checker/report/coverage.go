package report

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
)

// Coverage reports the use and cost of each action, and behaviour that the model may exclude unintentionally.
type Coverage struct {
	Actions []ActionCoverage `json:"actions"`
	// The rest of the time: Table is the insertion of states, with the judging of new
	// ones; Idle the search for steps of states, after the last that was found.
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
	// Enabled counts states in which a step of the action was taken, Taken the steps,
	// Within those inside of steps that carry out an exchange.
	Enabled uint64 `json:"enabled_states"`
	Taken   uint64 `json:"taken"`
	Within  uint64 `json:"within,omitempty"`
	// New counts states that this action was the first to reach. With several workers
	// it may be another of the same level.
	New uint64 `json:"new"`
	// FirstDepth is the number of steps before the first; -1 if it was never taken.
	FirstDepth int `json:"first_depth"`
	// Share is the part of the time of the run that went into making its steps: in an
	// interned System look-ups, and on first sight the action itself. TableShare is
	// its part, by the number of steps, of the time that inserting states took.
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
	p.Line("  coverage: of the time %s went into the table and the judging of new states, %s into looking for steps that are not enabled",
		percent(c.TableShare), percent(c.IdleShare))
	p.Line("  (estimated from %s states that were timed)", Thousands(c.Sampled))
	Table(p, "actions: states with a step, steps taken, new states, depth of the first, time to make its steps, time in the table", c.Actions, func(a ActionCoverage) string {
		if a.Taken+a.Within == 0 {
			return a.Name + "\tnever enabled"
		}
		if a.Taken == 0 {
			return fmt.Sprintf("%s\twithin steps %s", a.Name, Thousands(a.Within))
		}
		return fmt.Sprintf("%s\t%s\t%s\t%s\t%d\t%s\t%s", a.Name, Thousands(a.Enabled), Thousands(a.Taken), Thousands(a.New),
			a.FirstDepth, percent(a.Share), percent(a.TableShare))
	})
	Table(p, "guards: true, false, in the distinct local states where they were asked", c.Guards, func(g contract.GuardCount) string {
		return fmt.Sprintf("%s.%s\t%s\t%s", g.Action, g.Guard, Thousands(g.True), Thousands(g.False))
	})
	for _, w := range c.Warnings {
		p.Line("  warning: %s", w)
	}
}

// Warn adds warnings about vacuous results. It does so only for a complete run.
func (c *Coverage) Warn(info *contract.Info, r *Result) {
	if r.Status == Limit || r.Partial {
		c.Warnings = append(c.Warnings, "the run did not come to its end: what was not met may be met later")
		return
	}
	taken := map[string]bool{}
	for _, a := range c.Actions {
		if taken[a.Name] = a.Taken+a.Within > 0; !taken[a.Name] {
			c.Warnings = append(c.Warnings, fmt.Sprintf("action %s is never enabled", a.Name))
		}
	}
	judged := map[string]bool{}
	for _, p := range r.Properties {
		judged[p.Name] = true
		if p.Kind == contract.Sometimes.String() {
			if taken[p.Name] = p.Verdict == "reached"; p.Verdict == "never" {
				c.Warnings = append(c.Warnings, fmt.Sprintf("%s is never reached", p.Name))
			}
		}
	}
	for _, p := range info.Properties {
		if happens, known := taken[p.Subject]; judged[p.Name] && p.Subject != "" && known && !happens {
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s holds of nothing: %s does not happen", p.Name, p.Subject))
		}
	}
	for _, g := range c.Guards {
		switch {
		case g.True+g.False == 0:
			if taken[g.Action] {
				c.Warnings = append(c.Warnings, fmt.Sprintf("guard %s.%s is never asked", g.Action, g.Guard))
			}
		case g.False == 0:
			c.Warnings = append(c.Warnings, fmt.Sprintf("guard %s.%s never refused anything, of %s times that it was asked", g.Action, g.Guard, Thousands(g.True)))
		case g.True == 0:
			c.Warnings = append(c.Warnings, fmt.Sprintf("guard %s.%s was always false, %s times", g.Action, g.Guard, Thousands(g.False)))
		}
	}
}
