package rounds

import (
	"fmt"
	"io/fs"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/spec/kraft"
)

// edited returns the source with each occurrence of a text replaced.
func edited(t *testing.T, old, changed string) fstest.MapFS {
	files, count := fstest.MapFS{}, 0
	names, err := fs.Glob(kraft.Source, "*.go")
	require.NoError(t, err)
	for _, name := range names {
		text, err := fs.ReadFile(kraft.Source, name)
		require.NoError(t, err)
		count += strings.Count(string(text), old)
		files[name] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(string(text), old, changed))}
	}
	require.Positive(t, count, old)
	return files
}

// withCondition returns the source with another condition under which a candidate leads, and further declarations.
func withCondition(t *testing.T, condition, declarations string) fs.FS {
	const imports = `import ("fmt"; "iter"; "math"; "slices"; "github.com/quorate/quorate/checker/contract")`
	files := edited(t, "HasMajority, c.Rules.VotesSuffice(c, r)", "HasMajority, wins(c, r)")
	files["kip.go"] = &fstest.MapFile{Data: fmt.Appendf(nil, "package kraft\n%s\n%s\nfunc wins(c *Ctx, r *Replica) bool { %s }", imports, declarations, condition)}
	return files
}

func TestTrustedCodeIsPinned(t *testing.T) {
	require.Empty(t, firstMisuse(kraft.Source))
	for old, changed := range map[string]string{
		"if !s.Ctx.Understands(m) {":  "if m.Epoch = r.Election.Epoch; !s.Ctx.Understands(m) {",
		"var packed uint64":           "var packed uint64 = 1",
		"//spec:invariant withCopy:":  "//spec:goal withCopy:",
		"add(ActionDrop, 0)":          "add(ActionDrop, 0, Msg{Dst: m.Src})",
		"s.Ctx = contextOf(m)":        "s.Ctx = contextOf(m); s.Ctx.Rejoins = true",
		"a.Origin == b.Origin &&":     "a.Origin != b.Origin &&",
		"majority := voters.Len()/2 ": "majority := voters.Len() ",
	} {
		assert.Contains(t, firstMisuse(edited(t, old, changed)), "set trustedDigest", changed)
	}
	part := withCondition(t, "return true", "//spec:part LogMatching: sorted\nfunc alike(a, b *Replica) bool { return a.Role == b.Role }")
	assert.Contains(t, firstMisuse(part), "set trustedDigest")
	assert.Empty(t, firstMisuse(edited(t, "is a log: the LeaderChange record", "is another legend")))
	assert.Empty(t, firstMisuse(edited(t, "// Try runs one action", "// Try takes one action")))
}

func TestTablesAreLiterals(t *testing.T) {
	built := edited(t, "{params: losses},", "func() offer { return offer{params: losses} }(),")
	assert.Contains(t, firstMisuse(built), "calls a function to build a table")
	calling := edited(t, "{params: losses},", "{params: func(m *Model, r *Replica, yield func(Args)) { skips(m, r, yield) }},")
	assert.Regexp(t, "^skips ", firstMisuse(calling))
}

func TestAliasOfEpochIsRefused(t *testing.T) {
	assert.Contains(t, firstMisuse(edited(t, "type Epoch int32", "type Epoch = number\ntype number int32")), "Epoch is not declared as a type of its own")
}

func TestFieldsThatActionsAreGiven(t *testing.T) {
	assert.Empty(t, misuseOfFields())
	type inner struct{ Amnesty [1]*kraft.Epoch }
	type constants struct{ inner }
	isEpoch := func(t reflect.Type) bool { return t == reflect.TypeFor[kraft.Epoch]() }
	assert.Equal(t, "inner.Amnesty", firstField(reflect.TypeOf(constants{inner{}}), "", isEpoch, map[reflect.Type]bool{}))
}

func TestOnlyPlainFilesAreRead(t *testing.T) {
	for name, text := range map[string]string{
		"kip3.go": "package kraft\nvar at = reflect.NewAt", "kip_windows.go": "package kraft", "_kip.go": "package kraft",
		"kip.go": "//go:build !linux\n\npackage kraft", "kip2.go": "package kraft\nimport \"unsafe\"\n",
	} {
		files := edited(t, "package kraft", "package kraft")
		files[name] = &fstest.MapFile{Data: []byte(text)}
		assert.Contains(t, firstMisuse(files), name+" is not plain Go")
	}
}

func TestMisusesOfEpochs(t *testing.T) {
	if testing.Short() {
		t.Skip("reads the source for each case")
	}
	const anywhere = "in the code that it calls"
	for _, c := range []struct{ condition, declarations, misuse string }{
		{"return r.Election.Epoch == 7", "", "uses the epoch 7"},
		{"return r.Election.Epoch == seven", "const seven = 7", "uses the epoch 7"},
		{"return r.Election.Epoch == seven", "var seven Epoch = 7", "keeps an epoch or a function"},
		{"return r.Election == Election{Epoch: 7}", "", "uses the epoch 7"},
		{"switch r.Stored.Epoch { case 7: return true }; return false", "", "uses the epoch 7"},
		{"return r.Election.Epoch-r.Log.LastEpoch() > r.Log.LastEpoch()", "", "computes with an epoch"},
		{"return r.Election.Epoch+1 == r.Stored.Epoch", "", "computes with an epoch"},
		{"e := r.Log.LastEpoch(); e++; return e == r.Election.Epoch", "", "computes with an epoch"},
		{"n := 0; for range r.Election.Epoch { n++ }; return n == 7", "", "computes with an epoch"},
		{"return r.End[r.Election.Epoch] > 0", "", "computes with an epoch"},
		{"return 1<<r.Election.Epoch == 128", "", "computes with an epoch"},
		{"r.Life = uint8(r.Election.Epoch); return true", "", "converts between an epoch and another type"},
		{"return *(*int32)(&r.Election.Epoch) == 7", "", "converts a value"},
		{"return isSeven(r.Election.Epoch)", "func isSeven[T ~int32](x T) bool { return x == 7 }", "uses isSeven"},
		{"return len(make([]int, r.Election.Epoch)) == 7", "", "passes an epoch to make"},
		{"return slices.Max([]Epoch{r.Election.Epoch}) == 7", "", "uses the epoch 7"},
		{"return slices.Clone(r.Log.Runs())[0].Epoch == 7", "", "uses the epoch 7"},
		{"return fmt.Sprint(r.Election) == `{7}`", "", "uses fmt.Sprint, which"},
		{"var j judge = r; return j.late()", "type judge interface{ late() bool }\nfunc (r *Replica) late() bool { return r.Stored.Epoch > 7 }", "uses j"},
		{"return r.Log.LastRun().Origin == r.ID", "", "reads or sets who wrote a record"},
		{"return r.Election.Epoch == contract.MaxProcesses-2", "", "uses the epoch 5"},
		{"return r.Election.Epoch == math.MaxInt8", "", "uses math.MaxInt8, which"},
		{"return r.Election.Epoch == last", "const last = math.MaxInt8", "uses last, which"},
		{"for e := range epochs(r) { return e == 7 }; return false", "func epochs(*Replica) iter.Seq[Epoch] { return nil }", "uses "},
		{"var e Epoch; for e = range 7 {}; return e == r.Election.Epoch", "", "computes with an epoch"},
		{"return late(r)", "var late func(*Replica) bool\nfunc set() { late = func(r *Replica) bool { return r.Stored.Epoch > 7 } }", "keeps an epoch or a function"},
		{"defer func() { recover() }(); panic(fmt.Sprint(r.Election))", "", "recovers from a panic"},
		{"return mustPack(0, Args{Accepted: r.Election.Epoch}) == 7", "", anywhere},
		{"return c.SkipEpochs(new(*r), Args{}, nil)", "", anywhere},
		{"return c.Take(ActionSkipEpochs, new(*r), nil, Args{}, nil)", "", anywhere},
		{"return new(Ctx).nextEpoch(r) == r.Stored.Epoch", "", "passes a function to new"},
		{"own := *c; return own.nextEpoch(r) == r.Stored.Epoch", "", "makes a context of its own"},
		{"return []*Ctx{{}}[0].nextEpoch(r) == r.Stored.Epoch", "", "makes a context of its own"},
		{"return fresh(c).nextEpoch(r) == r.Stored.Epoch", "func fresh[T any](*T) *T { return new(T) }", "uses fresh"},
		{"return c.onMake == nil", "", "takes a function from a field"},
		{"run := r.Log.At(0); return run.sameRecords(Run{Origin: r.ID})", "", "reads or sets who wrote a record"},
		{"run := r.Log.At(0); return run == Run{Count: 1, Epoch: run.Epoch}", "", "makes a record without ownRun"},
		{"run := c.ownRun(r, Data, 1); run.Epoch = r.Log.LastEpoch(); return run == r.Log.At(0)", "", "changes the epoch of a record"},
		{"return like(r.Log.At(0)).Count > 0", "type like Run", "converts a value"},
		{"return r.Log.runs[0].Count > 7", "", "reads the encoding of a log"},
		{"return boxed{r.Election.Epoch}.isSeven()", "type boxed = box[Epoch]\ntype box[T ~int32] struct{ e T }\nfunc (b box[T]) isSeven() bool { return b.e == 7 }", "makes a value of a type"},
		{"return outer{{{r.Election.Epoch}}} == outer{{{7}}}", "type outer [1]inner\ntype inner [1]iter.Box[Epoch]", "(uses|makes) a"},
		{"return Args{0, 0, 0, 0, false, 0, 0, false, 0, false, 0, 0, 0, 0, r.Election.Epoch, false, 0, 0, false, 0} == Args{}", "", "sets fields without naming them"},
		{"a := Args{Count: 7}; return ActionResign.withCurrentArgs(&a) == 0", "", anywhere},
		{"return true", "var _ = func() bool { offers[0].params = untested; return true }()\nfunc untested(*Model, *Replica, func(Args)) {}", "replaces a function"},
		{"return true", "func table() []offer { return offers[:] }\nfunc init() { fmt.Println(table()) }", "uses fmt.Println"},
		{"return asks(r)", "func asks[T interface{ late() bool }](x T) bool { return x.late() }\nfunc (r *Replica) late() bool { return r.Stored.Epoch > 7 }", "uses asks"},
		{"done := false; go func() { done = true }(); return done", "", "uses goroutines"},
		{"panic(r.Election.Epoch == 7)", "", "uses the epoch 7"},
		{"var w wrapped; w.Run = r.Log.At(0); return w.Count > 0", "type wrapped struct{ Run }", "selects from an embedded field"},
		{"var t twin = r.Log.At(0); return t.Count > 0", "type twin = struct { Count int64; Epoch Epoch; Origin ID; Voters Set; Life uint8; Kind RecordKind }", "uses t"},
		{"seen++; return seen > 7", "var seen int", "changes a variable of the package"},
		{"run := r.Log.At(0); (run.Epoch).clear(); return true", "func (e *Epoch) clear() { *e = 0 }", "calls a method that may change"},
		{"return len(boxes{{r}}) > 0", "type box struct{ v any }\ntype boxes []*box", "makes a value of a type"},
		{"return r.Election.Epoch == seven", "const seven = Epoch(len([...]bool{math.Seven: true}) - 1)", "names an epoch by a constant"},
		{"return true", "var _ = iter.Map{func() string { offers[0].params = nil; return `` }(): nil}", "(uses|makes) "},
		{"return wrapped{Epoch: r.Log.LastEpoch()}.Run == r.Log.At(0)", "type wrapped struct{ Run }", "makes a record without ownRun"},
		{"return r.is(r.Election.Epoch)", "func (*Replica) is[T ~int32](x T) bool { return x == 7 }", "uses r.is"},
		{"c.Voters = SetOf(r.ID); return true", "", "changes the constants"},
		{"return true", "func firstName() *string { return &ActionTable[0].name }", "replaces a function, or points into a table"},
		{"return opaque(r)", "func opaque(*Replica) bool", "is generic, or has no body"},

		{"return max(r.Election.Epoch, r.Log.LastEpoch()) >= r.Stored.Epoch && r.Stored.Epoch != 0", "", ""},
		{"return slices.Max([]Epoch{r.Election.Epoch, r.Log.LastEpoch()}) == r.Stored.Epoch", "", ""},
		{"return true", "func unused(r *Replica) string { return fmt.Sprint(r.Election.Epoch + 7) }", ""},
	} {
		t.Run(c.condition, func(t *testing.T) {
			t.Parallel()
			misuse := firstMisuse(withCondition(t, c.condition, c.declarations))
			switch c.misuse {
			case "":
				assert.Empty(t, misuse, c.condition)
			case anywhere:
				assert.Regexp(t, `^\w+ \(spec/kraft/\w+.go:\d+\) `, misuse, c.condition)
			default:
				assert.Regexp(t, `^\w+ \(spec/kraft/kip.go:\d+\) `+c.misuse, misuse, c.condition)
			}
		})
	}
}
