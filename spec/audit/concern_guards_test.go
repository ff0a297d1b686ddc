package audit_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

var (
	asked      = regexp.MustCompile(`[rR]equire\((?:action)?(\w+), (\w+),`)
	askFollows = regexp.MustCompile(`m\.follows\((\w+), `)
)

// TestConcernGuardsAreListed compares the guards that a concern lists with the guards that the source of its
// actions requires.
func TestConcernGuardsAreListed(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // it reads the source of other packages
	for _, c := range listed {
		t.Run(c.Name, func(t *testing.T) {
			files, err := filepath.Glob(filepath.Join("..", c.Name, "*.go"))
			require.NoError(t, err)
			var texts strings.Builder
			for _, f := range files {
				text, err := os.ReadFile(f)
				require.NoError(t, err)
				texts.Write(text)
			}
			found := map[string]bool{}
			for _, m := range asked.FindAllStringSubmatch(texts.String(), -1) {
				found[m[1]+"."+strings.ToUpper(m[2][:1])+m[2][1:]] = true
			}
			for _, m := range askFollows.FindAllStringSubmatch(texts.String(), -1) {
				for _, g := range []string{"IsUp", "LeaderLeads", "NotStale"} {
					found[m[1]+"."+g] = true
				}
			}
			for _, g := range c.Guards {
				// Some functions serve several actions, and require their guards under the name of a variable.
				_, guard, _ := strings.Cut(g, ".")
				assert.True(t, found[g] || found["a."+guard], "%s is listed, but no action requires it", g)
			}
			for g := range found {
				if action, _, _ := strings.Cut(g, "."); slices.Contains(c.Actions, action) {
					assert.Contains(t, c.Guards, g)
				}
			}
		})
	}
}
