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
			})
		})
	}
}
