package planted

import (
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// TestSwitches checks that every fault lies in a function and is compiled into it.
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
	fault := func(name, old, new string) Fault { return Fault{Name: name, Edits: []Edit{{"a.go", old, new}}} }
	less := fault("less", "n+x", "n-x")
	for _, refused := range []Fault{ // each is named after its error
		fault("more than the body", "g()", "g(int)"),
		fault("more than the body", "x = 1", "x = 2"),
		fault("changes code outside functions", "func g() {}", "func g() {}\nfunc h() {}"),
		fault("no function", "func g", "// g is.\nfunc g"),
		{Name: "no edits"},
	} {
		_, err := Switched(dir, Fault{Name: "refused", Edits: refused.Edits})
		require.ErrorContains(t, err, refused.Name)
	}
	_, err := Switched(dir, less, less)
	require.ErrorContains(t, err, "twice")

	all, err := Switched(dir, less, fault("a.go:7", "return n, err", "return 0, err"), fault("ends", "g() {}", "g() { panic(1) }"))
	require.NoError(t, err)
	require.Contains(t, all["./planted_switches.go"], `var fault1 = os.Getenv("QUORATE_FAULT") == "a.go:7"`)
	require.Contains(t, all["a.go"], `
//line less:5
if fault0 { return func() (_ int, err error){
	n, err = n-x, nil
	return n, err
}() }
//line a.go-7:5
if fault1 {`)
	require.Contains(t, all["a.go"], "if fault2 { func() { panic(1) }(); return }\n//line a.go:10\n}")
	_, err = parser.ParseFile(token.NewFileSet(), "a.go", all["a.go"], 0)
	require.NoError(t, err)
}

// TestApply checks that a missing, duplicate or unchanged text is an error.
func TestApply(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "a.go"), []byte("one two two"), 0o644))
	require.ErrorContains(t, Apply(overlay.Files{}, dir, []Edit{{"a.go", "three", "3"}}), "0 times")
	require.ErrorContains(t, Apply(overlay.Files{}, dir, []Edit{{"a.go", "two", "2"}}), "2 times")
	require.ErrorContains(t, Apply(overlay.Files{}, dir, []Edit{{"a.go", "one", "one"}}), "nothing")
	require.ErrorIs(t, Apply(overlay.Files{}, dir, []Edit{{"b.go", "one", "1"}}), os.ErrNotExist)
	s := overlay.Files{}
	require.NoError(t, Apply(s, dir, []Edit{{"a.go", "one", "1 two"}, {"a.go", "1", "2"}}))
	require.Equal(t, "2 two two two", s["a.go"])
}
