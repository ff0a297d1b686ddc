package gate

// This file looks for the harm of an edit where it is most likely, before a whole catalogue is checked.

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
)

// Harm returns the first outcome that a run has violated, and the arguments of the command that shows that run. They are nil if
// there is none.
func (g *Gate) Harm() (property string, args []string) {
	if g.harm == "" {
		return "", nil
	}
	return g.harm, strings.Fields(g.showsHarm)
}

// noteHarm records a violated outcome, unless one is known. flags begins with the model's name.
func (g *Gate) noteHarm(property, command, flags string) {
	if g.harm == "" {
		g.harm, g.showsHarm = property, command+" -model "+flags
	}
}

// maxSuspectGrowth limits the search of a suspect to a multiple of its pinned states. An edit may give a model no end.
const maxSuspectGrowth = 20

// Suspects searches models in turn for a violated outcome, until one has it. It ignores pins and goals. If that model
// also violates one of the gravest properties, a little later, that is the harm.
func (g *Gate) Suspects(cases []*Case, gravest []string) error {
	for _, c := range cases {
		run, err := c.New(module.Variant{})
		if err != nil {
			return c.Named(err)
		}
		search := checker.Options{Context: g.Options.Context, Workers: g.Options.Workers, SkipValidation: true}
		search.MaxDistinct = max(maxSuspectGrowth*c.Distinct, maxHarmStatesPerModel)
		if search.Properties = Outcomes(c.Module(), run.Info()); search.Properties == nil {
			continue
		}
		res, err := run.Run(search)
		if _, isBeyond := errors.AsType[*checker.ModelError](err); isBeyond {
			continue // as in findHarmNearby
		} else if err != nil {
			return c.Named(err)
		}
		if len(res.Violations) > 0 {
			g.recordHarm(&Harm{Case: c, Result: graver(c, res, gravest, search)})
			return nil
		}
		if res.LimitedBy == "canceled" {
			g.Cut = true
			return nil
		}
	}
	return nil
}

// graver returns a run of c that violates one of the gravest properties, or else the run that is known.
func graver(c *Case, known *checker.Result, gravest []string, search checker.Options) *checker.Result {
	search.MaxDistinct = maxHarmStatesPerModel
	search.Properties = slices.DeleteFunc(search.Properties, func(name string) bool { return !slices.Contains(gravest, name) })
	if len(search.Properties) == 0 || slices.Contains(gravest, known.Violations[0].Property) {
		return known
	}
	if run, err := c.New(module.Variant{}); err == nil {
		if res, err := run.Run(search); err == nil && len(res.Violations) > 0 {
			return res
		}
	}
	return known
}

// SuspectWalks takes more long walks of a module than a check does, until one violates an outcome.
func (g *Gate) SuspectWalks(m *module.Module) error {
	so := SwarmOptions{Seed: cmp.Or(g.SwarmSeed, 1), Effort: max(g.SwarmEffort, refusedEffort), Outcomes: true}
	walks, h, err := longWalks(m, so, g.Options)
	if err != nil {
		return err
	}
	if g.Cut = g.Cut || walks.Status == checker.Limit; h != nil {
		g.recordHarm(h)
	}
	return nil
}
