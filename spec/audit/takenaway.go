package audit

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

// deletionModels are explored for each guard and effect taken away, the smallest
// first: in `quorate check` those that take no time, in `-deep` more.
var (
	deletionModels     = []string{"single", "truncation", "commit", "observer", "vote-restart", "prevote-exchanges", "flush", "snapshot", "snapshot-diverged", "snapshot-transfer"}
	deepDeletionModels = append(deletionModels, "reads", "upgrade", "check-quorum", "leader-restart", "late-leader", "figure8", "divergence")
)

// The pinned numbers of deletions that a property detects. Without them, a weakened property would go unnoticed
// wherever a listed reason covers the deletion.
const (
	deletionsCaught     = 132
	deepDeletionsCaught = 157
)

// guardsCaught are pinned: how many guards of a module a property misses.
var guardsCaught = map[string]int{"bootstrap": 17, "clusterid": 12, "kafkasql": 29}

// deletions takes guards and effects away.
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
		var t takenAway
		for _, d := range all {
			t.add(d.Guard, d.Property, d.Reason)
		}
		t.judge(g, guardsCaught[m.Name], fmt.Sprintf("Guards of %s taken away one by one, in %s: %d of %d make a difference; ",
			m.Name, strings.Join(models, ", "), len(all), len(m.Guards)), "")
	}
	names, pinned := deletionModels, deletionsCaught
	if g.Deep {
		names, pinned = deepDeletionModels, deepDeletionsCaught
	}
	var list []*kraft.Model
	for _, n := range names {
		m, ok := models.ModelNamed(n)
		if !ok {
			return fmt.Errorf("unknown model %q for dropping guards", n)
		}
		list = append(list, m)
	}
	all, err := Deletions(list, g.Options.Workers, nil)
	if err != nil {
		return err
	}
	var t takenAway
	for _, d := range all {
		t.add(d.Name(), d.Property, d.Reason)
	}
	t.judge(g, pinned, fmt.Sprintf("Guards and effects taken away one by one, in %s: %d; ", strings.Join(names, ", "), len(all)),
		fmt.Sprintf(" (score %d%%)", 100*t.caught/max(1, len(all))))
	return nil
}

// takenAway counts the results of removed guards and effects.
type takenAway struct {
	caught, explained int
	open              []string // noticed by nothing, and no reason is given
}

func (t *takenAway) add(name, property, reason string) {
	switch {
	case property != "":
		t.caught++
	case reason != "":
		t.explained++
	default:
		t.open = append(t.open, name)
	}
}

// judge prints the counts between two texts, and compares them with the pin.
func (t *takenAway) judge(g *gate.Gate, pinned int, before, after string) {
	fmt.Fprintf(g.Out, "\n%scaught by a property %d, redundant there for a stated reason %d, unexplained %d%s\n", before, t.caught, t.explained, len(t.open), after)
	if t.caught != pinned {
		g.Wrong++
		fmt.Fprintf(g.Out, "  * pinned: %d caught\n", pinned)
	}
	if len(t.open) > 0 {
		g.Wrong++
		fmt.Fprintf(g.Out, "  unexplained: %s\n", strings.Join(t.open, ", "))
	}
}
