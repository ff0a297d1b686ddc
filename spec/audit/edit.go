package audit

// This file searches an edited specification for harm, and checks its progress. quorate check does that after the proof.

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/spec/internal/guards"
	"github.com/quorate/quorate/spec/kraft/models"
)

// Edit says where to search.
type Edit struct {
	// Files has the edited files, from the root of the module.
	Files []string
	// Reaches reports whether they can change the packages below a directory.
	Reaches func(dir string) bool
	// IsSuspect is set if the proof has not passed.
	IsSuspect bool
	// Bugs has the known bugs that weaken the guard which the proof lacks. Actions has the edited functions and their callers.
	Bugs, Actions []string
}

// Search is the result of [SearchEdit]. The gate has the harm and the failures.
type Search struct {
	// InVain describes each part that found no harm.
	InVain []string
	// Tables has the tables of the parts that failed. Err is the first error, after which the other parts still ran.
	Tables string
	Err    error

	gate *gate.Gate
}

// SearchEdit checks the models, the liveness and the swarms of each specification that an edit can change, until a run violates an outcome. For a
// suspect edit it begins with the models that are known to need what was edited, and with long walks.
func SearchEdit(g *gate.Gate, e Edit) *Search {
	s, modules := &Search{gate: g}, e.modules()
	if e.IsSuspect {
		s.suspects(e, modules)
	}
	for _, m := range modules {
		s.part("the models of "+m.Name, func() error { return g.Models(m, "Models of "+m.Name, "") })
	}
	s.part("liveness", func() error { return g.InTheEnd(modules, false) })
	s.part("the swarms and their long walks", func() error { return g.Swarms(modules) })
	return s
}

// gravest has the properties whose violation needs no explanation: two leaders, a lost or different record, and a stale read.
var gravest = []string{"ElectionSafety", "CommittedStable", "StateMachineSafety", "LinearizableRead"}

func (s *Search) suspects(e Edit, modules []*module.Module) {
	var likely []*gate.Case
	for _, m := range modules {
		likely = append(likely, e.suspectsIn(m)...)
	}
	if likely != nil {
		s.part(report.Plural(len(likely), "model")+" known to need the edited rules", func() error { return s.gate.Suspects(likely, gravest) })
	}
	for _, m := range modules {
		if m.Walks != nil {
			s.part("long walks of "+m.Name, func() error { return s.gate.SuspectWalks(m) })
		}
	}
}

// part runs a part, and prints a line for it. It does nothing once harm is known.
func (s *Search) part(title string, run func() error) {
	g := s.gate
	if _, harm := g.Harm(); harm != nil || g.Options.Context != nil && g.Options.Context.Err() != nil {
		return
	}
	var tables strings.Builder
	out, failures, began := g.Out, g.Failures(), time.Now()
	if g.Brief {
		fmt.Fprintf(out, "%-48s", title)
		g.Out = &tables
	}
	err := run()
	g.Out, s.Err = out, cmp.Or(s.Err, err)
	result := "no harm"
	switch property, harm := g.Harm(); {
	case harm != nil:
		result = "VIOLATED: " + property
	case err != nil:
		result = "stopped"
	case g.Failures() > failures:
		result, s.Tables = "FAILED", s.Tables+tables.String()+"\n"
	case g.Cut:
		result = "limit reached"
	default:
		s.noteInVain(title)
	}
	if g.Brief {
		fmt.Fprintf(out, "%5.1f s  %s\n", time.Since(began).Seconds(), result)
	}
}

// noteInVain lists a part. "the models of a" and "the models of b" become "the models of a, b".
func (s *Search) noteInVain(title string) {
	kind, subject, _ := strings.Cut(title, " of ")
	if last := len(s.InVain) - 1; last >= 0 && strings.HasPrefix(s.InVain[last], kind+" of ") {
		s.InVain[last] += ", " + subject
		return
	}
	s.InVain = append(s.InVain, title)
}

// modules returns the edited specifications, and then those that import them. A file that belongs to none, such as one of
// the long walks, may change any.
func (e Edit) modules() []*module.Module {
	var edited, importing []*module.Module
	isShared := slices.ContainsFunc(e.Files, func(file string) bool {
		return !slices.ContainsFunc(Specifications, func(m *module.Module) bool { return isOf(m, file) })
	})
	for _, m := range Specifications {
		if slices.ContainsFunc(e.Files, func(file string) bool { return isOf(m, file) }) {
			edited = append(edited, m)
		} else if isShared || e.Reaches(dirOf(m)) {
			importing = append(importing, m)
		}
	}
	return append(edited, importing...)
}

// dirOf returns the directory that has all packages of a specification, such as spec/kraft.
func dirOf(m *module.Module) string {
	return strings.TrimSuffix(strings.TrimSuffix(path.Dir(m.Pinned), "/system"), "/models")
}

func isOf(m *module.Module, file string) bool { return strings.HasPrefix(file, dirOf(m)+"/") }

// mostSuspects limits the models of one module that are searched because of an action. A helper may have many callers.
const mostSuspects = 12

// suspectsIn returns the models of m that catch one of the bugs. Then follow the drafts, and the smallest models that show
// why one of the actions needs a guard or a rule.
func (e Edit) suspectsIn(m *module.Module) []*gate.Case {
	var ofBugs, ofActions []*gate.Case
	add := func(list *[]*gate.Case, flags string) {
		name, settings, _ := strings.Cut(flags, " ")
		model, ok := m.ModelNamed(name)
		if !ok || model.Unsafe != "" || model.Deep {
			return
		}
		c, err := gate.Of(model).With(module.Settings(settings))
		if err != nil {
			return // make protocol reports a wrong row
		}
		c.Pin = model.Pin // as an estimate of its size
		isSame := func(other *gate.Case) bool { return slices.Equal(other.Values(), c.Values()) }
		if !slices.ContainsFunc(ofBugs, isSame) && !slices.ContainsFunc(ofActions, isSame) {
			*list = append(*list, c)
		}
	}
	for _, mu := range m.Mutations {
		if slices.Contains(e.Bugs, mu.ID) {
			add(&ofBugs, mu.Model)
		}
	}
	for _, model := range m.Models {
		if model.Draft {
			add(&ofActions, model.Name)
		}
	}
	for _, mu := range m.Mutations {
		if known, ok := models.MutationNamed(mu.ID); ok && m == replication() && slices.Contains(e.Actions, known.Action.String()) {
			add(&ofActions, mu.Model)
		}
	}
	for _, row := range guards.Table[m.Name] {
		if action, _, _ := strings.Cut(row.Guard, "."); row.HasStory() && slices.Contains(e.Actions, action) {
			add(&ofActions, row.Model)
		}
	}
	bySize := func(a, b *gate.Case) int { return cmp.Compare(a.Distinct, b.Distinct) }
	slices.SortStableFunc(ofBugs, bySize)
	slices.SortStableFunc(ofActions, bySize)
	return append(ofBugs, ofActions[:min(len(ofActions), mostSuspects)]...)
}
