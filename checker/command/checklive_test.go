package command

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/module"
)

func queue(c *model.Config) *model.Model[int] {
	m := model.New("queue", 0)
	put := m.Action("Put", func(n *int) bool { *n++; return true })
	if c.Int("fair", 0) == 1 {
		put.Fair()
	}
	left := c.Int("left", 0)
	m.Action("Flush", func(n *int) bool { had := *n > left; *n = left; return had }).Fair()
	m.Bound("Short", func(n *int) bool { return *n <= 3 })
	if c.Int("safety", 1) == 1 {
		m.Invariant("Natural", func(n *int) bool { return *n >= 0 })
	}
	m.LeadsTo("Drains", func(n *int) bool { return *n > 0 }, func(n *int) bool { return *n == 0 })
	return m
}

func TestCheckIncludesLiveness(t *testing.T) {
	p := &Program{Name: "p", Modules: []*module.Module{model.Module(queue)}}
	for _, c := range []struct {
		args string
		code Verdict
		says string
	}{
		{"check -model queue", Holds, "Drains"},
		{"check -model queue -set safety=0", Holds, "Drains"},
		{"check", Holds, "within the bounds"},
		{"live", Holds, "within the bounds"},
		{"check -model queue -set left=1", Violated, "counterexample to Drains"},
		{"check -model queue -set left=1 -json", Violated, `"status":"violated"`},
		{"check -model queue -set left=1 -property Natural", Holds, "Liveness was not checked"},
		{"check -model queue -set fair=1", Limit, "no verdict on liveness"},
		{"check -model queue -set fair=1 -json", Limit, `"status":"limit"`},
	} {
		code, out := run(t, p, c.args)
		assert.Equal(t, c.code, code, "%s: %s", c.args, out)
		assert.Contains(t, out, c.says, c.args)
		if code != Holds {
			assert.NotRegexp(t, `"status":"holds"|: holds`, out, c.args)
		}
	}
}

// soleRank is a cluster of one process.
type soleRank struct{}

func (soleRank) Rank() int                                { return 0 }
func (soleRank) Size() int                                { return 1 }
func (soleRank) Exchange(send [][]byte) ([][]byte, error) { return send, nil }

func TestDistributedCheckIncludesLiveness(t *testing.T) {
	p := &Program{Name: "p", Modules: []*module.Module{model.Module(queue)}}
	for set, want := range map[string]Verdict{"left=0": Holds, "left=1": Violated} {
		f, models := p.flags()
		cmd := &cobra.Command{PreRunE: f.check, RunE: func(cmd *cobra.Command, _ []string) error {
			f.cluster = soleRank{}
			list, err := models.choose(f.variant())
			require.NoError(t, err)
			code, err := checkOne(cmd, list[0], f, &checkFlags{}, f.options(cmd))
			assert.Equal(t, want, code, set)
			return err
		}}
		f.register(cmd)
		models.register(cmd, "")
		var out strings.Builder
		cmd.SetOut(&out)
		cmd.SetArgs([]string{"--model", "queue", "--set", set})
		require.NoError(t, cmd.ExecuteContext(t.Context()))
		assert.Contains(t, out.String(), "Drains")
	}
}
