package audit

import (
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

// Every mutation with a counterexample first differs from the unmutated protocol at its declared action and guard.
// quorate bugs also checks this for the mutations in larger models.
func TestCounterexamplesDivergeAtTheMutation(t *testing.T) {
	for i := range models.Mutations {
		mu := &models.Mutations[i]
		if models.Pins[mu.Model].Distinct > 40_000 {
			continue
		}
		t.Run(mu.ID, func(t *testing.T) {
			m, ok := models.ModelNamed(mu.Model)
			require.True(t, ok)
			res, err := checker.Run(checker.Interned(kraft.NewSystem(m, kraft.Variant{Mutation: mu})),
				checker.Options{Properties: []string{mu.Property}})
			require.NoError(t, err)
			if len(res.Violations) == 0 {
				require.Contains(t, res.Never(), mu.Property, "neither violated nor never reached")
				return
			}
			parting, err := Replay(m, mu, res.Violations[0].Trace)
			require.NoError(t, err)
			t.Log(parting)
			assert.Equal(t, mu.Action, parting.Action)
			assert.Equal(t, mu.Guard, parting.Guard)
		})
	}
}

var elsewhere = regexp.MustCompile(`^caught by (\w+) in the model ([\w-]+),`)

// Every listed reason refers to an existing guard or effect, and a deletion that is listed as caught in a larger
// model is caught there.
func TestReasonsAreTrue(t *testing.T) {
	fields := reflect.TypeFor[kraft.Replica]()
	checked := 0
	for key, reason := range redundant {
		action, part, ok := strings.Cut(key, ".")
		require.True(t, ok, key)
		a, known := kraft.ActionNamed(action)
		assert.True(t, known || action == "*", key)
		guard := kraft.NoGuard
		for g := kraft.NoGuard + 1; g < kraft.NumGuards; g++ {
			if g.String() == part {
				guard = g
			}
		}
		_, field := fields.FieldByName(part)
		assert.True(t, guard != kraft.NoGuard || field || part == "send" || part == "*", key)
		m := elsewhere.FindStringSubmatch(reason)
		if m == nil {
			assert.NotContains(t, reason, "caught by", key)
			continue
		}
		checked++
		model, ok := models.ModelNamed(m[2])
		require.True(t, ok, key)
		res, err := checker.Run(checker.Interned(kraft.NewSystem(model, kraft.Variant{DropAction: a, DropGuard: guard})),
			checker.Options{Properties: []string{m[1]}})
		require.NoError(t, err)
		assert.NotEmpty(t, res.Violations, "%s is not caught by %s in %s", key, m[1], m[2])
	}
	assert.NotZero(t, checked)
}

// TestSizes compares the numbers of models, properties and mutations of each concern with the pinned numbers.
func TestSizes(t *testing.T) {
	now := sizesNow()
	assert.Equal(t, sizes, now)
}
