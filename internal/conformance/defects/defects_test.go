package defects

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

func root(t *testing.T) string {
	r, err := planted.Root()
	require.NoError(t, err)
	return r
}

func TestNamesAreUnique(t *testing.T) {
	names := map[string]bool{}
	for _, d := range Core {
		require.False(t, names[d.Name], d.Name)
		names[d.Name] = true
	}
}

// TestTables checks the printed tables and which results count as detected.
func TestTables(t *testing.T) {
	found := Report{Seeds: 9, Found: []Finding{{Trace, 3, "Append: IsLeader"}, {Simulation, 2, "ElectionSafety"}, {Tests, 0, "TestVote"}, {History, 9, "op 3"}}}
	require.Equal(t, Simulation, found.First().By)
	core := []CoreResult{
		{Fault: &planted.Fault{Name: "a", What: "b"}, Report: found},
		{Fault: &planted.Fault{Name: "c", What: "d"}, Seeds: 200},
		{Fault: &planted.Fault{Name: "e", What: "f"}, Error: errors.New("no\ncompiler")},
	}
	var b bytes.Buffer
	missed, err := WriteCore(&b, core)
	require.NoError(t, err)
	require.Equal(t, 2, missed)
	require.Regexp(t, `a +b +simulation +2 +2: ElectionSafety +3: Append: IsLeader +9: not linearizable +TestVote`, b.String())
	require.Regexp(t, `c +d +NOTHING +200`, b.String())
	require.Contains(t, b.String(), "NOT TRIED: no ")
	require.Contains(t, b.String(), "defects: 1 of 3 found; 1 by simulation, 1 by trace, 1 by history, 1 by tests")

	b.Reset()
	flushes := []FlushResult{
		{Site: &Site{File: "f.go", Line: 7}, Flush: &Flush{What: "x"}, Found: []Finding{{Tests, 0, "TestF"}}},
		{Site: &Site{File: "g.go", Line: 8}, Flush: &Flush{What: "y"}},
	}
	missed, err = WriteFlushes(&b, flushes)
	require.NoError(t, err)
	require.Equal(t, 1, missed)
	require.Regexp(t, `f.go:7 +x +TestF`, b.String())
	require.Contains(t, b.String(), "flushes: 1 of 2 noticed when left out; 0 by simulation, 0 by trace, 0 by history, 1 by tests")
}

// harmless changes no behaviour, so no check detects it.
var harmless = planted.Fault{Name: "harmless", Edits: []planted.Edit{in("quorum.go", "return ends[len(ends)/2]", "return ends[(len(ends)+0)/2]")}}

// TestSample runs a few defects. Running all of them takes minutes (quorate defects).
func TestSample(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles a good part of the module")
	}
	testlevel.Require(t, testlevel.Merge)
	root, o := root(t), Options{Seeds: 20, More: 6, FlushSeeds: 3}
	list := []planted.Fault{harmless}
	for _, d := range Core {
		if d.Name == "commit-minority" {
			list = append(list, d)
		}
	}
	sites, err := Sites(root)
	require.NoError(t, err)
	pairs, err := Match(sites)
	require.NoError(t, err)
	pairs = slices.DeleteFunc(pairs, func(p FlushResult) bool {
		return p.Key() != "impl/quorumstate/store.go: fs.WriteFileAfter(s.fsys, s.name, b, first)"
	})
	o.Build, err = NewBuild(t.Context(), root, pairs, list, o)
	require.NoError(t, err)
	defer o.Build.Close()

	clean, err := Clean(t.Context(), root, 3, o)
	require.NoError(t, err)
	require.Equal(t, Report{Seeds: 3}, *clean)

	results := RunCore(t.Context(), root, list, o, nil)
	require.NoError(t, results[0].Error)
	require.Equal(t, Report{Seeds: 20}, results[0].Report)
	missed, err := WriteCore(io.Discard, results)
	require.NoError(t, err)
	require.Equal(t, 1, missed)
	r := results[1]
	require.NoError(t, r.Error)
	require.NotNil(t, r.By(Simulation))
	require.NotNil(t, r.By(Trace))
	require.NotNil(t, r.By(Tests))

	RunFlushes(t.Context(), root, pairs, o, nil)
	require.NoError(t, pairs[0].Error)
	require.NotNil(t, pairs[0].By(Tests))
	require.NotNil(t, pairs[0].By(Simulation))

	o.Build = nil
	_, err = NewBuild(t.Context(), root, nil, []planted.Fault{{Name: "wrong", Edits: []planted.Edit{in("quorum.go", "return ends[len(ends)/2]", "return nothing")}}}, o)
	require.ErrorContains(t, err, "undefined: nothing")
	require.ErrorContains(t, err, "wrong:")
}
