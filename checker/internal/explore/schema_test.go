package explore

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/report"
)

// editedGrid is a grid with another Info.
type editedGrid struct {
	grid
	edit func(*contract.Info)
}

func (g *editedGrid) Info() *contract.Info {
	info := g.grid.Info()
	g.edit(info)
	return info
}

func TestResumeAfterEdits(t *testing.T) {
	g, dir := grid{sample.Grid{Side: 100}}, t.TempDir()
	want, err := Run(&g, Options{})
	require.NoError(t, err)
	_, err = Run(&g, Options{Checkpoint: dir, MaxDepth: 20, CheckpointEvery: time.Hour})
	require.NoError(t, err)
	for name, c := range map[string]struct {
		edit    func(*contract.Info)
		refusal string
	}{
		"description": {edit: func(i *contract.Info) {
			i.Properties[0].Doc, i.Properties[1].Restates, i.Bounds[0] = "new", "", "border"
		}},
		"unused action": {edit: func(i *contract.Info) { i.Actions = append(i.Actions, "New") }},
		"unused budget": {edit: func(i *contract.Info) { i.Budgets = []contract.BudgetInfo{{}, {Name: "new"}} }},
		"new property":  {edit: func(i *contract.Info) { i.Properties = append(i.Properties, contract.Property{Name: "New"}) }},
		"used budget":   {func(i *contract.Info) { i.Budgets = []contract.BudgetInfo{{}, {Name: "new", Limit: 1}} }, "limits differ"},
		"used action":   {func(i *contract.Info) { i.Actions = slices.Insert(i.Actions, 0, "New") }, "takes the action New"},
		"lost action":   {func(i *contract.Info) { i.Actions[1] = "North" }, "the action Up, which no longer exists"},
		"lost property": {func(i *contract.Info) { i.Properties[0].Name = "Other" }, "the property NotOnWall, which no longer exists"},
	} {
		got, err := Run(&editedGrid{g, c.edit}, Options{Resume: dir})
		if c.refusal != "" {
			assert.ErrorContains(t, err, c.refusal, name)
		} else if assert.NoError(t, err, name) {
			assert.Equal(t, want.Distinct, got.Distinct, name)
			assert.Equal(t, want.Actions, got.Actions[:2], name)
			assert.Len(t, got.Properties, len((&editedGrid{g, c.edit}).Info().Properties), name)
		}
	}
}

// Counts and results follow their names to other positions.
func TestResumeWithInsertedNames(t *testing.T) {
	g, dir := grid{sample.Grid{Side: 100}}, t.TempDir()
	before, err := Run(&g, Options{Checkpoint: dir, MaxDepth: 20})
	require.NoError(t, err)
	after, err := Run(&editedGrid{g, func(i *contract.Info) {
		i.Actions, i.AddedActions = slices.Insert(i.Actions, 0, "New"), []string{"New"}
	}}, Options{Resume: dir, MaxDepth: 20})
	require.NoError(t, err)
	assert.NotZero(t, before.Actions[0].Fired)
	assert.Zero(t, after.Actions[0].Fired)
	assert.Equal(t, before.Actions, after.Actions[1:])
}

type (
	point      struct{ X, Y uint32 }
	grownPoint struct {
		New [5]uint64
		Y   uint32
		Z   [2]struct{ A, B uint32 }
		X   uint32
	}
)

// counting raises two counters of a state to 200. From marksFrom on, it also sets the first of the further fields.
type counting[S any] struct {
	fields    func(*S) (x, y *uint32, further *uint64)
	marksFrom uint32
}

func (counting[S]) Info() *contract.Info {
	return &contract.Info{Name: "counting", Actions: []string{"Raise"}, Properties: []contract.Property{{Name: "End", Kind: contract.Sometimes}}}
}
func (counting[S]) Describe(*S) []contract.Field { return nil }

func (counting[S]) Init(out *Sink[S]) {
	*out.Slot() = *new(S)
	out.Commit(-1, contract.Instance{}, 0, 0)
}

func (c counting[S]) Check(s *S) (_, reached contract.Props) {
	x, y, _ := c.fields(s)
	return 0, contract.Props(1).If(*x == 200 && *y == 200)
}

func (c counting[S]) Next(s *S, out *Sink[S]) {
	for i := range 2 {
		next := *s
		x, y, further := c.fields(&next)
		if counter := []*uint32{x, y}[i]; *counter < 200 {
			if *counter++; c.marksFrom > 0 && *counter >= c.marksFrom {
				*further = 1
			}
			*out.Slot() = next
			out.Commit(-1, contract.Instance{}, 0, 0)
		}
	}
}

func TestResumeWithAddedFields(t *testing.T) {
	small := counting[point]{fields: func(p *point) (_, _ *uint32, _ *uint64) { return &p.X, &p.Y, nil }}
	grown := counting[grownPoint]{fields: func(p *grownPoint) (_, _ *uint32, _ *uint64) { return &p.X, &p.Y, &p.New[0] }}
	for _, bits := range []int{64, 96} {
		dir := t.TempDir()
		until := func(depth int) Options {
			return Options{Checkpoint: dir, Resume: dir, MaxDepth: depth, FingerprintBits: bits, CheckpointEvery: time.Hour}
		}
		first := until(50)
		first.Resume = ""
		_, err := Run(small, first)
		require.NoError(t, err)
		_, err = Run(grown, until(100))
		require.NoError(t, err)
		for _, run := range []func(Options) (*report.Result, error){
			func(opt Options) (*report.Result, error) { return Run(grown, opt) },
			func(opt Options) (*report.Result, error) { return Run(small, opt) }, // the fields are removed again
		} {
			got, err := run(Options{Resume: dir})
			require.NoError(t, err)
			assert.EqualValues(t, 201*201, got.Distinct)
		}
		using := grown
		using.marksFrom = 150
		_, err = Run(using, Options{Resume: dir})
		assert.ErrorContains(t, err, ".New, which is newer than its checkpoint")
	}
}
