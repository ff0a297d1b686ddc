package kafkatest

import (
	"bytes"
	"encoding/xml"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/campaign"
	"github.com/quorate/quorate/internal/kafkatest/judge"
	"github.com/quorate/quorate/internal/kafkatest/native"
	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/spec/kraft"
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
	played, _, err := lab.playBugs()
	require.NoError(t, err)
	require.Greater(t, len(played), 30)
	// Our replica never gets into these situations, or the host cannot put it there.
	otherCourse := []string{
		gapBetweenSegments, tornSegment, "removed-voter-answers", "added-voter-refuses", "removed-leader-stays", "stale-leader-address",
	}
	for _, p := range played {
		assert.Empty(t, p.outcome.Findings, p.bug)
		assert.Positive(t, p.outcome.Actions, p.bug)
		assert.NotEmpty(t, situations[p.bug], p.bug)
		if slices.Contains(otherCourse, p.bug) {
			assert.NotEmpty(t, p.outcome.Unreached, p.bug)
			continue
		}
		// Whether a script reaches its situation can depend on the replicas' random timeouts, such as which rival wins.
		for seed := 1; p.outcome.Unreached != "" && seed <= 30; seed++ {
			p.outcome = playWithSeed(t, lab, p.bug, seed)
			assert.Empty(t, p.outcome.Findings, "%s with seed %d", p.bug, seed)
		}
		assert.Empty(t, p.outcome.Unreached, p.bug)
	}
}

// Of two rivals, one of our replicas gives way. These edits keep the rivals apart, so that the scripts still reach their situations.
var (
	bothStand        = strings.NewReplacer("tick 2 2000\n", "tick 2 2000\nhold 1 2\nhold 2 1\nelect\nheal\n")
	withoutGivingWay = map[string]*strings.Replacer{
		"lost-candidate-restarts": bothStand,
		"removed-loser":           bothStand,
		"unknown-leader-resigns":  strings.NewReplacer("elect\n", "hold 1 2\nhold 2 1\nelect\nheal\n"),
	}
)

// playWithSeed plays the script of a bug with another seed, and with its edit from withoutGivingWay.
func playWithSeed(t *testing.T, lab *Lab, name string, seed int) *Outcome {
	bug := &Bugs[slices.IndexFunc(Bugs, func(b Bug) bool { return b.Name == name })]
	script, err := bug.schedule()
	require.NoError(t, err)
	if edit := withoutGivingWay[name]; edit != nil {
		script, err = ParseScript(edit.Replace(script.String()))
		require.NoError(t, err)
	}
	script.Setup["seed"] = seed
	outcome, err := lab.playFor(bug, script)
	require.NoError(t, err)
	return outcome
}

// refusingBuild answers no request to change the voters.
type refusingBuild struct{ peer.Build }

type refusingProcess struct{ peer.Process }

func (b refusingBuild) Open(c peer.Config) peer.Process { return refusingProcess{b.Build.Open(c)} }

func (p refusingProcess) Call(call *peer.Call) (*peer.Result, error) {
	if call.Op == peer.Request && (call.API == peer.AddVoter || call.API == peer.RemoveVoter) {
		call = &peer.Call{Op: peer.Poll, Now: call.Now}
	}
	return p.Process.Call(call)
}

func TestBlockingVoterChangesFixesNoBug(t *testing.T) {
	lab := openLab(t, Environment{Software: []*Software{{local: refusingBuild{native.Build{}}}}})
	changesVoters := regexp.MustCompile(`(?m)^(add|remove) `)
	var policy Policy
	var summary Summary
	for _, bug := range Bugs {
		if changesVoters.MatchString(bug.Script()) {
			o, err := lab.PlayBug(&bug)
			require.NoError(t, err)
			summary.AddScript(bug.Name, o)
			policy.Forbidden = append(policy.Forbidden, bug.Name)
		}
	}
	verdict := policy.Verdict(&summary)
	assert.Empty(t, verdict.Fixed)
	assert.Len(t, verdict.Unknown, len(policy.Forbidden))
	assert.Contains(t, verdict.Unknown["split-brain"], "fetches a change to 5 voters")
}

// changeResponses changes the responses of one API that our replica reports.
func changeResponses[R kmsg.Response](empty func() R, change func(R)) func(*peer.Result, *peer.Step) {
	return func(_ *peer.Result, step *peer.Step) {
		for i, e := range step.Effects {
			response := empty()
			response.SetVersion(min(native.Build{}.MaxVersion(response.Key()), response.MaxVersion()))
			if e.Kind == peer.Replied && response.ReadFrom(e.Body) == nil && bytes.Equal(response.AppendTo(nil), e.Body) {
				change(response)
				step.Effects[i].Body = response.AppendTo(nil)
			}
		}
	}
}

func TestRejectionShowsTheMessages(t *testing.T) {
	refusesVotes := changeResponses(kmsg.NewPtrVoteResponse, func(r *kmsg.VoteResponse) { r.Topics[0].Partitions[0].VoteGranted = false })
	omitsRecords := changeResponses(kmsg.NewPtrFetchResponse, func(r *kmsg.FetchResponse) { r.Topics[0].Partitions[0].RecordBatches = nil })
	neverFlushes := func(_ *peer.Result, step *peer.Step) {
		step.Effects = slices.DeleteFunc(step.Effects, func(e peer.Effect) bool { return e.Kind == peer.Flushed })
	}
	for _, row := range []struct {
		change func(*peer.Result, *peer.Step)
		want   string
	}{
		{refusesVotes, `\nRequest: Vote v2 from node 1 to node \d: ReplicaId=1 ReplicaEpoch=0 LastOffsetEpoch=0 LastOffset=0 PreVote=true` +
			`\nResponse: ErrorCode=NONE .* VoteGranted=false\nExpected response: ErrorCode=NONE .* VoteGranted=true$`},
		{omitsRecords, `although its response has other records .*\nRequest: Fetch .* FetchOffset=0 LastFetchedEpoch=0` +
			`\nResponse: .* Records=\(none\)\nExpected response: .* Records=\(offsets 0 to 0\)$`},
		{neverFlushes, `although it has not forced its log .*\nRequest: Fetch .* to node 1: .* FetchOffset=1 .*\nExpected request: none in this state$`},
	} {
		o, err := openLab(t, faultyReplica(row.change)).Play(mustParse(t, "init\ntick 1 2000\ncatchup"))
		require.NoError(t, err)
		require.Len(t, o.Findings, 1)
		assert.Regexp(t, row.want, o.Findings[0].Text)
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

func TestStoryMarksWhatWasOnlyExpected(t *testing.T) {
	script := mustParse(t, "init\ntick 1 2000\ncatchup\nisolate 1\nappend 1 5\nelect\ncatchup\nheal\ncatchup")
	replaced := false // set once the new leader has committed, so that only node 1 can still get to offset 1
	neverTruncates := changeState(func(s *peer.State) {
		if replaced = replaced || s.HighWatermark > 1; replaced && s.LogEnd == 1 {
			s.LogEnd = 6
		}
	})
	story := func(e Environment) string {
		lab := openLab(t, e)
		lab.Record = true
		o, err := lab.Play(script)
		require.NoError(t, err)
		return o.Story.Text(false)
	}
	assert.Contains(t, story(ownReplica()), "  node 1 truncates its log from offset 6 to 1\n")
	assert.NotContains(t, story(ownReplica()), "expected")
	assert.Contains(t, story(faultyReplica(neverTruncates)),
		"  expected by the specification: node 1 truncates its log from offset 6 to 1. Seen after the step: log end 6\n")
}

// The transfer outlasts the receiver's fetch timeout and the leader's check of its quorum, which needs the receiver.
func TestSlowTransfer(t *testing.T) {
	lab := openLab(t, ownReplica())
	lab.Record = true
	o, err := lab.Play(mustParse(t, "init chunk=100\ntick 1 2000\ncatchup\ncrash 3\nappend 1 3\ncatchup\nsnapshot 1\nclean 1\nthrottle 3 1400\nsettle 2"))
	require.NoError(t, err)
	assert.Empty(t, o.Findings)
	assert.True(t, o.Progress)
	installed := slices.IndexFunc(o.Story.entries, func(e judge.Entry) bool { return e.Action == kraft.ActionInstallSnapshot.String() })
	require.Positive(t, installed, o.Story.Text(false))
	const checkQuorum = 3000
	settles := o.Story.notes[len(o.Story.notes)-1].time
	assert.Greater(t, o.Story.entries[installed].Time-settles, int64(checkQuorum), o.Story.Text(false))
	assert.NotContains(t, o.Story.Text(false), "resigns")
}

// Random schedules have each of the rarer episodes. The test ends once it has seen them all.
func TestSchedulesHaveRareEpisodes(t *testing.T) {
	lab := openLab(t, ownReplica())
	missing := []*regexp.Regexp{
		regexp.MustCompile(`\nthrottle `), regexp.MustCompile(`\nsettle.*\nheal\nisolate L\n`), regexp.MustCompile(`\nsettle.*\nhold `),
	}
	for seed := 1; len(missing) > 0 && seed <= 200; seed++ {
		o, err := lab.Random(seed)
		require.NoError(t, err)
		missing = slices.DeleteFunc(missing, func(episode *regexp.Regexp) bool { return episode.MatchString(o.Script.String()) })
	}
	assert.Empty(t, missing)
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
			assert.Equal(t, kind, strings.TrimSuffix(o.Findings[0].Kind, " observer")) // any node may be the first to run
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

	text, err := new(Policy).JUnit([]*Summary{summary})
	require.NoError(t, err)
	var junit struct {
		Failure string `xml:"testsuite>testcase>failure"`
	}
	require.NoError(t, xml.Unmarshal(text, &junit))
	assert.Contains(t, junit.Failure, "Report: "+filepath.Join(tally.Report, "report.md")+"\n\nShrunk script:\n"+read("script.txt"))
}
