package symbolic

import (
	"encoding/json"
	"flag"
	"fmt"
	"go/types"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

var programSeed = flag.Uint64("seed", 1, "seed of the generated programs")

// generatedDir is where the generated programs seem to be.
const generatedDir = "spec/generated"

// TestGeneratedPrograms compares the machine with Go's compiler. It must refuse a program, or else z3 must allow the result
// that the compiled program has for each of some inputs. After a panic or an overflow, z3 must allow a goal to be false.
func TestGeneratedPrograms(t *testing.T) {
	solver, count := z3(t), testlevel.Pick(0, 100, 2000)
	g := &generator{Rand: rand.New(rand.NewPCG(*programSeed, 0))}
	programs, source := make([]string, count), preamble
	var names []string
	for i := range programs {
		names = append(names, fmt.Sprint("program", i))
		programs[i] = g.program(names[i])
		source += programs[i]
	}
	source += "var programs = []func(int, int, uint8, Set, bool) outputs{" + strings.Join(names, ", ") + "}\n"
	compiled := runCompiled(t, source)

	p, err := load(root(t), edited(t, planted.Edit{File: generatedDir + "/main.go", New: source}), Variant{}, generatedDir)
	require.NoError(t, err)
	refused, runs, exact := 0, 0, 0
	for i, name := range names {
		x, f := newMachine(p), p.packages[generatedDir].Scope().Lookup(name).(*types.Func)
		var inputs tuple
		for v := range f.Signature().Params().Variables() {
			inputs = append(inputs, x.arbitrary(v.Type(), v.Name()))
		}
		x.checking = true
		var outputs []*term
		if err := x.try(func() { outputs = x.leaves(x.call(f, inputs)) }); err != nil {
			refused++
			continue
		}
		z := (&prover{ctx: t.Context(), solver: solver}).start(0, 100*defaultSteps)
		z.assert(x.assumed...)
		z.assert(x.details...)
		isSafe := yes
		for _, g := range x.goals {
			isSafe = and(isSafe, g.cond)
		}
		for _, run := range compiled[i] {
			runs++
			given := hasValues(x.leaves(inputs), run.Inputs)
			if run.Outputs != nil && z.check(and(given, isSafe, hasValues(outputs, run.Outputs))) == sat {
				exact++
			} else if answer := z.check(and(given, not(isSafe))); answer != sat {
				t.Errorf("z3 says %s of %+v in\n%s", answer, run, programs[i])
				break
			}
		}
		z.end()
	}
	t.Logf("Of %d programs, %d are refused. Of the others' %d runs, %d have the compiled result, and the rest a false goal.", count, refused, runs, exact)
	require.Less(t, refused, count/2)
	require.Greater(t, exact, runs*2/3)
}

func hasValues(list []*term, values []int64) *term {
	all := yes
	for i, t := range list {
		all = and(all, eq(t, literal(t.sort, values[i])))
	}
	return all
}

// A run is one call of a compiled program. Outputs is nil if it panics.
type run struct{ Inputs, Outputs []int64 }

// runCompiled returns the runs of each program.
func runCompiled(t *testing.T, source string) (runs [][]run) {
	files, err := overlay.Files{generatedDir + "/main.go": source}.Write(root(t), t.TempDir())
	require.NoError(t, err)
	cmd := exec.Command("go", "run", "-overlay", files, "./"+generatedDir)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = root(t), &stderr
	out, err := cmd.Output()
	require.NoError(t, err, stderr.String())
	require.NoError(t, json.Unmarshal(out, &runs))
	return runs
}

const preamble = `package main

import (
	"encoding/json"
	"math/rand/v2"
	"os"

	"github.com/quorate/quorate/spec/kraft/values"
)

func main() {
	type run struct{ Inputs []int; Outputs *outputs }
	var all [][]run
	random := rand.New(rand.NewPCG(1, 1))
	for _, program := range programs {
		runs := make([]run, 6)
		for i := range runs {
			in := []int{random.IntN(13) - 6, random.IntN(5) - 1, random.IntN(9) + 247*(i/5), random.IntN(256), random.IntN(2)}
			runs[i].Inputs = in
			func() {
				defer func() { recover() }()
				runs[i].Outputs = new(program(in[0], in[1], uint8(in[2]), Set(in[3]), in[4] == 1))
			}()
		}
		all = append(all, runs)
	}
	json.NewEncoder(os.Stdout).Encode(all)
}

type Set = values.Set

type outputs [16]int

type inner struct{ k int; in [2]int }

type record struct{ n int; ok bool; inner }

func (r record) copied(by int) int { r.n += by; return r.n }
func (r *record) grow(by int) int  { r.n += by; return r.n }
func (i *inner) swap()             { i.in[0], i.in[1] = i.in[1], i.in[0] }

type shape interface{ scale(int) int }
type same struct{}
type double struct{}

func (same) scale(n int) int   { return n }
func (double) scale(n int) int { return 2 * n }

func bump(p *int) int              { *p++; return *p }
func flip(p *bool) bool            { *p = !*p; return *p }
func pair(a, b int) (int, int)     { return b, a - b }
func named(n int) (m int, p *int)  { p = &m; if n > 0 { m = n; return }; return -n, p }
func twice(f func(int) int, n int) int { return f(f(n)) }
func sum(list ...int) (n int)      { for i, v := range list { n += v - i }; return n }
func either(b bool, n int) []int   { if n > 2 { return nil }; if b { return []int{n, 1, 2} }; return []int{-n} }
func index(n int) int              { return max(0, min(n, 2)) }
func bit(b bool) int               { if b { return 1 }; return 0 }
func number(s Set) (n int)         { for id := values.ID(8); id > 0; id-- { n = 2*n + bit(s.Has(id)) }; return n }
`

// A generator writes random functions on a fixed list of variables.
type generator struct {
	*rand.Rand
	// depth counts the expansions around the current one. Each of the others is set inside such code.
	depth                       int
	inLoop, inSwitch, inClosure bool
}

const result = "outputs{x, y, z, int(u), number(s), bit(f), a[0], a[1], a[2], b[0], r.n, bit(r.ok), r.k, r.in[0], r.in[1], *p}"

func (g *generator) program(name string) string {
	return "func " + name + `(x, y int, u uint8, s Set, f bool) outputs {
		z, a, b, r := 3, [3]int{1, x, 2}, [...]int{2: y}, record{n: y, inner: inner{k: 4}}
		p, h := &z, func(n int) int { return n + x }
		var sh shape = same{}
		_, _ = h, sh
		` + g.expand("STMT\nSTMT\nSTMT\nSTMT") + "\nreturn " + result + "\n}\n\n"
}

// grammar has the forms of each word in capitals. Those before the empty form need no other word, or only simpler ones.
var grammar = map[string][]string{
	"VAR":   {"x", "y", "z", "r.n", "r.k", "*p", "a[1]", "b[0]", "r.in[1]", "", "a[index(INT)]", "r.in[bit(BOOL)]", "(&r).n", "(&a)[2]"},
	"CONST": {"0", "1", "2", "3", "7", "(-2)"},
	"INT": {
		"x", "y", "z", "int(u)", "r.n", "", "VAR", "VAR", "(INT + INT)", "(INT - INT)", "(INT - CONST)", "(INT * CONST)", "(INT / 3)", "(INT % 4)", "(-(INT))",
		"min(INT, INT)", "max(INT, CONST, INT)", "a[y]", "int(int8(INT*20))", "int(u+3)", "h(INT)", "r.copied(INT)", "sum(INT, INT)", "sum(pair(INT, INT))",
		"sh.scale(INT)", "bit(BOOL)", "SET.Len()", "len(a[:index(INT)])", "a[:2][bit(BOOL)]", "[]int{x, y, 5}[index(INT)]", "*new(INT)",
		"len(either(BOOL, INT))", "either(BOOL, min(INT, 2))[0]", "either(f, y)[index(x)]",
		"bump(&z)", "r.grow(INT)", "twice(h, INT)", "record.copied(r, INT)", "SET.Count(func(id values.ID) bool { return int(id) > y })",
	},
	"BOOL": {
		"f", "r.ok", "(x < y)", "(z == 3)", "", "(INT < INT)", "(INT >= CONST)", "(INT == INT)", "(INT != CONST)", "(INT <= INT)", "(INT > INT)",
		"(BOOL && BOOL)", "(BOOL || BOOL)", "!BOOL", "(BOOL == BOOL)", "(a == b)", "(r != record{n: INT, inner: r.inner})", "(SET == SET)",
		"SET.Has(values.ID(u))", "(f || flip(&r.ok))", "(BOOL && bump(&y) > 1)", "(sh != nil)",
	},
	"SET": {"s", "(s & 15)", "", "(SET | 6)", "(SET & SET)", "(SET ^ SET)", "(SET &^ SET)", "(SET << u)", "(SET >> index(INT))", "(SET << y)", "SET.With(3)"},
	"STMT": {
		"x++", "y = x", "z -= y", "f = !f", "", "VAR = INT", "VAR = INT", "VAR += INT", "VAR--", "u += 2", "s = SET", "s &^= SET", "r.ok = BOOL",
		"VAR, VAR = INT, INT", "y, a[index(y)] = INT, INT", "x, y = pair(INT, INT)", "a, b = b, a", "r.swap()", "r.inner = inner{in: [2]int{INT}}",
		"if BOOL { STMT }", "if BOOL { STMT; STMT } else { STMT }", "if x := INT; x > 1 { STMT } else if BOOL { STMT }", "if BOOL { JUMP }", "if BOOL { JUMP }",
		"{ y := INT; STMT; z += y }", "{ var x, w = INT, INT; x, k := x+w, x; STMT; y = x - k }", "{ c := r; q := &c; q.n = INT; STMT; z = c.n }",
		"{ q := &VAR; STMT; *q = INT }", "{ m, q := named(INT); *q += 2; x = m + *q }", "p = &VAR", "sh = double{}", "if x == 5 { panic(1) }",
		"switch INT { case 0, 1: CASE; default: CASE; case y: CASE }", "switch { case BOOL: CASE; case BOOL, BOOL: CASE }",
		"for i := 0; i < 3; i++ { BODY; z += i }", "for i, v := range a { BODY; a[2-i] += v }", "for i := range 2 { y += i; BODY }",
		"for i := min(y, 4); i > 0; i-- { if BOOL { z = i; break } }", "for i := u; i < 9; i++ { if int(i) == x { continue }; y = int(i) }",
		"for n := u; n > 3; n++ { f = true }", "for i := 0; i < 2; i++ { if BOOL { h = func(n int) int { return n + i } } }",
		"{ g := h; h = func(n int) int { h := g; _ = h; CLOSURE; return n + INT } }", "func(n int) int { CLOSURE; return n }(INT)",
	},
}

// expand replaces each word in capitals.
func (g *generator) expand(form string) string {
	var out strings.Builder
	for form != "" {
		word := form[:len(form)-len(strings.TrimLeft(form, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"))]
		if len(word) < 3 {
			word = form[:1]
			out.WriteString(word)
		} else {
			out.WriteString(g.word(word))
		}
		form = form[len(word):]
	}
	return out.String()
}

func (g *generator) word(word string) string {
	outer := *g
	defer func() { *g = outer }()
	switch word {
	case "BODY":
		g.inLoop = true
		return g.expand("STMT; STMT")
	case "CASE":
		g.inSwitch = true
		return g.expand("STMT; STMT")
	case "CLOSURE":
		g.inLoop, g.inSwitch, g.inClosure = false, false, true
		return g.expand("STMT")
	case "JUMP":
		return g.jump()
	}
	forms := grammar[word]
	for i, form := range forms {
		if form == "" && g.depth > 1+g.IntN(3) {
			forms = forms[:i]
			break
		}
	}
	g.depth++
	for {
		if form := forms[g.IntN(len(forms))]; form != "" {
			return g.expand(form)
		}
	}
}

func (g *generator) jump() string {
	switch {
	case g.inLoop && g.IntN(2) == 0:
		return "continue"
	case (g.inLoop || g.inSwitch) && g.IntN(4) > 0:
		return "break"
	case g.inClosure:
		return "return z"
	}
	return "return " + result
}
