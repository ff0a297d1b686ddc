package main

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// write creates a directory with some files.
func write(t *testing.T, files map[string]string) string {
	root, tree := t.TempDir(), fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	require.NoError(t, os.CopyFS(root, tree))
	return root
}

// Each kind of dependency selects its tests, and no others.
func TestEffect(t *testing.T) {
	g, err := loadGraph(write(t, map[string]string{
		"go.mod":              "module m\ngo 1.27",
		"low/low.go":          "package low\nimport _ \"embed\"\n//go:embed *.txt\nvar table string",
		"low/table.txt":       "",
		"high/high.go":        `package high; import _ "m/low"`,
		"cmd/tool/main.go":    `package main; import _ "m/high"`,
		"helper/helper.go":    `package helper; const program = "m/cmd/tool"`,
		"builds/b_test.go":    `package builds; import _ "m/helper"`,
		"external/e.go":       `package external`,
		"external/e_test.go":  `package external_test; import _ "m/high"`,
		"above/above.go":      `package above; import (_ "m/external"; _ "m/deleted")`,
		"reads/reads_test.go": `package reads; const page, root, folder = "../docs/page.md", "..", "samples"`,
		"other/go.mod":        "module m/other\ngo 1.27\nrequire m v0.0.0\nreplace m => ../",
		"other/other.go":      `package other; import _ "m/low"`,
	}))
	require.NoError(t, err)
	members := func(set map[string]bool) string {
		maps.DeleteFunc(set, func(_ string, in bool) bool { return !in })
		return strings.Join(slices.Sorted(maps.Keys(set)), " ")
	}
	for file, want := range map[string]string{
		"low/low.go":           "builds cmd/tool external helper high low other", // not above: only tests of external import high
		"low/table.txt":        "builds cmd/tool external helper high low other",
		"high/deleted.go":      "builds cmd/tool external helper high",
		"low/deleted.txt":      "builds cmd/tool external helper high low other",
		"deleted/deleted.go":   "above",
		"low/low_test.go":      "low",
		"low/testdata/x/in.go": "low",
		"docs/page.md":         "reads",
		"samples/one.json":     "reads",
		"docs/unread.md":       "",
		"other/go.sum":         "other",
		"go.mod":               "above builds cmd/tool external helper high low other reads",
	} {
		assert.Equal(t, want, members(g.effectOf([]string{file}).tests), file)
	}
	assert.Equal(t, "builds helper", members(g.effectOf([]string{"low/low.go"}).uncached), "they build cmd/tool")
}

// In this repository, each kind of change gets the checks that judge it, and is spared the others.
func TestPlan(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // it reads the source of all modules, and needs their libraries
	g, err := loadGraph("../../..")
	require.NoError(t, err)
	for _, c := range checks {
		for _, dir := range slices.Concat(c.packages, c.tests) {
			assert.Contains(t, g, dir, c.target)
		}
	}
	for _, c := range []struct{ file, has, lacks string }{
		{"docs/findings.md", "./internal/repository ./internal/kafkalogs/diagnosis", "staticcheck check-spec check-impl prove ./impl/core"},
		{"internal/doctor/doctor.go", "staticcheck ./internal/doctor ./cmd/quorate", "check-spec check-impl prove ./impl/core"},
		{"impl/core/commit.go", "stale-faults check-impl ./impl/node ./cmd/kraftd/scenarios MODULES=examples/bolt", "check-spec prove ./checker/model"},
		{"cmd/quorate/trace.go", "check-impl", "check-spec prove"},
		{"cmd/quorate/proveplan.go", "prove", "check-spec check-impl"},
		{"cmd/quorate/width_other.go", "systems", "check-spec check-impl"},
		{"internal/interop/testdata/planted-faults.json", "stale-faults", "check-impl"},
		{"tools/api/main.go", "api", "check-impl"},
		{"examples/bolt/go.mod", "govulncheck MODULES=examples/bolt", "check-spec check-impl"},
		{"spec/kraft/commit.go", "check-spec check-impl prove ./traces", "./checker/model ./impl/log"},
	} {
		var words []string
		for _, s := range plan(g, []string{c.file}) {
			words = append(words, strings.Fields(strings.ReplaceAll(strings.Join(s, " "), "PACKAGES=", ""))...)
		}
		assert.Subset(t, words, strings.Fields(c.has), c.file)
		for word := range strings.FieldsSeq(c.lacks) {
			assert.NotContains(t, words, word, c.file)
		}
	}
}

// A change has the commits since the base and the work that is not committed, but not what the base has gained since.
func TestChangedFiles(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	root := write(t, map[string]string{"moved": "a", "edited": "b", "kept": "c"})
	script := exec.Command("sh", "-ec", `
		commit() { git add -A && git -c user.name=t -c user.email=t@example.com commit -qm "$1"; }
		git init -qb main && commit first
		git branch work && touch later && commit later
		git checkout -q work && mv moved renamed && commit renamed
		echo more >>edited && touch 'new file'`)
	script.Dir, script.Env = root, append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
	out, err := script.CombinedOutput()
	require.NoError(t, err, "%s", out)

	changed, err := changedFiles(root, "main")
	require.NoError(t, err)
	assert.ElementsMatch(t, []string{"moved", "renamed", "edited", "new file"}, changed)
}
