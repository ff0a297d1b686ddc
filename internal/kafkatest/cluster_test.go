package kafkatest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkatest/native"
	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/internal/shared/campaign"
)

// ownReplica returns an environment with only our replica, which needs no Java.
func ownReplica() Environment {
	return Environment{Software: []*Software{{Name: peer.Quorate, local: native.Build{}}}}
}

func openLab(t *testing.T, e Environment) *Lab {
	lab, end, err := e.Open(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { end() })
	return lab
}

func runSeeds(t *testing.T, c Campaign, last uint64) *Summary {
	c.Seeds = campaign.SeedsOf([][2]uint64{{1, last}}, func() bool { return false })
	summary, err := c.Run(t.Context())
	require.NoError(t, err)
	return summary
}

// The scripts that show Kafka's bugs have no finding on our replica.
func TestBugsOnOwnReplica(t *testing.T) {
	lab := openLab(t, ownReplica())
	played, err := lab.playBugs()
	require.NoError(t, err)
	require.Greater(t, len(played), 30)
	for _, p := range played {
		assert.Empty(t, p.outcome.Findings, p.bug)
		assert.Positive(t, p.outcome.Actions, p.bug)
	}
}

func TestStoryReportsCommandsWithoutEffect(t *testing.T) {
	lab := openLab(t, ownReplica())
	lab.Record = true
	o, err := lab.Play(mustParse(t, "init dynamic=1 nodes=4\nadd L 4\nadd 1 4"))
	require.NoError(t, err)
	assert.Contains(t, o.Story.Text(false), "skipped, because there is no leader")
	assert.Contains(t, o.Story.Text(false), "node 1 refuses with NOT_LEADER")
}

func TestCampaignOnOwnReplica(t *testing.T) {
	one := runSeeds(t, Campaign{Environment: ownReplica(), Workers: 1}, 12)
	assert.Empty(t, one.Findings)
	assert.Equal(t, 12, one.Accepted)
	assert.Greater(t, one.Progress, 6)
	assert.Equal(t, one.Digest, runSeeds(t, Campaign{Environment: ownReplica(), Workers: 2}, 12).Digest)
}

// faultyBuild changes what our replica reports about each step.
type faultyBuild struct {
	peer.Build
	change func(*peer.Result, *peer.Step)
}

type faultyProcess struct {
	peer.Process
	change func(*peer.Result, *peer.Step)
}

func (b faultyBuild) Open(c peer.Config) peer.Process {
	return faultyProcess{b.Build.Open(c), b.change}
}

func (p faultyProcess) Call(call *peer.Call) (*peer.Result, error) {
	result, err := p.Process.Call(call)
	if err == nil {
		p.change(result, &peer.Step{}) // a call may have no step
		for i := range result.Steps {
			p.change(result, &result.Steps[i])
		}
	}
	return result, err
}

func faultyReplica(change func(*peer.Result, *peer.Step)) Environment {
	return Environment{Software: []*Software{{Name: "faulty", local: faultyBuild{native.Build{}, change}}}}
}

var ignoresFourthVoter = changeState(func(s *peer.State) { s.Voters = s.Voters[:min(len(s.Voters), 3)] })

func changeState(change func(*peer.State)) func(*peer.Result, *peer.Step) {
	return func(_ *peer.Result, step *peer.Step) {
		if step.State != nil {
			state := *step.State
			change(&state)
			step.State = &state
		}
	}
}

func TestFaultsAreNewFindings(t *testing.T) {
	script := mustParse(t, "init dynamic=1 nodes=4\nelect\ncatchup\nappend L 2\nadd L 4\ncatchup\nsettle")
	for kind, change := range map[string]func(*peer.Result, *peer.Step){
		"wrong voter set":                     ignoresFourthVoter,
		"wrong high watermark in its state":   changeState(func(s *peer.State) { s.HighWatermark = max(s.HighWatermark, s.LogEnd-1) }),
		"BecomeCandidate without HasPreVotes": changeState(func(s *peer.State) { s.Epoch *= 2 }),
		"applies uncommitted records":         changeState(func(s *peer.State) { s.Applied = s.LogEnd }),
		"busy loop as unattached":             func(r *peer.Result, _ *peer.Step) { r.Busy = true },
		"missing leader notice":               func(r *peer.Result, _ *peer.Step) { r.Breach = &peer.Breach{Kind: "missing leader notice"} },
		"IllegalStateException": func(r *peer.Result, s *peer.Step) {
			if s.Cause == peer.ByResponse {
				r.Exception = "java.lang.IllegalStateException: planted"
			}
		},
	} {
		o, err := openLab(t, faultyReplica(change)).Play(script)
		require.NoError(t, err)
		if assert.Len(t, o.Findings, 1, kind) {
			assert.Equal(t, kind, o.Findings[0].Kind)
			assert.False(t, o.Findings[0].Known, kind)
		}
	}
}

// mislabelled is our replica under the name of a Kafka release.
type mislabelled struct{ peer.Build }

func (mislabelled) Release() string { return "4.4.0" }

// A Kafka that follows the protocol where releases deviate has no finding.
func TestDeviationsAreOptional(t *testing.T) {
	withPorts := changeState(func(s *peer.State) {
		for _, voter := range s.Voters {
			s.Ports = append(s.Ports, int32(peer.Port(voter.Node, 0)))
		}
	})
	lab := openLab(t, Environment{Software: []*Software{{local: mislabelled{faultyBuild{native.Build{}, withPorts}}}}})
	for _, name := range []string{"added-voter-refuses", "leader-removal-deadlock", "removed-leader-stays"} {
		o, err := lab.Play(mustParse(t, BugNamed(name).Script()))
		require.NoError(t, err)
		assert.Empty(t, o.Findings, name)
		assert.True(t, o.Progress, name)
		assert.NotContains(t, o.Deviations, "observer-refuses-pre-votes", name)
	}
}

func TestKnownHarmExcusesOnlyItsOwnExceptions(t *testing.T) {
	c, err := openLab(t, ownReplica()).newCluster(Setup{})
	require.NoError(t, err)
	c.judge.Stop("stale-voter-set")
	for exception, known := range map[string]bool{"Error: leader 2 lacks the committed records": true, "java.lang.ArithmeticException": false} {
		f := c.explainException(c.nodes[0], &peer.Call{}, nil, &peer.Result{Exception: exception})
		assert.Equal(t, known, f.Known, exception)
	}
	assert.False(t, c.explainBusyLoop(c.nodes[0], true).Known)
}

func TestReportKeepsTextAsText(t *testing.T) {
	assert.Equal(t, `State.\<init\> \[a\](b) \# c`, plain("State.<init> [a](b)\n# c"))
	assert.Equal(t, "````\n```\n````", fenced("```\n"))
	e := ownReplica()
	e.JavaOptions = []string{"-Da=b c"}
	assert.Equal(t, "quorate -java-option '-Da=b c'", e.Arguments())
}

// A campaign finds a fault from random seeds. Its report has a short script, and the builds that have the fault.
func TestReport(t *testing.T) {
	faulty := faultyReplica(ignoresFourthVoter)
	summary := runSeeds(t, Campaign{Environment: faulty, Workers: 1, Until: AnyNew}, 100)
	require.Less(t, summary.Runs, 100)
	tally := summary.Findings[0]
	require.NoError(t, WriteReport(t.Context(), tally, faulty, []Environment{ownReplica()}, t.TempDir()))
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(tally.Report, name))
		require.NoError(t, err)
		return string(text)
	}
	assert.Less(t, len(mustParse(t, read("script.txt")).Commands), 5)
	assert.Contains(t, read("report.md"), "- quorate: yes\n- quorate: no")
	assert.Contains(t, read("diagram.html"), "wrong voter set")
}
