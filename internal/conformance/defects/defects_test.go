package defects

import (
	"bytes"
	"errors"
	"go/parser"
	"go/token"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

func root(t *testing.T) string {
	r, err := Root()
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

// TestSwitches checks that every defect lies in a function and is compiled into it.
func TestSwitches(t *testing.T) {
	dir := t.TempDir()
	const clean = `package a

var x = 1

func f(n int) (_ int, err error) {
	n, err = n+x, nil
	return n, err
}

func g() {}
`
	require.NoError(t, os.WriteFile(filepath.Join(dir, "a.go"), []byte(clean), 0o644))
	changed := func(old, new string) overlay.Files {
		s := overlay.Files{}
		require.NoError(t, apply(s, dir, []Edit{{"a.go", old, new}}))
		return s
	}
	s := newSwitches(dir)
	require.NoError(t, s.add("less", changed("n+x", "n-x")))
	require.NoError(t, s.add("a.go:7", changed("return n, err", "return 0, err")))
	require.NoError(t, s.add("ends", changed("g() {}", "g() { panic(1) }")))
	require.ErrorContains(t, s.add("less", changed("n+x", "n*x")), "twice")
	require.ErrorContains(t, s.add("signature", changed("g()", "g(int)")), "more than the body")
	require.ErrorContains(t, s.add("variable", changed("x = 1", "x = 2")), "more than the body")
	require.ErrorContains(t, s.add("another", changed("func g() {}", "func g() {}\nfunc h() {}")), "changes code outside functions")
	require.ErrorContains(t, s.add("comment", changed("func g", "// g is.\nfunc g")), "no function")

	all := s.sources()
	require.Contains(t, all["./defects_switches.go"], `var defect1 = os.Getenv("QUORATE_DEFECT") == "a.go:7"`)
	require.Contains(t, all["a.go"], `
//line less:5
if defect0 { return func() (_ int, err error){
	n, err = n-x, nil
	return n, err
}() }
//line a.go-7:5
if defect1 {`)
	require.Contains(t, all["a.go"], "if defect2 { func() { panic(1) }(); return }\n//line a.go:10\n}")
	_, err := parser.ParseFile(token.NewFileSet(), "a.go", all["a.go"], 0)
	require.NoError(t, err)
}

// TestApply checks that a missing, duplicate or unchanged text is an error.
func TestApply(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "a.go"), []byte("one two two"), 0o644))
	require.ErrorContains(t, apply(overlay.Files{}, dir, []Edit{{"a.go", "three", "3"}}), "0 times")
	require.ErrorContains(t, apply(overlay.Files{}, dir, []Edit{{"a.go", "two", "2"}}), "2 times")
	require.ErrorContains(t, apply(overlay.Files{}, dir, []Edit{{"a.go", "one", "one"}}), "nothing")
	require.ErrorIs(t, apply(overlay.Files{}, dir, []Edit{{"b.go", "one", "1"}}), os.ErrNotExist)
	s := overlay.Files{}
	require.NoError(t, apply(s, dir, []Edit{{"a.go", "one", "1 two"}, {"a.go", "1", "2"}}))
	require.Equal(t, "2 two two two", s["a.go"])
}

// TestTables checks the printed tables and which results count as detected.
func TestTables(t *testing.T) {
	found := Report{Seeds: 9, Found: []Finding{{Trace, 3, "Append: IsLeader"}, {Simulation, 2, "ElectionSafety"}, {Tests, 0, "TestVote"}, {History, 9, "op 3"}}}
	require.Equal(t, Simulation, found.First().By)
	core := []CoreResult{
		{Defect: &Defect{Name: "a", Wrong: "b"}, Report: found},
		{Defect: &Defect{Name: "c", Wrong: "d"}, Report: Report{Seeds: 200}},
		{Defect: &Defect{Name: "e", Wrong: "f"}, Error: errors.New("no\ncompiler")},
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
		{Site: &Site{File: "f.go", Line: 7}, Flush: &Flush{What: "x"}, Report: Report{Found: []Finding{{Tests, 0, "TestF"}}}},
		{Site: &Site{File: "g.go", Line: 8}, Flush: &Flush{What: "y"}},
	}
	missed, err = WriteFlushes(&b, flushes)
	require.NoError(t, err)
	require.Equal(t, 1, missed)
	require.Regexp(t, `f.go:7 +x +TestF`, b.String())
	require.Contains(t, b.String(), "flushes: 1 of 2 noticed when left out; 0 by simulation, 0 by trace, 0 by history, 1 by tests")
}

// harmless changes no behaviour, so no check detects it.
var harmless = Defect{Name: "harmless", Edits: []Edit{in("quorum.go", "return ends[len(ends)/2]", "return ends[(len(ends)+0)/2]")}}

// TestSample runs a few defects. Running all of them takes minutes (quorate defects).
func TestSample(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles a good part of the module")
	}
	testlevel.Require(t, testlevel.Merge)
	root, o := root(t), Options{Seeds: 20, More: 6, FlushSeeds: 3}
	list := []Defect{harmless}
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
	_, err = NewBuild(t.Context(), root, nil, []Defect{{Name: "wrong", Edits: []Edit{in("quorum.go", "return ends[len(ends)/2]", "return nothing")}}}, o)
	require.ErrorContains(t, err, "undefined: nothing")
	require.ErrorContains(t, err, "wrong:")
}
