package command_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestOutside builds the program of docs/low-level-api.md as a separate Go module, with a main function that has all
// commands, and runs those commands.
func TestOutside(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // it edits the source of another package
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	source, err := os.ReadFile(filepath.Join(root, "checker/examples/jugs/main.go"))
	require.NoError(t, err)
	docs, err := os.ReadFile(filepath.Join(root, "docs/low-level-api.md"))
	require.NoError(t, err)
	_, section, ok := strings.Cut(string(docs), ". With all commands\n")
	require.True(t, ok)
	_, text, ok := strings.Cut(section, "```\n")
	require.True(t, ok)
	main, _, _ := strings.Cut(text, "```")
	program, _, ok := strings.Cut(string(source), "func main()")
	require.True(t, ok)
	program = strings.NewReplacer("\t\"log\"\n", "", "\t\"os\"\n", "",
		"quorate/checker\"\n", "quorate/checker\"\n\t\"github.com/quorate/quorate/checker/command\"\n\t\"github.com/quorate/quorate/checker/module\"\n").Replace(program)

	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":  "module example.org/jugs\n\ngo 1.27\n",
		"go.work": "go 1.27.0\n\nuse (\n.\n" + strconv.Quote(root) + "\n)\n", // so packages are built once for all tests
		"main.go": program + main,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666))
	}
	run := func(name string, args ...string) (string, int) {
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK="+filepath.Join(dir, "go.work"))
		out, _ := cmd.CombinedOutput()
		return string(out), cmd.ProcessState.ExitCode()
	}
	out, code := run("go", "build", "-o", "jugs", ".")
	require.Zero(t, code, out)
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"", 0, "Model checking:"},
		{"models", 0, "jugs  jugs  all reachable states"},
		{"check", 0, "Models of jugs: one specification"},
		{"check -model jugs", 0, "16 distinct states"},
		{"check -model jug", 2, `jugs: unknown model "jug", did you mean "jugs"?`},
		{"check -model jugs -mutate x", 2, "no such variant"},
		{"find -model jugs big==4", 0, "BigToSmall"},
		{"find big==4", 0, "BigToSmall"},
		{"why -model jugs FillBig", 2, "no named guards"},
		{"diff -model jugs base base", 0, "the same behaviours"},
		{"graph -model jugs", 0, "digraph"},
		{"simulate -model jugs -behaviours 5", 0, "no violation seen"},
		{"bugs", 2, "no bug to check"},
		{"live", 2, "no liveness property to check"},
		{"help find", 0, "jugs find -model jugs 'QUESTION'"},
	} {
		out, code := run("./jugs", strings.Fields(c.args)...)
		assert.Equal(t, c.code, code, "%s\n%s", c.args, out)
		assert.Contains(t, out, c.says, c.args)
	}
}
