package gate

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// Run explores the model under a variant, and uses its pins to save work. They size the table. And
// if mayReduce is set, a model with pinned orbits is first explored with symmetry, counting as if
// without. That result is returned only if it holds with all counts as pinned: an edit can break a
// symmetry, so anything else is decided by a search without it.
func (c *Case) Run(v module.Variant, opt checker.Options, mayReduce bool) (*checker.Result, error) {
	run, err := c.New(v)
	if err != nil {
		return nil, err
	}
	if c.Under(v) != (module.Variant{}) {
		return run.Run(opt)
	}
	if mayReduce && c.Orbits > 0 && c.Distinct > 0 && isPlainSearch(&opt) {
		reduced := opt
		reduced.Symmetry, reduced.Unreduced, reduced.ExpectedStates, reduced.MaxDistinct = true, true, c.Orbits, c.Orbits+1
		r, err := run.Run(reduced)
		if err == nil && (r.LimitedBy == "canceled" && len(r.Violations) == 0 || r.Status == checker.Holds && r.Orbits == c.Orbits &&
			r.Distinct == c.Distinct && r.Depth == c.Depth && (!opt.Projected || r.Projected == c.Projected)) {
			return r, nil
		}
		if run, err = c.New(v); err != nil {
			return nil, err
		}
	}
	if opt.ExpectedStates = c.Distinct; opt.Symmetry && c.Orbits > 0 {
		opt.ExpectedStates = c.Orbits
	}
	return run.Run(opt)
}

// isPlainSearch reports whether opt asks for a whole breadth-first search in one process's memory.
func isPlainSearch(o *checker.Options) bool {
	return !o.Symmetry && !o.Exact && !o.Explain && !o.Coverage && !o.SkipValidation && o.Counterexamples <= 1 && o.Order == report.BreadthFirst &&
		o.MaxDistinct == 0 && o.MaxDepth == 0 && o.Mem == 0 && o.Checkpoint == "" && o.Resume == "" && o.Cluster == nil
}

// runPinned explores the unchanged model. If projected is set, it counts the states without their budgets too.
func (c *Case) runPinned(opt checker.Options, projected, mayReduce bool) (*checker.Result, error) {
	run, err := c.New(module.Variant{})
	if err != nil {
		return nil, err
	}
	opt.Projected, opt.KeepGoing = projected && hasBudgets(run.Info()), c.Unsafe != ""
	res, err := c.Run(module.Variant{}, opt, mayReduce)
	if err != nil {
		return nil, fmt.Errorf("model %s: %w", c.Name, err)
	}
	if !opt.Projected {
		res.Projected = res.Distinct
	}
	return res, nil
}

// smallModel is the number of states below which several workers mostly wait for each other.
const smallModel = 200_000

// runSmall explores the small models of m side by side, with one worker each. The result has an
// entry for each model. That is nil if the model was skipped or failed: the caller then explores
// it, and so reports only the first error.
func (g *Gate) runSmall(m *module.Module, projected bool) []*checker.Result {
	opt := g.Options
	if opt.Progress != nil || !isPlainSearch(&opt) {
		return make([]*checker.Result, len(m.Models))
	}
	opt.Workers = 1
	results, _ := AtOnce(g.Options.Workers, len(m.Models), func(i int) (*checker.Result, error) {
		if c := Of(&m.Models[i]); !c.Deep && c.Distinct > 0 && c.Distinct < smallModel {
			return c.runPinned(opt, projected, !g.Full)
		}
		return nil, nil
	})
	return results
}
