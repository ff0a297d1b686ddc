package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func apiOf(t *testing.T, source string) *api {
	files := token.NewFileSet()
	f, err := parser.ParseFile(files, "p.go", "package p; "+source, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := new(types.Config).Check(module+"p", files, []*ast.File{f}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return describe([]*types.Package{p})
}

func TestBreaks(t *testing.T) {
	for _, c := range []struct{ released, current, want string }{
		{"func F(a int)", "func F(b int); func G()", ""},
		{"func F()", "", "p.F is gone"},
		{"func F(int)", "func F(int64)", "p.F changed from func(int) () to func(int64) ()"},
		{"type T struct{}; func (*T) M()", "type T struct{}", "(*p.T).M is gone"},
		{"type T struct{}; func (T) M()", "type T struct{}; func (*T) M()", "(p.T).M is gone"},
		{"type T struct{ A int }", "type T struct{ B int }", "p.T.A is gone"},
		{"type T struct{ A int }", "type T struct{ U }; type U struct{ A int }", ""},
		{"type T struct{ A int }", "type T struct{ A int; B []int }", "p.T comparable is gone"},
		{"type I interface{ A() }", "type I interface{ A(); B() }", "p.I methods changed from A to A, B"},
		{"type T int; func F(T)", "type U int; type T = U; func F(U)", ""},
		{"type T int; func F(T)", "type u int; type T = u; func F(u)", ""},
		{"type T int; func F(T)", "type U int; type T int; func F(U)", "p.F changed from func(p.T) () to func(p.U) ()"},
		{"type T[S any] []S; func F[S any](T[S])", "type U[X any] []X; type T[Y any] = U[Y]; func F[Z any](U[Z])", ""},
	} {
		source := func(s string) string { // functions need bodies
			parts := strings.Split(s, "; ")
			for i, part := range parts {
				if strings.HasPrefix(part, "func ") {
					parts[i] += " {}"
				}
			}
			return strings.Join(parts, "; ")
		}
		got := strings.Join(apiOf(t, source(c.current)).breaks(apiOf(t, source(c.released)).features), "\n")
		if got != c.want {
			t.Errorf("from %q to %q: got %q, want %q", c.released, c.current, got, c.want)
		}
	}
}

func TestDocumented(t *testing.T) {
	features := apiOf(t, `func Open() *Node { return nil }; func Unshown() {}; func Gone() {}
		type Node struct{ Shown, Hidden int }; func (*Node) Close() {}; type Other struct{ Shown int }`).features
	for imports, want := range map[string]string{
		"| to open | `p` |": "(*p.Node).Close, p.Node, p.Node comparable, p.Node.Shown, p.Open",
		"| to open | `q` |": "",
	} {
		m, err := readManual(fstest.MapFS{
			importsPage:          {Data: []byte(importsHeading + imports + "\n\nThe field `Shown` counts.")},
			"examples/a/main.go": {Data: []byte("p.Open().Close()")},
			"docs/upgrade.md":    {Data: []byte("p.Gone")},
			"p/p_test.go":        {Data: []byte("p.Unshown()")},
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(m.documented(features))), ", "); got != want {
			t.Errorf("with %s: got %q, want %q", imports, got, want)
		}
	}
}
