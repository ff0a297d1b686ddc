package formats

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

const nodeDir = "/node"

// cause matches what a refusal may name: a flag, an argument, a directory, or the configuration with its key.
var cause = regexp.MustCompile(`(^|\s)-[a-z]|"more"|` + nodeDir + `/|bootstrap records|` + UnstableKey)

// format runs kraftd format. A refusal must change nothing and name its cause. No output may have a password.
func format(t *testing.T, disk *fs.Double, args []string) Run {
	h := host.OS.WithFS(disk)
	h.ReadText = func(name string) ([]byte, error) { return fs.ReadFile(disk, name) }
	h.Name, h.Environ = func() string { return ownName }, func() []string { return nil }
	before, err := readTree(disk, nodeDir)
	require.NoError(t, err)
	var out strings.Builder
	cmd := kraftd.FormatCommand()
	cmd.SetContext(host.NewContext(context.Background(), h))
	accepted := cmdline.Run(cmd, args, &out, &out) == cmdline.OK
	require.NotContains(t, out.String(), "hunter2")
	if !accepted {
		after, err := readTree(disk, nodeDir)
		require.NoError(t, err)
		require.Equal(t, before, after, "a refusal has changed the files: %s", &out)
		_, refusal, _ := strings.Cut("\n"+out.String(), "\nformat:")
		require.Regexp(t, cause, strings.TrimSuffix(refusal, " (see -help)\n"))
	}
	return Run{accepted, out.String()}
}

// kraftd gives Kafka's answer to each line, or the one that a difference states. The files must survive a power failure.
func TestAnswers(t *testing.T) {
	lines, answers := Lines(), Answers()
	const outdated = "the lines have changed: store Kafka's answers again, as the package's comment says"
	require.Equal(t, len(lines), len(answers), outdated)
	needed := map[*Difference]bool{}
	for i, line := range lines {
		want := line.Expected(answers[i])
		for _, d := range line.Differences {
			needed[d] = needed[d] || answers[i].Accepted()
		}
		t.Run(fmt.Sprint(i+1), func(t *testing.T) {
			disk := fs.NewDouble()
			commands, err := line.Prepare(disk, nodeDir)
			require.NoError(t, err)
			var runs []Run
			for _, args := range commands {
				runs = append(runs, format(t, disk, args))
			}
			have, files, err := line.Observe(disk.Crash(fs.KeepNone), nodeDir, runs)
			require.NoError(t, err)
			require.Equal(t, want.Question, have.Question, outdated)
			if slices.ContainsFunc(line.Differences, func(d *Difference) bool { return d.ownFiles }) {
				want.Digest = have.Digest
			}
			if have.String() != want.String() {
				t.Errorf("%.1500s\nwant %s\nhave %s\n%.600v\n%s", line, want, have, runs, files)
			}
		})
	}
	for _, d := range differences {
		assert.True(t, needed[d], "Kafka accepts no line of this rule, so it states no difference: %s", d.Rule)
	}
}
