package diagnosis

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "rewrite the table of bugs in docs/findings.md")

// The manual's table is the catalogue.
func TestTableOfBugs(t *testing.T) {
	const page, header = "../../../docs/findings.md", "| name | harm | needs | releases | also seen on real processes |\n"
	want := "|---|---|---|---|---|\n"
	for _, b := range Bugs {
		name := "`" + string(b.Name) + "`"
		if b.Section != "" {
			name = "[" + name + "](#" + b.Section + ")"
		}
		if !b.InController {
			want += fmt.Sprintf("| %s | %s | %s | %s | %s |\n", name, b.Title, b.Needs, b.Releases(), b.Seen)
		}
	}
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	before, rest, found := strings.Cut(string(text), header)
	require.True(t, found)
	end := strings.Index("\n"+rest, "\n\n")
	if *update {
		require.NoError(t, os.WriteFile(page, []byte(before+header+want+rest[end:]), 0o644))
		return
	}
	require.Equal(t, want, rest[:end], "run this test with -update")
}

func TestExposure(t *testing.T) {
	names := func(release string, q Quorum) (all []Cause) {
		for _, b := range Exposure(release, q) {
			all = append(all, b.Name)
		}
		return all
	}
	require.Equal(t, []Cause{LateSnapshot}, names("4.4.0", AnyQuorum))
	require.Equal(t, []Cause{LateSnapshot, "commit-before-flush"}, names("4.1.2", SoleVoter))
	require.Contains(t, names("4.0.0", DynamicQuorum), AddedVoterRefuses)
	require.NotContains(t, names("3.9.1", DynamicQuorum), AddedVoterRefuses)
	require.Empty(t, names("3.7.2", DynamicQuorum))
}
