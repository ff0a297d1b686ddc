package explore

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/report"
)

func TestCoverage(t *testing.T) {
	g := NewGrid(sample.Grid{Side: 30, Properties: []contract.Property{
		{Name: "OfUp", Kind: contract.Invariant, Subject: "Up"}, {Name: "OfWall", Kind: contract.Invariant, Subject: "Never"}, {Name: "Never", Kind: contract.Sometimes},
	}})
	for _, workers := range []int{1, 2, 8} {
		r, err := Run(g, Options{Workers: workers, Coverage: true})
		require.NoError(t, err)
		plain, err := Run(g, Options{Workers: workers})
		require.NoError(t, err)
		assert.Equal(t, counts(plain), counts(r))
		assert.Nil(t, plain.Coverage)
		c := r.Coverage
		require.Len(t, c.Actions, 2)
		fresh, share := r.Initial, c.TableShare+c.IdleShare
		for _, a := range c.Actions {
			assert.EqualValues(t, 30*31, a.Enabled)
			assert.EqualValues(t, 30*31, a.Taken)
			assert.Equal(t, 1, a.FirstDepth+1, "from the first state")
			fresh += a.New
			share += a.Share
		}
		assert.Equal(t, r.Distinct, fresh, "every state but the first was reached by an action")
		assert.InDelta(t, 1, share, 1e-6)
		assert.Contains(t, c.Warnings, "Never is never reached")
		assert.Contains(t, c.Warnings, "OfWall holds vacuously: Never never happens")
		assert.Len(t, c.Warnings, 2, "%q", c.Warnings)
		var b bytes.Buffer
		require.NoError(t, r.WriteText(&b))
		assert.Contains(t, b.String(), "warning: OfWall holds vacuously")
	}
	r, err := Run(NewGrid(sample.Grid{Side: 30}), Options{Coverage: true, MaxDepth: 5})
	require.NoError(t, err)
	assert.Len(t, r.Coverage.Warnings, 1, "an incomplete run gets no other warnings")
	for _, opt := range []Options{{Order: report.DepthFirst}, {Counterexamples: 2}, {Mem: 1 << 30}} {
		opt.Coverage = true
		_, err := Run(NewGrid(sample.Grid{Side: 3}), opt)
		assert.ErrorContains(t, err, "coverage needs a breadth-first search in memory, with one counterexample and without -resume")
	}
}

// Coverage reports the depth at which each action is first enabled.
func TestFirstDepth(t *testing.T) {
	r, err := Run(Interned(&sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 2, Budgets: [4]uint8{0, 1, 1, 1}}), Options{Coverage: true, KeepGoing: true, Workers: 2})
	require.NoError(t, err)
	for _, a := range r.Coverage.Actions {
		found, err := Run(Interned(&sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 2, Budgets: [4]uint8{0, 1, 1, 1}}), Options{KeepGoing: true, MaxDepth: a.FirstDepth + 1})
		require.NoError(t, err)
		more, err := Run(Interned(&sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 2, Budgets: [4]uint8{0, 1, 1, 1}}), Options{KeepGoing: true, MaxDepth: a.FirstDepth + 2})
		require.NoError(t, err)
		if a.Taken == 0 {
			continue
		}
		for i := range found.Actions {
			if found.Actions[i].Name == a.Name {
				assert.Zero(t, found.Actions[i].Fired, a.Name)
				assert.NotZero(t, more.Actions[i].Fired, a.Name)
			}
		}
	}
}
