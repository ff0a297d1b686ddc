package source

import (
	"go/ast"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// forms has the bodies of some loops over s.A, for each form. testdata/orders.go.txt declares the variables.
// $(a|b) stands for either text. Each first choice must be accepted, and the other ones may break the form.
var forms = map[string][]string{
	"sum, and, or": {
		"$(x|y|s.X|s.C[v]|own[v]|s.L[v]|s.A[v]) $(+=|-=|&=|*=|=) $(v|k|x|s.X|entries(s.C)|s.count())",
		"$(x|y) = $(x|y) $(+|-|*|/) (v + 1)",
		"ok = ok $(&&|!=) (v $(>|==) $(1|x|s.L[0]))",
		"s.$(add|set)(v)",
		"$(x++|f = f*2 + float64(k)|f += big(k)|text += letters[k]|y := y + v; x += y)",
	},
	"minimum, maximum": {
		"x = $(max|min)($(x|y), $(v|k|s.X))",
		"if $(v|k) $(>|<|>=|!=) $(x|y) { $(x|y) = $(v|k) }",
		"if k $(>|<=) own[v] { own[$(v|0)] = k }",
		"if $(!ok|x == 0|ok) || v < x { x, ok = v, $(true|false) }",
	},
	"best entry": {
		"if v $(>|<|>=) y || v $(==|>=|!=) y && $(k|v) $(<|>|<=) $(x|y) { x, y = k, $(v|k) }",
		"if $(!ok|x == 0|x < 0) || v > s.A[x] || v == s.$(A|B)[x] && k < x { x, ok = k, true }",
		"if x $(< 0|== -1|== 0|<= 0|!= -1) || v > y || v == y && $(k < x|k != x|v < x) { x, y = $(k|v), v }",
		"if v > y { x, y = k, v } else if v $(==|>=|<) y && k $(<|==) x { $(x = k|y = v|x = v) }",
		"if $(s.L[k] > 0|x > 0|s.X > 0) && (v > s.X || v == s.X && k > x) { s.X = v; x = k; $(y = s.L[k]|y++|y = x) }",
		"if cmp.Or(cmp.Compare(v, y), cmp.Compare($(x, k|k, x|v, y))) $(>|<|!=) 0 { x, y = k, v }",
		"if $(k|v) < x { x, y = $(k|v), $(v|k) }",
		"if v > y || v == y $(&&|\\|\\|) k < x $(|\\|\\| s.L[k] > 1|&& s.L[k] > 1) { x, y = k, v }",
	},
	"fixed store": {
		"if v > $(1|x) { $(x|s.X|own[v]|s.A[v]) = $(2|y|k) }",
		"if v > 1 { x = 1 } else { $(y|x) = 2 }",
	},
	"delete": {
		"if v $(>|<) $(1|entries(s.A)) { delete(s.A, $(k|v)) }",
		"delete($(own|s.C|s.B), $(v|k))",
	},
	"Set": {
		"s.Set.$(Add|Remove)($(v|k|s.SetLen()))",
		"if $(s.Other|s.Set|set).Has(v) { $(s.Set|set).Add(k) }",
	},
	"own key": {
		"$(s.B|s.A|s.L|s.C|own)[$(k|v)] = $(v + 1|s.B[k]|s.B[v]|s.L[k]|s.M[k]|x)",
		"s.Map.Put($(k|v), $(v|k|s.MapLen()))",
		"s.Net.Send(0, $(k|0), $(v|k|s.NetLen()))",
	},
	"sorted list": {
		"if v > $(0|size(list)) { list = append(list, $(k|v|size(list))) }",
	},
	"early end": {
		"if v == $(1|x) { $(return 7|return k|break|continue|ok = true; break|x = k; break|return 8) }",
	},
}

var choice = regexp.MustCompile(`\$\(((?:[^()]|\([^()]*\))*)\)`)

// expand replaces each choice by the text that pick selects.
func expand(body string, pick func(n int) int) string {
	return choice.ReplaceAllStringFunc(body, func(all string) string {
		texts := strings.Split(strings.ReplaceAll(all[2:len(all)-1], `\|`, "\x00"), "|")
		return strings.ReplaceAll(texts[pick(len(texts))], "\x00", "|")
	})
}

// writeLoops writes a program with a function for each body, whose loop ranges over some expression.
func writeLoops(t *testing.T, over string, bodies []string) (dir string) {
	text, err := os.ReadFile("testdata/orders.go.txt")
	require.NoError(t, err)
	head, rest, _ := strings.Cut(string(text), "// BEGIN\n")
	function, tail, _ := strings.Cut(rest, "// END\n")
	var program strings.Builder
	for _, body := range bodies {
		program.WriteString(strings.NewReplacer("OVER", over, "BODY", body).Replace(function))
	}
	dir = t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(head+program.String()+tail), 0o666))
	return dir
}

// refusals returns the reason for which each loop is refused, or "".
func refusals(t *testing.T, bodies []string) (reasons []string) {
	all, err := list(startDir, nil, modelPackage)
	require.NoError(t, err)
	all["main"] = &listed{ImportPath: "main", Dir: writeLoops(t, "s.A", bodies), GoFiles: []string{"main.go"}}
	p := newProgram(all, func(*listed) error { return nil })
	require.NoError(t, p.load("main").doubt)
	for n := range ast.Preorder(p.declarations["main.loops"][0]) {
		if r, ok := n.(*ast.RangeStmt); ok {
			reasons = append(reasons, p.judgeRange(r, r.X, r.Key, r.Value).why)
		}
	}
	return reasons
}

// differing runs each loop on random states in several orders, and reports whether that changed some result.
func differing(t *testing.T, bodies []string) (differs []bool) {
	main := filepath.Join(writeLoops(t, "inOrder(s.A)", bodies), "main.go")
	out, err := exec.Command("go", "run", "-gcflags=-N -l", main).CombinedOutput()
	require.NoError(t, err, "%s", out)
	for word := range strings.FieldsSeq(string(out)) {
		differs = append(differs, word == "true")
	}
	require.Len(t, differs, len(bodies))
	return differs
}

func TestEachFormIsAccepted(t *testing.T) {
	var bodies []string
	for _, list := range forms {
		for _, body := range list {
			bodies = append(bodies, expand(body, func(int) int { return 0 }))
		}
	}
	for i, why := range refusals(t, bodies) {
		assert.Empty(t, why, bodies[i])
	}
}

// The oracle is the compiled loop. Some of its statements have one form, and some have several.
func TestAcceptedLoopsHaveOneResult(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	random := rand.New(rand.NewPCG(1, 1))
	statement := func(form string) string {
		body := forms[form][random.IntN(len(forms[form]))]
		return expand(body, func(n int) int { return random.IntN(2) * random.IntN(n) })
	}
	names := []string{"sum, and, or", "minimum, maximum", "best entry", "fixed store", "delete", "Set", "own key", "sorted list", "early end"}
	require.Len(t, names, len(forms))
	var bodies []string
	for i := range testlevel.Pick(0, 450, 9000) {
		body := "{ " + statement(names[i%len(names)]) + " }"
		for random.IntN(3) == 0 {
			body += "; { " + statement(names[random.IntN(len(names))]) + " }"
		}
		bodies = append(bodies, body)
	}
	reasons, differs := refusals(t, bodies), differing(t, bodies)
	accepted, harmful := map[string]int{}, map[string]int{}
	for i, body := range bodies {
		if form := names[i%len(names)]; reasons[i] == "" {
			accepted[form]++
			assert.False(t, differs[i], "accepted, but the order matters: %s", body)
		} else if differs[i] {
			harmful[form]++
		}
	}
	for _, form := range names {
		t.Logf("%s: %d accepted, and %d refused whose order matters", form, accepted[form], harmful[form])
		assert.Greater(t, accepted[form], 5, form)
		assert.Positive(t, harmful[form], form)
	}
}
