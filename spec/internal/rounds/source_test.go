package rounds

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/spec/kraft"
)

// withCondition returns the source with a further condition under which a candidate leads, and further declarations.
func withCondition(t *testing.T, condition, declarations string) fs.FS {
	files := fstest.MapFS{"kip.go": {Data: []byte("package kraft\nimport (\"fmt\"; \"slices\")\n" + declarations +
		"\nfunc wins(c *Ctx, r *Replica) bool { " + condition + " }")}}
	names, err := fs.Glob(kraft.Source, "*.go")
	require.NoError(t, err)
	for _, name := range names {
		text, err := fs.ReadFile(kraft.Source, name)
		require.NoError(t, err)
		edited := strings.Replace(string(text), "HasMajority, c.Rules.VotesSuffice(c, r)", "HasMajority, wins(c, r)", 1)
		files[name] = &fstest.MapFile{Data: []byte(edited)}
	}
	return files
}

func TestMisusesOfEpochs(t *testing.T) {
	for _, c := range []struct{ condition, declarations, misuse string }{
		{"return r.Election.Epoch == 7", "", "uses the epoch 7"},
		{"return r.Election.Epoch == seven", "const seven = 7", "uses the epoch 7"},
		{"return r.Election.Epoch == seven", "var seven Epoch = 7", "uses the epoch 7"},
		{"return r.Election == Election{Epoch: 7}", "", "uses the epoch 7"},
		{"switch r.Stored.Epoch { case 7: return true }; return false", "", "uses the epoch 7"},
		{"return r.Election.Epoch-r.Log.LastEpoch() > r.Log.LastEpoch()", "", "computes with an epoch"},
		{"return r.Election.Epoch+1 == r.Stored.Epoch", "", "computes with an epoch"},
		{"e := r.Log.LastEpoch(); e++; return e == r.Election.Epoch", "", "computes with an epoch"},
		{"n := 0; for range r.Election.Epoch { n++ }; return n == 7", "", "computes with an epoch"},
		{"return r.End[r.Election.Epoch] > 0", "", "computes with an epoch"},
		{"return 1<<r.Election.Epoch == 128", "", "computes with an epoch"},
		{"r.Life = uint8(r.Election.Epoch); return true", "", "converts between an epoch and another type"},
		{"return *(*int32)(&r.Election.Epoch) == 7", "", "converts between an epoch and another type"},
		{"return isSeven(r.Election.Epoch)", "func isSeven[T ~int32](x T) bool { return x == 7 }", "passes an epoch to generic code"},
		{"return len(make([]int, r.Election.Epoch)) == 7", "", "passes an epoch to make"},
		{"return slices.Max([]Epoch{r.Election.Epoch}) == 7", "", "passes an epoch to slices.Max"},
		{"return slices.Clone(r.Log.Runs())[0].Epoch == 7", "", "reads Epoch from a result of another package"},
		{"return fmt.Sprint(r.Election) == `{7}`", "", "uses package fmt"},
		{"var j judge = r; return j.late()", "type judge interface{ late() bool }\nfunc (r *Replica) late() bool { return r.Stored.Epoch > 7 }", "uses the epoch 7"},
		{"return r.Log.LastRun().Origin == r.ID", "", "reads who wrote a record"},

		{"return max(r.Election.Epoch, r.Log.LastEpoch()) >= r.Stored.Epoch && r.Stored.Epoch != 0", "", ""},
		{"return true", "func unused(r *Replica) string { return fmt.Sprint(r.Election.Epoch + 7) }", ""},
	} {
		misuse := firstMisuse(withCondition(t, c.condition, c.declarations))
		if c.misuse == "" {
			assert.Empty(t, misuse, c.condition)
		} else {
			assert.Regexp(t, `^\w+ \(spec/kraft/kip.go:\d+\) `+c.misuse, misuse, c.condition)
		}
	}
}
