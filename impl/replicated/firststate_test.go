package replicated_test

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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
