package kafkalog_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/kafkalog"
)

// The logs in testdata/hosted come from `quorate kafka play -logs`, which also judges each step from the replica's
// native state. The expected verdicts are its own.

func hosted(name string) string { return filepath.Join("testdata", "hosted", name+".log.zst") }

func TestHostedRunsAreAccepted(t *testing.T) {
	for name, actions := range map[string][]string{
		"new-disk": {"AddVoter", "RemoveVoter", "TakeSnapshot", "AdvanceLogStart", "HandleFetchSnapshotResponse", "InstallSnapshot", "Resign"},
		"upgrade":  {"UpgradeKRaftVersion"},
		"faults":   {"TakeSnapshot", "BecomeProspective"},
	} {
		res := validate(t, nil, hosted(name))
		if res.Verdict != traces.Accepted {
			t.Fatal(name, res.Rejection.Text())
		}
		for _, action := range actions {
			require.Positive(t, res.Stats.Actions[action], "%s: %s", name, action)
		}
	}
	log, err := kafkalog.Read(hosted("new-disk"))
	require.NoError(t, err)
	require.Equal(t, map[int32]int32{1003: 3}, log.Run.Kafka.NewDisks)
}

func TestKnownBugsAreNamed(t *testing.T) {
	for name, bug := range map[string]string{
		"stale-voter-set": "stale-voter-set", "skipped-upgrade": "stale-voter-set",
		"lost-candidate-restarts": "lost-candidate-restarts", "commit-before-flush": "commit-before-flush",
	} {
		res := validate(t, nil, hosted(name))
		require.Equal(t, traces.Rejected, res.Verdict, name)
		require.Equal(t, bug, res.Rejection.KnownBug, name)
		require.Contains(t, res.Rejection.Text(), "known bug of Kafka: "+bug)
	}
}

// A node truncates an uncommitted voter record, and no later line shows its voters.
func TestUnloggedVotersHaveNoVerdict(t *testing.T) {
	res := validate(t, nil, hosted("undecided"))
	require.Equal(t, traces.Undecided, res.Verdict)
	require.Contains(t, linesOf(t, "hosted/undecided")[res.Rejection.Line-1], "Truncated to offset 4")
	require.Contains(t, res.Rejection.Text(), "empty-voter-set")
}

func TestEditedVotersAndSnapshots(t *testing.T) {
	for name, c := range map[string]struct {
		marks    []string
		from, to string
		field    string
	}{
		"a skipped voter record":     {[]string{"id=2]", "Latest set of voters", "at offset 3"}, "Latest set of voters", "Latest kraft.version", "state.voters"},
		"a voter that nobody added":  {[]string{"id=2]", "Completed transition to FollowerState"}, "voters=[1, 2, 3]", "voters=[1, 2, 3, 4]", "state.voters"},
		"another snapshot installed": {[]string{"Fully truncated"}, "snapshot OffsetAndEpoch[offset=6", "snapshot OffsetAndEpoch[offset=5", "args.snapshot"},
		"a log start after its end":  {[]string{"Sent response", "logStartOffset=6"}, "logStartOffset=6", "logStartOffset=7", ""},
		"a vote with a wrong error":  {[]string{"Sent response", "VoteResponseData"}, "partitionIndex=0, errorCode=0", "partitionIndex=0, errorCode=125", "send.error"},
	} {
		t.Run(name, func(t *testing.T) {
			lines := linesOf(t, "hosted/new-disk")
			at := find(t, lines, 0, c.marks...)
			require.Contains(t, lines[at], c.from)
			lines[at] = strings.Replace(lines[at], c.from, c.to, 1)
			res := validate(t, nil, write(t, "edited.log", lines))
			require.Equal(t, traces.Rejected, res.Verdict)
			require.Empty(t, res.Rejection.KnownBug)
			if c.field != "" {
				require.Equal(t, c.field, res.Rejection.Differences[0].Field, res.Rejection.Text())
			}
		})
	}
}

// Only a leader's log shows which of its records are voter sets.
func TestVoterChangeNeedsTheLeader(t *testing.T) {
	without := func(node string) string {
		return write(t, "raft.log", slices.DeleteFunc(linesOf(t, "hosted/new-disk"), func(line string) bool {
			return strings.Contains(line, "[RaftManager id="+node+"]")
		}))
	}
	_, err := kafkalog.Read(without("1"))
	require.ErrorContains(t, err, "node 1 leads, but has no usable log")
	require.Equal(t, traces.Accepted, validate(t, nil, without("2")).Verdict)

	// Without changes, any two logs suffice.
	paths, err := filepath.Glob(filepath.Join("testdata", "kafka-4.4.0-formatted-?.log.zst"))
	require.NoError(t, err)
	for i := range paths {
		require.Equal(t, traces.Accepted, validate(t, nil, slices.Delete(slices.Clone(paths), i, i+1)...).Verdict, "without %s", paths[i])
	}
}
