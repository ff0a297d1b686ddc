package defects

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// walkFaults are mistakes with timers and voters that break no safety property in a short run. The walk of the core must show each.
// The subject is a model that shows it, if one model can.
var walkFaults = []planted.Fault{
	{Name: "removed-leader-keeps-quorum", Subject: "leader-leaves", What: "a removed leader counts itself for check-quorum (KAFKA-16531)", Edits: []planted.Edit{
		in("checkquorum.go", "\tif r.self >= 0 {\n\t\tn = 1\n", "\tif true {\n\t\tn = 1\n"),
	}},
	{Name: "replaced-disk-counts", Subject: "new-directory", What: "a leader credits a voter with the fetches of its replaced disk", Edits: []planted.Edit{
		in("fetch_leader.go", "voterIndex(r.voters, m.From); i >= 0 {\n\t\tv := &r.lead.voters[i]\n",
			"r.voterSet.index(m.From.ID); i >= 0 {\n\t\tv := &r.lead.voters[i]\n"),
	}},
	{Name: "removed-leader-stays", Subject: "remove", What: "a leader keeps leading after its removal is committed", Edits: []planted.Edit{
		in("replica.go", "if r.isOwnRemovalCommitted() {", "if false {"),
	}},
	{Name: "diverging-fetch-keeps-quorum", Subject: "half-truncation", What: "a fetch that diverges counts for check-quorum", Edits: []planted.Edit{
		in("fetch_leader.go", "\t\tanswer.Diverging = d\n",
			"if i := voterIndex(r.voters, m.From); i >= 0 {\nr.noteQuorum(i)\n}\nanswer.Diverging = d\n"),
	}},
	{Name: "heartbeat-keeps-quorum", Subject: "two", What: "a response to BeginQuorumEpoch counts for check-quorum", Edits: []planted.Edit{
		in("begin_end.go", "\t\tr.expectFirstFetches()\n", "\t\tr.expectFirstFetches()\n\t\tr.noteQuorum(p.voter)\n"),
	}},
	{Name: "vote-keeps-timer", Subject: "two-late", What: "a vote does not restart the voter's timer", Edits: []planted.Edit{
		in("election.go", "\t\tr.restartElectionTimer()\n", ""),
	}},
	{Name: "epoch-restarts-timer", Subject: "two-late", What: "every newer epoch restarts the election timer", Edits: []planted.Edit{
		in("roles.go", "\tdefault: // keep", "\tdefault:\n\t\tr.restartElectionTimer() // keep"),
	}},
	{Name: "follower-resumes-old-timer", Subject: "two-check-quorum", What: "a follower that becomes unattached resumes its former election timer", Edits: []planted.Edit{
		in("roles.go", "\tcase Follower, Leader:\n", "\tcase Leader:\n"),
	}},
	{Name: "candidate-timer-short", What: "a candidate waits for a tenth of the election timeout", Edits: []planted.Edit{
		in("roles.go", "\tr.done(actBecomeCandidate, nil)\n", "\tr.electionDeadline = r.now + r.patience()\n\tr.done(actBecomeCandidate, nil)\n"),
	}},
	{Name: "chunk-keeps-timer", Subject: "observer-snapshots", What: "a chunk of a snapshot does not restart the fetch timer", Edits: []planted.Edit{
		in("snapshot_follower.go", "\tr.leaderResponded()\n", "\tr.follow.fetched, r.suspicion = true, suspicion{}\n"),
	}},
	{Name: "peer-holds-removed-voter", Subject: "remove-resign", What: "a peer that names the leader restarts the timer of a removed voter", Edits: []planted.Edit{
		in("discovery.go", "if !r.mayStand() {", "if true {"),
	}},
	{Name: "rejection-postpones-timer", Subject: "queue", What: "a voter that rejects a candidate postpones its own election", Edits: []planted.Edit{
		in("election.go", "\treturn yes\n", `if !yes && r.role == Unattached && r.mayStand() {
				r.electionDeadline = r.now + 3*r.cfg.ElectionTimeout/4
			}
			return yes
		`),
	}},
	{Name: "fetch-timer-does-not-wake", Subject: "two-late", What: "a follower sleeps through its fetch timeout", Edits: []planted.Edit{
		in("timers.go", "\t\treturn r.follow.deadline\n", "\t\treturn Never\n"),
	}},
	{Name: "check-quorum-does-not-wake", Subject: "two-late", What: "a leader sleeps through its check-quorum timeout", Edits: []planted.Edit{
		in("leader.go", "wake := r.LeadsUntil()", "wake := Never"),
	}},
}

// fileFaults let a replica believe a wrong file. The test of package wrongfiles must show each.
var fileFaults = []planted.Fault{
	{Name: "checksum-ignored", What: "a batch is read in spite of its checksum", Edits: []planted.Edit{
		edit("impl/log/batch.go", "castagnoli); want != have {", "castagnoli); want != have && false {"),
	}},
	{Name: "record-offset-ignored", What: "a record's offset is not compared with its place in the batch", Edits: []planted.Edit{
		edit("impl/log/record.go", "if n <= 0 || have != delta {", "if n <= 0 || have != delta && false {"),
	}},
	{Name: "text-after-election", What: "quorum-state is believed although more text follows it", Edits: []planted.Edit{
		edit("impl/quorumstate/codec.go", "!errors.Is(err, io.EOF) {", "!errors.Is(err, io.EOF) && false {"),
	}},
}

func TestWalkFaults(t *testing.T) {
	requireTestFails(t, walkFaults, "internal/conformance/modelbased", "TestWalk", `model \S+: .*|\S+ never restarts the timer.*`)
}

func TestFileFaults(t *testing.T) {
	requireTestFails(t, fileFaults, "internal/conformance/wrongfiles", "TestWrongFiles", `.*: it is (accepted|read as).*`)
}

// requireTestFails runs a test as make check does, and requires a finding with each defect. make check itself shows that it passes
// without one. The subtest that a defect's subject names runs first, since its failure spares the others.
func requireTestFails(t *testing.T, list []planted.Fault, pkg, test, finding string) {
	testlevel.Require(t, testlevel.Merge)
	overlayFile, err := withSwitches(t, list).Write(root(t), t.TempDir())
	require.NoError(t, err)
	dir, program := filepath.Join(root(t), pkg), filepath.Join(t.TempDir(), "test")
	build := exec.Command("go", "test", "-c", "-vet=off", "-overlay", overlayFile, "-o", program)
	build.Dir = dir
	output, err := build.CombinedOutput()
	require.NoError(t, err, "%s", output)

	for _, d := range list {
		t.Run(d.Name, func(t *testing.T) {
			run := func(pattern string) ([]byte, error) {
				cmd := exec.Command(program, "-test.short", "-test.failfast", "-test.run", pattern)
				cmd.Dir, cmd.Env = dir, append(os.Environ(), planted.Switch+"="+d.Name, "TESTLEVEL=merge")
				return cmd.CombinedOutput()
			}
			var output []byte
			var err error
			if d.Subject != "" {
				output, err = run(test + "/^" + d.Subject + "$")
			}
			if err == nil {
				output, err = run(test)
			}
			require.Error(t, err, "%s passes, although %s", test, d.What)
			found := regexp.MustCompile(finding).Find(output)
			require.NotEmpty(t, found, "%s", output)
			t.Logf("%.200s", found)
		})
	}
}
