package judge_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/history"
	"github.com/quorate/quorate/traces/judge"
	"github.com/quorate/quorate/traces/setup"
)

func recorded(t *testing.T, dir string) (judge.Run, judge.Options) {
	list, err := traces.Recordings(dir)
	require.NoError(t, err)
	run := judge.Run{Traces: list[0].Inputs}
	run.Setup, err = setup.Find(run.Traces)
	require.NoError(t, err)
	return run, judge.Options{Traces: traces.Options{Run: list[0].Run}}
}

// TestClients checks that both the traces and the client history decide the result.
func TestClients(t *testing.T) {
	const dir = "../recorded/real-1"
	run, opt := recorded(t, dir)
	var err error
	run.Clients, err = history.Open(filepath.Join(dir, "history.ndjson.zst"))
	require.NoError(t, err)
	run.Log, err = history.ReadLog(filepath.Join(dir, "committed.ndjson.zst"))
	require.NoError(t, err)
	opt.Clients.Whole = true
	r, err := judge.Judge(run, opt)
	require.NoError(t, err)
	require.NoError(t, r.Broken())
	require.Equal(t, traces.Accepted, r.Verdict())
	require.Nil(t, r.Setup)

	other, otherOpt := recorded(t, "../recorded/real-12")
	other.Clients, other.Log, otherOpt.Clients = run.Clients, run.Log, opt.Clients
	r, err = judge.Judge(other, otherOpt)
	require.NoError(t, err)
	require.ErrorContains(t, r.Broken(), "history does not match the traces: ")
	require.Equal(t, traces.Rejected, r.Verdict())

	for i := range run.Clients.Ops {
		if op := &run.Clients.Ops[i]; op.Kind == linear.Append && op.Outcome == linear.Known {
			op.Offset++
			break
		}
	}
	r, err = judge.Judge(run, opt)
	require.NoError(t, err)
	require.ErrorContains(t, r.Broken(), "history is not linearizable: ")
	require.Equal(t, traces.Rejected, r.Verdict())

	opt.Traces.Run = &traces.Run{Voters: []int32{1, 2, 3, 4, 5}, PreVote: traces.PreVote{All: true}}
	r, err = judge.Judge(run, opt)
	require.NoError(t, err)
	require.ErrorContains(t, r.Broken(), "trace rejected by the specification after ")
	run.Log = run.Log[:1] // clients of a correct cluster cannot record such a history
	r, err = judge.Judge(run, opt)
	require.NoError(t, err)
	require.Nil(t, r.Clients)
}

// Each stored history matches the traces of its own run, and of no other. Without its committed log, one that has
// only a few acknowledged appends may fit other traces too.
func TestMatchHistory(t *testing.T) {
	runs, err := traces.Recordings("../recorded")
	require.NoError(t, err)
	paths, err := filepath.Glob("../recorded/*/history.ndjson.zst")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, run := range runs {
		for i := 0; run.Run != nil && i < len(run.Inputs); i++ { // decode each trace only once
			events, err := run.Inputs[i].ReadAll()
			require.NoError(t, err)
			run.Inputs[i] = traces.Events(run.Inputs[i].Name, events)
		}
	}
	for _, path := range paths {
		h, err := history.Open(path)
		require.NoError(t, err)
		whole, err := history.ReadLog(filepath.Join(filepath.Dir(path), "committed.ndjson.zst"))
		require.NoError(t, err)
		match := func(log []history.Record, inputs ...traces.Input) *judge.Match {
			m, err := judge.MatchHistory(inputs, h, log)
			require.NoError(t, err)
			return m
		}
		for _, run := range runs {
			own := run.Name == filepath.Dir(path)
			for _, log := range [][]history.Record{whole, nil} {
				m := match(log, run.Inputs...)
				if tooShort := log == nil && m.Acknowledged < 7; own || !tooShort {
					assert.Equal(t, own, m.Verdict == traces.Accepted, "%s beside %s: %+v", path, run.Name, m)
				}
				assert.True(t, !own || m.Acknowledged == m.Confirmed, "%s: %+v", path, m)
			}
			for i := 0; own && i < len(run.Inputs); i++ { // the node may have been down at the end
				assert.Empty(t, match(whole, run.Inputs[i]).Why, run.Inputs[i].Name)
			}
		}
	}
}

// TestSetup checks that the bootstrap events also decide the result.
func TestSetup(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("../recorded/five-1")))
	run, opt := recorded(t, dir)
	r, err := judge.Judge(run, opt)
	require.NoError(t, err)
	require.NoError(t, r.Broken())
	require.Positive(t, r.Setup.Tied)

	name := filepath.Join(dir, "concerns-4.ndjson")
	b, err := os.ReadFile(name)
	require.NoError(t, err)
	other := strings.Replace(string(b), `"action":"Adopt","clusterId":"A"`, `"action":"Adopt","clusterId":"B"`, 1)
	require.NoError(t, os.WriteFile(name, []byte(other), 0o644))
	r, err = judge.Judge(run, opt)
	require.NoError(t, err)
	require.ErrorContains(t, r.Broken(), "cluster bootstrap rejected by the specification\n")
	require.Equal(t, traces.Rejected, r.Verdict())
}

// TestVerdict checks that a rejected part takes precedence over a part that is out of budget.
func TestVerdict(t *testing.T) {
	for _, c := range []struct {
		traces, setup traces.Verdict
		clients       linear.Verdict
		want          traces.Verdict
	}{
		{traces.Accepted, traces.Accepted, linear.Linearizable, traces.Accepted},
		{traces.OutOfBudget, traces.Accepted, linear.Linearizable, traces.OutOfBudget},
		{traces.OutOfBudget, traces.Rejected, linear.Linearizable, traces.Rejected},
		{traces.Rejected, traces.OutOfBudget, linear.Undecided, traces.Rejected},
		{traces.Accepted, traces.Accepted, linear.Undecided, traces.OutOfBudget},
		{traces.Accepted, traces.OutOfBudget, linear.NotLinearizable, traces.Rejected},
	} {
		r := judge.Report{Traces: &traces.Result{Verdict: c.traces}, Setup: &setup.Result{Verdict: c.setup}, Clients: &history.Report{Verdict: c.clients}}
		require.Equal(t, c.want, r.Verdict(), "%+v", c)
	}
}

// In this simulated run, node 1 receives a snapshot from a leader whose early records are unknown, and loses power
// before it records the installation. The placeholders for those records must not be compared with other nodes' logs.
func TestInstallThatOnlyARestartShows(t *testing.T) {
	report, err := judge.Recording("testdata/install-at-restart")
	require.NoError(t, err)
	require.NoError(t, report.Broken())
	require.Equal(t, 1, report.Traces.Stats.Hidden["InstallSnapshot"])
}

func TestUndecidedHistoryIsBroken(t *testing.T) {
	r := judge.Report{Clients: &history.Report{Verdict: linear.Undecided, Why: "the clock is too coarse"}}
	assert.NoError(t, r.Broken(), "no operation was answered")
	r.Clients.Stats.Known = 1
	assert.EqualError(t, r.Broken(), "history has no verdict: the clock is too coarse")
}
