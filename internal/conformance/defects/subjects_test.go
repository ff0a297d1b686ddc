package defects

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/checksteps"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// subjectFaults has two faults for each of election, commit, snapshots, bootstrap and cluster ids, modelled on published bugs.
var subjectFaults = []planted.Fault{
	{Name: "vote-erased", What: "a step-down within an epoch erases the vote (CCF 8094)", Edits: []planted.Edit{
		in("roles.go", "if epoch > r.epoch || !r.cfg.PreVote {", "if true {"),
	}},
	{Name: "observer-refuses", What: "a node that takes itself for an observer does not vote (etcd 10998)", Edits: []planted.Edit{
		in("election.go", "yes := grant(", "yes := r.self >= 0 && grant("),
	}},
	{Name: "removed-leader-commits", What: "with one voter left, a removed leader commits by its own log (RedisLabs/raft 13)", Edits: []planted.Edit{
		in("commit.go", "\thw := majorityOffset(l.scratch)\n", "\thw := majorityOffset(l.scratch)\nif len(l.voters) == 1 {\nhw = r.log.flushed\n}\n"),
	}},
	{Name: "observer-counts", What: "an observer's fetch counts towards a commit (octo-im 43)", Edits: []planted.Edit{
		in("fetch_leader.go", "\tr.noteProgress(m.From, m.Offset)\n", `r.noteProgress(m.From, m.Offset)
			if other := (r.self + 1) % len(r.lead.voters); other != r.self && m.From.ID >= 0 && voterIndex(r.voters, m.From) < 0 {
				r.lead.voters[other].end = max(r.lead.voters[other].end, m.Offset)
				r.advanceHighWatermark()
			}
		`),
	}},
	{Name: "conflicting-log-kept", What: "a conflicting log survives a crash during an installation (openraft 559)", Edits: []planted.Edit{
		edit("impl/driver/snapshots.go", "n > 0 && !contains(d.log, ids[n-1])", "n > 0 && d.log.EndOffset() < ids[n-1].End"),
	}},
	{Name: "snapshot-without-version", What: "a snapshot is written before anything was applied (nats-server 3844)", Edits: []planted.Edit{
		edit("impl/internal/replay/snapshot.go", "m.Version() == 0 || ", ""),
	}},
	{Name: "bootstrap-skipped", What: "the bootstrap is skipped if the log has an earlier leader's records (Redpanda 7079)", Edits: []planted.Edit{
		activation("\tif version > 0 {\n", "\tif version > 0 || !open && c.state.last > 0 && c.term.Load().epoch > 1 {\n"),
	}},
	{Name: "empty-source", What: "a zero checkpoint without metadata is taken as the bootstrap (ziti 4104)", Edits: []planted.Edit{
		sources("\tif len(records) == 0 {\n", "\tif len(records) == 0 {\n\t\tc.zero = &bootstrap{source: c.cfg.ZeroName}\n"),
	}},
	{Name: "snapshot-without-id", What: "snapshots omit the cluster id (diom 1321)", Edits: []planted.Edit{
		edit("impl/internal/replay/snapshot.go", "m.Copy(), s.Cluster", `m.Copy(), ""`),
	}},
	{Name: "snapshot-not-compared", What: "a start does not compare the snapshot's id with the stored one (Redpanda 11109)", Edits: []planted.Edit{
		startup(`case o.Snapshot != "" && o.Snapshot != id:`, "case false:"),
	}},
}

// runsOfCheck returns the commands by which make check runs the shipped code.
func runsOfCheck(t *testing.T) (commands []string) {
	steps, err := checksteps.OfImplementation(root(t))
	require.NoError(t, err)
	for _, s := range steps {
		if !strings.HasPrefix(s.Command, "bin/quorate ") {
			commands = append(commands, strings.TrimPrefix(s.Command, "TESTLEVEL=merge "))
		}
	}
	require.NotEmpty(t, commands)
	return commands
}

// cheapestFirst returns commands that fail only if one of make check does, but sooner. tracegen continues after a failed seed,
// so the parts of the starts run one by one. Their goals need all parts, and come last.
func cheapestFirst(t *testing.T) (commands []string) {
	const allParts = " -all-met -seeds 1-4 "
	runs := runsOfCheck(t)
	starts, others := runs[0], runs[1:]
	require.Contains(t, starts, allParts)
	for _, seed := range []string{"1", "3", "4", "2"} {
		commands = append(commands, strings.Replace(starts, allParts, " -seeds "+seed+" ", 1))
	}
	return append(append(commands, others...), starts)
}

// requireCheckFails requires the runs of make check to pass without a defect, and to fail with each.
func requireCheckFails(t *testing.T, list []planted.Fault) {
	testlevel.Require(t, testlevel.Release)
	files := withSwitches(t, list)
	overlayFile, err := files.Write(root(t), t.TempDir())
	require.NoError(t, err)
	tracegen := string(buildSimulator(t, files))
	failure := func(t *testing.T, defect string, commands []string) string {
		adapt := strings.NewReplacer("bin/tracegen", tracegen, "go test", "go test -overlay "+overlayFile, "out/check", t.TempDir())
		for _, command := range commands {
			args := strings.Fields(adapt.Replace(command))
			run := exec.Command(args[0], args[1:]...)
			run.Dir, run.Env = root(t), append(os.Environ(), planted.Switch+"="+defect, "TESTLEVEL=merge")
			if output, err := run.CombinedOutput(); err != nil {
				require.Equal(t, 1, run.ProcessState.ExitCode(), "%s", output)
				return command + "\n" + string(output)
			}
		}
		return ""
	}
	t.Run("none", func(t *testing.T) { require.Empty(t, failure(t, "", runsOfCheck(t))) })
	for _, d := range list {
		t.Run(d.Name, func(t *testing.T) {
			found := failure(t, d.Name, cheapestFirst(t))
			require.NotEmpty(t, found, d.What)
			t.Log(found)
		})
	}
}

func TestSubjectFaults(t *testing.T) { requireCheckFails(t, subjectFaults) }
