package repository

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// workCopy is a copy of the repository's files.
type workCopy struct {
	*testing.T
	dir string
	// edited holds the files that were written by hand.
	edited map[string]bool
}

func newWorkCopy(t *testing.T) *workCopy {
	c := &workCopy{T: t, dir: t.TempDir(), edited: map[string]bool{}}
	entries, err := os.ReadDir(root)
	require.NoError(t, err)
	for _, e := range entries {
		switch name := e.Name(); {
		case strings.HasPrefix(name, "."), name == "bin", name == "out":
		case e.IsDir():
			require.NoError(t, os.CopyFS(filepath.Join(c.dir, name), os.DirFS(filepath.Join(root, name))))
		default:
			text, err := os.ReadFile(filepath.Join(root, name))
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(filepath.Join(c.dir, name), text, 0o644))
		}
	}
	return c
}

func (c *workCopy) read(file string) string {
	text, err := os.ReadFile(filepath.Join(c.dir, file))
	require.NoError(c, err)
	return string(text)
}

func (c *workCopy) write(file, text string) {
	c.edited[file] = true
	require.NoError(c, os.WriteFile(filepath.Join(c.dir, file), []byte(text), 0o644))
}

func (c *workCopy) replace(file, old, now string) {
	text := c.read(file)
	require.Equal(c, 1, strings.Count(text, old), "%s must have this once:\n%s", file, old)
	c.write(file, strings.Replace(text, old, now, 1))
}

// patch applies a diff whose hunks have no line numbers.
func (c *workCopy) patch(diff string) {
	for _, part := range strings.Split("\n"+diff, "\n--- ")[1:] {
		file, hunks, _ := strings.Cut(part, "\n")
		for hunk := range strings.SplitSeq(strings.TrimSuffix(hunks, "\n"), "\n@@\n") {
			old, now := "\n", "\n"
			for line := range strings.SplitSeq(hunk, "\n") {
				if line[0] != '+' {
					old += line[1:] + "\n"
				}
				if line[0] != '-' {
					now += line[1:] + "\n"
				}
			}
			c.replace(file, old, now)
		}
	}
}

func (c *workCopy) run(script string) (string, error) {
	cmd := exec.CommandContext(c.Context(), "sh", "-ec", script)
	cmd.Dir = c.dir
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// fails runs a script that must fail, and returns its output.
func (c *workCopy) fails(script string) string {
	out, err := c.run(script)
	require.Error(c, err, "%s\n%s", script, out)
	return out
}

// stepOfPage matches a block of code, and the name of a file to create from it.
var stepOfPage = regexp.MustCompile("(?s)(?:Create `([^`]+)`:\n\n)?```(go|diff|sh)\n(.*?)```")

// follow takes the steps of some text of the page, and returns the output of its commands.
func (c *workCopy) follow(text string) (output string) {
	for _, step := range stepOfPage.FindAllStringSubmatch(text, -1) {
		switch file, language, code := step[1], step[2], step[3]; language {
		case "go":
			c.write(file, code)
		case "diff":
			c.patch(code)
		case "sh":
			out, err := c.run(code)
			require.NoError(c, err, "%s\n%s", code, out)
			output += out
		}
	}
	return output
}

// The manual's steps lead to a validated run, and each side's mistakes are found. The switch is added before anything is
// built, since each state of the specification takes minutes to compile.
func TestAddAKIP(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("builds the programs again")
	}
	c := newWorkCopy(t)
	page := c.read("docs/add-a-kip.md")
	commands := regexp.MustCompile("(?s)```sh\n.*?```")
	specification, rest, _ := strings.Cut(commands.ReplaceAllString(page, ""), "\n## Implement it")
	implementation, withSwitch, _ := strings.Cut(rest, "\n## Change an existing action")
	c.follow(specification)
	assert.Len(t, c.edited, 4)
	c.follow(implementation)
	assert.Len(t, c.edited, 10)
	c.follow(withSwitch)

	// The variable FAULT selects a mistake of the core, so that one build has all.
	const core = "impl/core/kip1204.go"
	c.replace(core, "import (\n", "import (\n\t\"os\"\n")
	c.replace(core, "r.history.at(r.hw)", `r.history.at(r.hw + map[string]Offset{"ahead": 1, "behind": -1}[os.Getenv("FAULT")])`)
	c.replace(core, "slices.Clone(voters)\n", `slices.Clone(voters)
		if os.Getenv("FAULT") == "follower" {
			r.described.voters = nil
			for _, v := range r.voterSet.Voters {
				r.described.voters = append(r.described.voters, int32(v.Key.ID))
			}
		}
`)
	stories, tla := c.read("docs/without.md"), c.read("docs/tla/Models.tla")
	out := c.follow(strings.Join(commands.FindAllString(page, -1), "\n"))
	assert.Contains(t, out, "changed: docs/protocol/kip1204.md")
	for _, want := range []string{"#### SendDescribeQuorum", "+    dropDescription(r)", "`describe-voters` violates `DescribedCommitted` in 2 steps"} {
		assert.Contains(t, c.read("docs/protocol/kip1204.md"), want)
	}
	assert.NotRegexp(t, `changed: docs/protocol/[^k]`, out, "a page of the protocol shows the draft")
	assert.Contains(t, c.read("docs/protocol.md"), "[The committed voters (KIP-1204)](protocol/kip1204.md)")
	assert.True(t, stories == c.read("docs/without.md") && tla == c.read("docs/tla/Models.tla"), "a KIP has changed unrelated pages")
	out, err := c.run("bin/quorate trace check -json out/demo/traces")
	require.NoError(t, err, out)
	assert.Regexp(t, `"HandleDescribeQuorumResponse": ?[1-9]`, out)

	out, err = c.run("bin/quorate bugs show describes-uncommitted")
	require.NoError(t, err, out)
	assert.Contains(t, out, "DescribedCommitted")
	if z3, _ := filepath.Abs(filepath.Join(root, "out", "z3")); os.CopyFS(filepath.Join(c.dir, "out", "z3"), os.DirFS(z3)) == nil { // of make solver
		out, err = c.run("for a in SendDescribeQuorum HandleDescribeQuorumRequest HandleDescribeQuorumResponse; do bin/quorate prove -step $a; done")
		require.NoError(t, err, "the draft needs no proof text:\n%s", out)
	}
	for fault, field := range map[string]string{"ahead": "send.committedVoters", "behind": "send.committedVoters", "follower": "state.described"} {
		assert.Contains(t, c.fails("FAULT="+fault+" bin/tracegen sim -check -members -kips 1204 -seeds 1-12 -shrink 0 -out out/"+fault), field)
	}

	c.replace("spec/kraft/kip1204.go", "a follower asks a replica that does not lead, which refuses", "no step changes")
	c.replace("spec/kraft/election.go", "//spec:breaks HasMajority ElectionSafety election:", "//spec:spares HasMajority:")
	out = c.fails("make protocol")
	assert.Contains(t, out, "The reason for SendDescribeQuorum.ToLeader is false")
	assert.Contains(t, out, "The reason for BecomeLeader.HasMajority is false")
}
