package modeltest_test

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
	"github.com/quorate/quorate/checker/module"
)

type counter = model.Model[int]

// countingTo returns a builder of a correct model that counts up to the constant limit, which edit then changes.
func countingTo(edit func(c *model.Config, m *counter, limit int)) func(*model.Config) *counter {
	return func(c *model.Config) *counter {
		limit, m := c.Int("limit", 2), model.New("counter", 0)
		m.Action("Add", func(n *int) bool { *n++; return *n <= limit }).Fair()
		edit(c, m, limit)
		return m
	}
}

func runCommand(m *module.Module, args string) (code int, output string) {
	var out strings.Builder
	code = (&command.Program{Name: "mine", Modules: []*module.Module{m}}).Run(context.Background(), strings.Fields(args), &out, &out)
	return code, out.String()
}

// Every way to check a model gives it the same verdict.
func TestEveryWayAgrees(t *testing.T) {
	isSmall, isThree := func(n *int) bool { return *n < 10 }, func(n *int) bool { return *n == 3 }
	resetThree := func(n *int) bool { was := *n; *n = 0; return was == 3 }
	alsoThree := func(c *model.Config) { c.Named("three", map[string]int{"limit": 3}, 0) }
	for name, row := range map[string]struct {
		code int
		edit func(c *model.Config, m *counter, limit int)
	}{
		"holds":       {0, func(_ *model.Config, m *counter, _ int) { m.Invariant("Small", isSmall) }},
		"violated":    {1, func(_ *model.Config, m *counter, _ int) { m.Invariant("Zero", func(n *int) bool { return *n == 0 }) }},
		"no property": {1, func(*model.Config, *counter, int) {}},
		"only liveness": {0, func(_ *model.Config, m *counter, limit int) {
			m.Eventually("Full", func(n *int) bool { return *n == limit })
		}},
		"liveness violated": {1, func(_ *model.Config, m *counter, _ int) { m.Eventually("Three", isThree) }},
		"only liveness, and an action is never taken": {1, func(_ *model.Config, m *counter, limit int) {
			m.Eventually("Full", func(n *int) bool { return *n == limit })
			m.Action("Reset", resetThree)
		}},
		"liveness holds, and safety does not": {1, func(_ *model.Config, m *counter, limit int) {
			m.Eventually("Full", func(n *int) bool { return *n == limit })
			m.Invariant("Zero", func(n *int) bool { return *n == 0 })
		}},
		"liveness holds, and another model takes an action": {0, func(c *model.Config, m *counter, limit int) {
			alsoThree(c)
			m.Eventually("Full", func(n *int) bool { return *n == limit })
			m.Action("Reset", resetThree)
		}},
		"liveness holds in two models, and neither takes an action": {1, func(c *model.Config, m *counter, limit int) {
			alsoThree(c)
			m.Eventually("Full", func(n *int) bool { return *n == limit })
			m.Action("Never", func(*int) bool { return false })
		}},
		"a bound blocks liveness": {3, func(_ *model.Config, m *counter, limit int) {
			m.Eventually("Full", func(n *int) bool { return *n == limit })
			m.Bound("Low", func(n *int) bool { return *n < limit })
		}},
		"a warning about safety": {1, func(_ *model.Config, m *counter, _ int) {
			m.Action("Restart", func(n *int) bool { *n = 0; return true })
			m.AtEnd("Small", isSmall)
		}},
		"a warning about liveness": {1, func(_ *model.Config, m *counter, _ int) { m.Eventually("Small", isSmall) }},
		"a goal is never reached":  {1, func(_ *model.Config, m *counter, _ int) { m.Invariant("Small", isSmall); m.Reachable("Three", isThree) }},
		"another model reaches it": {0, func(c *model.Config, m *counter, _ int) {
			alsoThree(c)
			m.Invariant("Small", isSmall)
			m.Reachable("Three", isThree)
		}},
		"an action is never taken": {1, func(_ *model.Config, m *counter, _ int) { m.Invariant("Small", isSmall); m.Action("Reset", resetThree) }},
		"another model takes it": {0, func(c *model.Config, m *counter, _ int) {
			alsoThree(c)
			m.Invariant("Small", isSmall)
			m.Action("Reset", resetThree)
		}},
		"an action of only a named model is never taken": {1, func(c *model.Config, m *counter, limit int) {
			alsoThree(c)
			m.Invariant("Small", isSmall)
			if limit == 3 {
				m.Action("Never", func(*int) bool { return false })
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			build := countingTo(row.edit)
			models := model.Module(build).Models
			last := " -model " + models[len(models)-1].Name
			ways := []string{"check", "check -model all", "check" + last}
			if len(model.Module(build).LiveModels()) > 0 {
				ways = append(ways, "live", "live"+last)
			}
			for _, args := range ways {
				code, output := runCommand(model.Module(build), args)
				require.Equal(t, row.code, code, "%s\n%s", args, output)
			}
			require.Equal(t, row.code != 0, failure(t, func(t testing.TB) { modeltest.CheckAll(t, build) }) != "", "CheckAll")
			if len(models) == 1 {
				require.Equal(t, row.code != 0, failure(t, func(t testing.TB) { modeltest.Check(t, build(nil)) }) != "", "Check")
			}
		})
	}
}

func TestEveryWayRefusesAModelThatNeverChanges(t *testing.T) {
	for name, claim := range map[string]func(*counter){
		"safety":   func(m *counter) { m.Invariant("Small", func(n *int) bool { return *n < 10 }) },
		"liveness": func(m *counter) { m.Stabilizes("Small", func(n *int) bool { return *n < 10 }) },
	} {
		t.Run(name, func(t *testing.T) {
			build := func(*model.Config) *counter {
				m := model.New("counter", 0, 1)
				m.Action("Add", func(n *int) bool { own := *n; own++; return own > 0 })
				claim(m)
				return m
			}
			ways := []string{"check", "check -model all", "check -model counter"}
			if name == "liveness" {
				ways = append(ways, "live")
			}
			for _, args := range ways {
				code, output := runCommand(model.Module(build), args)
				require.Equal(t, 1, code, "%s\n%s", args, output)
				require.Contains(t, output, "1 unanswered warning", args)
			}
			require.Contains(t, failure(t, func(t testing.TB) { modeltest.CheckAll(t, build) }), "no step changes any state")
			require.Contains(t, failure(t, func(t testing.TB) { modeltest.Check(t, build(nil)) }), "no step changes any state")
		})
	}
}

func TestSimulateNamesWhatItCannotCheck(t *testing.T) {
	build := countingTo(func(_ *model.Config, m *counter, _ int) {
		m.Invariant("Small", func(n *int) bool { return *n < 10 })
		m.Eventually("Three", func(n *int) bool { return *n == 3 })
	})
	code, output := runCommand(model.Module(build), "simulate -behaviours 3")
	require.Zero(t, code, output)
	require.Contains(t, output, "not checked, since they are about liveness: Three")
}
