package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// Verdict is the outcome of a run, as an exit code. It implements error so that commands can return it.
type Verdict int

// Verdicts.
const (
	Holds    Verdict = 0 // as it should
	Violated Verdict = 1
	Usage    Verdict = 2 // the question is malformed
	Limit    Verdict = 3 // it ended before its end: nothing is claimed
)

// Error implements error.
func (v Verdict) Error() string { return fmt.Sprintf("exit code %d", int(v)) }

// Err is the verdict as an error, nil if all is as it should be.
func (v Verdict) Err() error {
	if v == Holds {
		return nil
	}
	return v
}

// Worse returns the more severe of two verdicts: a violation, then a run that could not be made, then a limit.
func (v Verdict) Worse(w Verdict) Verdict {
	if v == Holds || w == Holds {
		return max(v, w)
	}
	return min(v, w)
}

// Case is a model to run, with its expected result.
type Case struct {
	*module.Model
	// Variant is the variant that the model's file specifies.
	Variant module.Variant
	Expect  Expectation
	// Pinned is the file that has the numbers of the model.
	Pinned string
	// listed is the name that the model had before constants were set, and set their flags.
	listed string
	base   *module.Model // the model before that
	set    []string
}

// Expectation is the required outcome of a run. The zero value expects all properties to hold.
type Expectation struct {
	// Verdict is "holds", "violates" or "never", of Property where it names one.
	Verdict, Property string
	// Why explains why the model is expected to violate a property.
	Why string
}

// Of is the case of a model that a module lists.
func Of(m *module.Model) *Case {
	c := &Case{Model: m, Pinned: m.Module().Pinned}
	if m.Unsafe != "" {
		c.Expect = Expectation{
			Verdict: "violates", // the first violated property, which need not be m.Unsafe
			Why:     "the model is there to show an assumption without which " + m.Unsafe + " does not hold",
		}
	}
	return c
}

// With is the same model with constants set.
func (c *Case) With(list []module.Setting) (*Case, error) {
	m, err := c.Set(list)
	if err != nil {
		return nil, err
	}
	changed := Of(m)
	changed.Variant, changed.listed, changed.set = c.Variant, cmp.Or(c.listed, c.Name), slices.Clone(c.set)
	changed.base = cmp.Or(c.base, c.Model)
	for _, s := range list {
		flag := " -set " + s.Name + "="
		changed.set = append(slices.DeleteFunc(changed.set, func(old string) bool { return strings.HasPrefix(old, flag) }), flag+s.Value)
	}
	return changed, nil
}

// Under is v, or the variant of the model if v is none.
func (c *Case) Under(v module.Variant) module.Variant {
	if v == (module.Variant{}) {
		return c.Variant
	}
	return v
}

// New is the model under v, or else under its own variant, to be explored.
func (c *Case) New(v module.Variant) (checker.Runnable, error) {
	return c.Model.New(c.Under(v))
}

// Explore runs the model as it is.
func (c *Case) Explore(opt checker.Options) (*checker.Result, error) {
	r, err := c.New(module.Variant{})
	if err != nil {
		return nil, err
	}
	return r.Run(opt)
}

// Judge compares a result with the model's expectations: a mutation may be caught by an unreached goal, a model may
// be expected to violate a property, and state counts are pinned. If flags change the model, only the verdict
// counts.
func (c *Case) Judge(asked module.Variant, r *checker.Result) (v Verdict, note string) {
	v = Verdict(r.Status.ExitCode())
	switch {
	case r.Status == report.Vacuous:
		return Violated, "VACUOUS: " + r.Vacuity
	case asked != (module.Variant{}) || v == Limit:
	case c.Expect.Verdict != "":
		if !c.Expect.met(r) {
			return Violated, "NOT AS EXPECTED: " + strings.TrimSpace(c.Expect.Verdict+" "+c.Expect.Property)
		}
		return c.pinned(r, "as expected"+report.Prefixed(": ", c.Expect.Why))
	case r.Status == checker.Holds:
		if note := c.lost(r); note != "" {
			return Violated, note
		}
		return c.pinned(r, "")
	}
	if note := c.NeverReached(asked, r); note != "" {
		return Violated, note
	}
	return v, ""
}

// NeverReached describes how a mutation is caught by an unreached goal in its listed model, or returns "".
func (c *Case) NeverReached(asked module.Variant, r *checker.Result) string {
	v := c.Under(asked)
	mu, ok := c.Module().MutationNamed(v.Mutation)
	if !ok || v != (module.Variant{Mutation: mu.ID}) || mu.Model != c.Name || r.Status != checker.Holds || !slices.Contains(r.Never(), mu.Property) {
		return ""
	}
	return fmt.Sprintf("caught: %s is never reached", mu.Property)
}

// lost names the goal that the model no longer reaches, if that identifies a mutation.
func (c *Case) lost(r *checker.Result) string {
	for _, mu := range c.Module().Mutations {
		if mu.Model == c.Name && mu.Steps == 0 && mu.Harmless == "" && slices.Contains(r.Never(), mu.Property) {
			return fmt.Sprintf("NEVER REACHED: %s, as with the bug %s", mu.Property, mu.ID)
		}
	}
	return ""
}

// Changed explains a run in which all properties hold but the counts differ from the pins, and suggests further
// checks.
func (c *Case) Changed() string {
	models, states := 0, uint64(0)
	for _, m := range c.Module().Models {
		if !m.Deep {
			models, states = models+1, states+m.Distinct
		}
	}
	return fmt.Sprintf(`The specification reaches other states than when these numbers were written.
  If you wanted no change of behaviour, that is a mistake. If you did, this model finds no
  harm in it. Run check -module %s for all its models (%d, with %s states)
  and for liveness. If all hold, pin the new numbers.`, c.Module().Name, models, Count(states))
}

// met reports whether a run that came to its end did so as it must.
func (x Expectation) met(r *checker.Result) bool {
	switch x.Verdict {
	case "violates":
		return x.Property == "" && r.Caught() || slices.ContainsFunc(r.Violations, func(v report.Violation) bool { return v.Property == x.Property })
	case "never":
		return len(r.Violations) == 0 && slices.Contains(r.Never(), x.Property)
	}
	return x.Verdict == "holds" && r.Status == checker.Holds
}

// Unmoved is the note on a run with the pinned counts, for a user who may have edited the specification.
const Unmoved = `The numbers are as pinned: if you have edited a rule, this model does not see it.`

// NotPinned is the prefix of the report on a run whose counts differ from the pins.
const NotPinned = "NOT AS PINNED"

// pinned holds the numbers of a run to those that the model must give; 0 is not held.
// A run that a violation has ended has none.
func (c *Case) pinned(r *checker.Result, note string) (Verdict, string) {
	distinct := r.Distinct
	if r.Symmetry > 0 {
		distinct = r.Unreduced
	}
	p := c.Pin
	if r.Status == checker.Holds && (p.Distinct != 0 && distinct != p.Distinct || p.Depth != 0 && r.Order == report.BreadthFirst && r.Depth != p.Depth) {
		return Violated, fmt.Sprintf(NotPinned+": this run has %s states and depth %d, pinned are %s and %d (%s)", Count(distinct), r.Depth, Count(p.Distinct), p.Depth, c.Pinned)
	}
	return Holds, note
}

// Count prints a number with its thousands set apart.
func Count(n uint64) string { return report.Thousands(n) }
