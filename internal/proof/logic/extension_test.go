package logic

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// sleepers extends rounds with processes that act only while they are awake.
const sleepers = `
extension
state Node.awake: Bool
fixed dawn: Round
axiom Dawn: dawn != zero
extend initially
  set v.awake := true
extend Start, Announce(r)
  require IsAwake: n.awake and r = dawn
  set n.awake := false
action Guess(n)
  set n.round := dawn
invariant AwakeAtFirst(v): v.awake -> v.round = zero
`

func extended(more string) (*Theory, error) {
	base, _, _ := strings.Cut(rounds, "mutation")
	return Parse(Source{"rounds", base}, Source{"more", more})
}

func TestTheBaseIsProvedWithoutItsExtension(t *testing.T) {
	whole, err := extended(sleepers)
	require.NoError(t, err)
	alone := parse(t, "")
	with, without := whole.Obligations(whole.Fact("Started")), alone.Obligations(alone.Fact("Started"))
	require.Len(t, with, len(without)+1)
	assert.Equal(t, "Started/Guess", with[len(without)].Name(), "a new action must preserve the facts of the base")
	for i, o := range without {
		assert.Equal(t, o.Name(), with[i].Name())
		assert.NotRegexp(t, "awake|dawn", with[i].Script())
	}
	assert.Equal(t, []string{"Own", "IsAwake"}, whole.Action("Announce").Guards())
	assert.Equal(t, []string{"Own"}, whole.Base().Action("Announce").Guards())
	assert.Len(t, whole.Base().Action("Announce").Params, 2)
	assert.True(t, whole.Extends(whole.Action("Start")))
	assert.False(t, whole.Extends(whole.Action("CatchUp")))
}

func TestExtensionErrors(t *testing.T) {
	for text, want := range map[string]string{
		"extend Start require G: true":                             `after "extension"`,
		"extension extension":                                      "at most one",
		"extension extend Start require Later: true":               "two guards",
		"extension extend Start set n.round := zero":               "belongs to the base",
		"extension extend CatchUp(out) send out":                   "belongs to the base",
		"extension extend Start require G: started(zero)":          "depends on ghost",
		"extension mutation x in Start fails Started extend Start": "before all mutations",
		"lemma L: false using K extension axiom K: false":          `unknown fact "K"`,
	} {
		_, err := extended(text)
		assert.ErrorContains(t, err, want, text)
	}
}
