package replicated_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

func TestFirstStateReachesEveryNode(t *testing.T) {
	loaded := withMachines(func(id int) replicated.StateMachine {
		if id == 1 {
			return &counter{sum: 100}
		}
		return new(counter)
	})
	onDamageable(t, 3, loaded, func(c *damageable) {
		c.sum = 100
		c.add(2, 1)
		c.requireCurrent(1, 2, 3)

		c.tune = nil // the log has the data, so a restart need not load them again
		c.close(1)
		require.NoError(t, c.open(time.Minute, 1))
		c.requireCurrent(1)
	})
}

// A checkpoint that precedes all commands needs index 0, which an empty machine has too.
func TestFirstStateOnDiskOutlivesItsRecord(t *testing.T) {
	uses := map[string]func(c *damageable){
		"join": func(c *damageable) {
			c.computers[2], c.databases[2] = c.world.NewComputer("node2.test"), newDatabase()
			require.NoError(c.t, c.open(time.Minute, 2))
			c.requireCurrent(2)
		},
		"lost storage": func(c *damageable) {
			c.close(1)
			c.databases[1] = newDatabase()
			require.NoError(c.t, c.open(time.Minute, 1))
			c.requireCurrent(1)
		},
		"restore": func(c *damageable) {
			require.NoError(c.t, c.nodes[1].Backup(c.within(time.Minute), "/backup"))
			c.close(1)
			c.databases[1] = newDatabase()
			cfg := c.config(1)
			cfg.Dir, cfg.Restore, cfg.Bootstrap, cfg.Join = "/restored", "/backup", false, nil
			c.nodes[1] = must(replicated.Open(c.within(time.Minute), cfg))
			c.requireCurrent(1)
		},
	}
	for name, use := range uses {
		for _, row := range []struct{ padding, commands int }{{0, 0}, {0, 2}, {5 << 20, 0}} {
			t.Run(fmt.Sprint(name, row), func(t *testing.T) {
				loaded := func(c *damageable) {
					c.databases, c.sum = map[int]*database{1: newDatabase()}, 100
					c.databases[1].now.Sum, c.databases[1].now.Padding = 100, strings.Repeat("x", row.padding)
				}
				onDamageable(t, 1, loaded, func(c *damageable) {
					require.NoError(t, c.nodes[1].Snapshot(c.within(time.Minute)))
					c.add(1, row.commands)
					use(c)
				})
			})
		}
	}
}

func TestRepeatedOpenImportsAUsedMachine(t *testing.T) {
	m := new(faulty)
	onOneNode(t, m, func(c *damageable, _ *replicated.Node) {
		c.add(1, 5)
		c.close(1)
		c.tune = func(cfg *replicated.Config) { cfg.Machine, cfg.Dir = m, "/second" }
		m.on("Snapshot", func() error { time.Sleep(2 * time.Second); return nil })
		require.ErrorContains(t, c.open(time.Second, 1), "the first snapshot")
		require.NoError(t, c.open(time.Minute, 1))
		c.requireCurrent(1)
	})
}

func TestOnlyVoterWithoutItsFirstStateDoesNotOpen(t *testing.T) {
	onOneNode(t, &document{text: strings.Repeat("x", 5<<20)}, func(c *damageable, _ *replicated.Node) {
		c.close(1)
		c.tune = func(cfg *replicated.Config) { cfg.Machine = slowExport{newDatabase()} }
		require.ErrorContains(t, c.open(time.Minute, 1), "machine lacks them")
	})
}

type slowExport struct{ *database }

func (s slowExport) Snapshot() (func(io.Writer) error, error) {
	time.Sleep(time.Second)
	return s.database.Snapshot()
}

// document is a machine whose state is a text. Its snapshots begin with a line that differs between machines.
type document struct {
	counter
	host, text string
}

func (d *document) Snapshot() (func(io.Writer) error, error) {
	snapshot := d.host + "\n" + d.text
	return func(w io.Writer) error { _, err := io.WriteString(w, snapshot); return err }, nil
}

func (d *document) Restore(r io.Reader) error {
	snapshot, err := io.ReadAll(r)
	_, d.text, _ = strings.Cut(string(snapshot), "\n")
	return err
}

func TestJoiningMachineHasOtherData(t *testing.T) {
	large := strings.Repeat("x", 5<<20)
	for i, row := range []struct{ founder, joiner, refusal string }{
		{"data", "", ""},
		{"data", "data", ""},
		{large, large, ""},
		{"", "data", "holds other data"},
		{"seed 1", "seed 2", "holds other data"},
		{"", large, "holds other data"},
		{large, "", "more data in Config.Machine than a record holds"},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			onOneNode(t, &document{host: "a", text: row.founder}, func(c *damageable, _ *replicated.Node) {
				m := &document{host: "a longer name", text: row.joiner}
				c.computers[2] = c.world.NewComputer("node2.test")
				c.tune = func(cfg *replicated.Config) { cfg.Machine = m }
				err := c.open(time.Minute, 2)
				if row.refusal == "" {
					require.NoError(t, err)
					require.True(t, m.text == row.founder)
					return
				}
				require.ErrorContains(t, err, row.refusal)
				require.True(t, m.text == row.joiner, "the refused machine keeps its data")

				// The remedy that the error names keeps the cluster.
				if row.founder == large {
					require.NoError(t, c.nodes[1].Snapshot(c.within(time.Minute)))
					c.tune = func(cfg *replicated.Config) { cfg.Machine, cfg.Dir = m, "/empty" }
				} else {
					c.tune = func(cfg *replicated.Config) { cfg.Machine, cfg.Bootstrap = m, false }
				}
				require.NoError(t, c.open(time.Minute, 2))
				require.True(t, m.text == row.founder)
			})
		})
	}
}

// logsNoFirstState gives a founder a machine that logs no first state, as in releases up to 0.11.
var logsNoFirstState = withMachines(func(int) replicated.StateMachine {
	return new(faulty).on("Snapshot", func() error { return errors.New("there is none") })
})

func TestUsedMachineInALogWithoutCommands(t *testing.T) {
	for _, canRestore := range []bool{true, false} {
		t.Run(fmt.Sprint(canRestore), func(t *testing.T) {
			m := new(faulty)
			onOneNode(t, m, func(*damageable, *replicated.Node) {})
			if !canRestore {
				m.on("Restore", func() error { return errors.New("it cannot") })
			}
			onDamageable(t, 1, logsNoFirstState, func(c *damageable) {
				c.computers[2] = c.world.NewComputer("node2.test")
				c.tune = func(cfg *replicated.Config) { cfg.Machine = m }
				require.NoError(t, c.open(time.Minute, 2))
				if canRestore {
					c.requireCurrent(2)
					return
				}
				_, err := c.nodes[2].Query(c.within(time.Minute), nil)
				require.ErrorContains(t, err, "use a new one")
			})
		})
	}
}

func TestImportedMachineReturnsToItsOldCluster(t *testing.T) {
	onDamageable(t, 1, logsNoFirstState, func(c *damageable) {
		c.add(1, 5)
		m := new(counter)
		for _, dir := range []string{dataDir, "/second", dataDir, "/second"} {
			c.close(1)
			c.tune = func(cfg *replicated.Config) { cfg.Machine, cfg.Dir = m, dir }
			require.NoError(t, c.open(time.Minute, 1))
			c.requireCurrent(1)
			must(c.nodes[1].Apply(c.within(time.Minute), []byte("0")))
		}
	})
}

// failsSecondRestore is a database whose process ends after its first Restore.
type failsSecondRestore struct{ *database }

func (f failsSecondRestore) Restore(r io.Reader) error {
	if f.restores == 1 {
		return errors.New("the process has ended")
	}
	return f.database.Restore(r)
}

func TestJoiningDatabaseKeepsItsDataThroughACrash(t *testing.T) {
	onOneNode(t, newDatabase(), func(c *damageable, _ *replicated.Node) {
		d := newDatabase()
		d.now.Padding = "its own data"
		c.computers[2] = c.world.NewComputer("node2.test")
		c.tune = func(cfg *replicated.Config) { cfg.Machine = failsSecondRestore{d} }
		require.ErrorContains(t, c.open(time.Minute, 2), "the process has ended")
		require.Empty(t, d.now.Padding)

		c.tune = func(cfg *replicated.Config) { cfg.Machine = d }
		require.ErrorContains(t, c.open(time.Minute, 2), "holds other data")
		require.Equal(t, "its own data", d.unsynced[0].Padding)
	})
}

func TestFirstStateExceedsALoweredBatchLimit(t *testing.T) {
	loaded := func(c *damageable) {
		c.tune = func(cfg *replicated.Config) {
			tune := cfg.Tune
			cfg.Machine = &document{text: strings.Repeat("x", 100<<10)}
			cfg.Tune = func(cfg *node.Config) {
				tune(cfg)
				cfg.Core.MaxBatchBytes = 64 << 10
			}
		}
	}
	onDamageable(t, 2, loaded, func(c *damageable) { c.add(2, 1) })
}
