package audit

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

// deletionModels lists the models that are explored for each removed guard and effect, smallest first. `quorate
// check` uses only the fastest models, and `-deep` adds more.
var (
	deletionModels     = []string{"single", "truncation", "commit", "observer", "vote-restart", "prevote-exchanges", "flush", "snapshot", "snapshot-diverged", "snapshot-transfer"}
	deepDeletionModels = append(deletionModels, "reads", "upgrade", "check-quorum", "leader-restart", "late-leader", "figure8", "divergence")
)

// The pinned numbers of deletions that a property detects. Without them, a weakened property would go unnoticed
// wherever a listed reason covers the deletion.
const (
	deletionsCaught     = 133
	deepDeletionsCaught = 169
)

// guardsCaught pins, for each module, the number of guard removals that a property detects.
var guardsCaught = map[string]int{"bootstrap": 17, "clusterid": 13, "kafkasql": 29}

// deletions removes each guard and effect in turn and reports the results.
func deletions(g *gate.Gate) error {
	for _, m := range Modules {
		models := DeletionModels[m.Name]
		if models == nil {
			continue
		}
		all, err := GuardDeletions(m, models, g.Options.Workers)
		if err != nil {
			return err
		}
		var t deletionTally
		for _, d := range all {
			t.add(d.Guard, d.Property, d.Reason)
		}
		t.report(g, guardsCaught[m.Name], fmt.Sprintf("Guards of %s removed one at a time, in %s: %d of %d make a difference; ",
			m.Name, strings.Join(models, ", "), len(all), len(m.Guards)), "")
	}
	names, pinned, skipped := deletionModels, deletionsCaught, undetected
	if g.Deep {
		names, pinned, skipped = deepDeletionModels, deepDeletionsCaught, nil
	}
	var list []*kraft.Model
	for _, n := range names {
		m, ok := models.ModelNamed(n)
		if !ok {
			return fmt.Errorf("unknown model %q in the list of models for guard removal", n)
		}
		list = append(list, m)
	}
	all, err := deletionsExcept(skipped, list, g.Options.Workers, nil)
	if err != nil {
		return err
	}
	var t deletionTally
	for _, d := range all {
		t.add(d.Name(), d.Property, d.Reason)
	}
	t.report(g, pinned, fmt.Sprintf("Guards and effects removed one at a time, in %s: %d; ", strings.Join(names, ", "), len(all)),
		fmt.Sprintf(" (score %d%%)", 100*t.caught/max(1, len(all))))
	return nil
}

// deletionTally counts the results of removed guards and effects.
type deletionTally struct {
	caught, explained int
	open              []string // undetected deletions that have no listed reason
}

func (t *deletionTally) add(name, property, reason string) {
	switch {
	case property != "":
		t.caught++
	case reason != "":
		t.explained++
	default:
		t.open = append(t.open, name)
	}
}

// report prints the counts between the texts before and after, and compares them with the pin.
func (t *deletionTally) report(g *gate.Gate, pinned int, before, after string) {
	fmt.Fprintf(g.Out, "\n%scaught by a property %d, redundant there for a stated reason %d, unexplained %d%s\n", before, t.caught, t.explained, len(t.open), after)
	switch {
	case t.caught < pinned: // a property may have become weaker
		g.Wrong++
	case t.caught > pinned:
		g.Outdated(fmt.Sprintf("in spec/audit/deletion_report.go, raise the number of caught deletions from %d to %d", pinned, t.caught))
	}
	if t.caught != pinned {
		fmt.Fprintf(g.Out, "  * pinned: %d caught\n", pinned)
	}
	if len(t.open) > 0 {
		g.Outdated("add a property that needs each of these guards and effects, or list a reason in spec/audit (redundant.go for KRaft, " +
			"guards.go for the others): " + strings.Join(t.open, ", "))
		fmt.Fprintf(g.Out, "  unexplained: %s\n", strings.Join(t.open, ", "))
	}
}
