package doctor

// This file checks that a migration from ZooKeeper does not wait for nodes.

import (
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var _ = register(check{
	order: 120, name: "migration", statement: "the migration from ZooKeeper waits for no node",
	run: (*checker).migration,
})

// migration checks that a migration from ZooKeeper does not wait for nodes. The controller repeats that each minute.
func (c *checker) migration() {
	for _, k := range c.logs.Conditions {
		switch {
		case k.Kind != timeline.MigrationWaits:
		case !k.Set:
			c.holds("by the controller's last line about it")
		case c.sinceEnd(k.Last) < 3*time.Minute:
			c.failsBecause(diagnosis.Migration, nil, "the migration from ZooKeeper waits for nodes that are not configured for it, or do not reach the controllers", k.Evidence)
		default:
			c.unknown("it waited for nodes earlier", "the active controller's log")
		}
	}
}
