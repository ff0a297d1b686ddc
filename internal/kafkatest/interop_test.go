//go:build interop

package kafkatest

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/internal/campaign"
	"github.com/quorate/quorate/internal/kafkatest/kafkajars"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/kraft/catalogue"
	"github.com/quorate/quorate/spec/kraft/models"
	"github.com/quorate/quorate/spec/kraft/released"
	"github.com/quorate/quorate/spec/kraft/system"
)

var (
	kafkaBuilds = flag.String("kafka", "latest", "the builds to test, separated by commas")
	kafkaTime   = flag.Duration("kafka.time", time.Minute, "how long TestCampaignOnKafka runs on each build")
)

// eachBuild runs a test with each build, mixed with the named others.
func eachBuild(t *testing.T, test func(*testing.T, Environment), with ...string) {
	t.Parallel() // a JVM runs its replicas in one thread
	for name := range strings.SplitSeq(*kafkaBuilds, ",") {
		t.Run(name[strings.LastIndexAny(name, `/\`)+1:], func(t *testing.T) {
			// Most tests end before the optimizing compiler would pay off.
			e := Environment{ControllerPercent: 20, JavaOptions: []string{"-XX:TieredStopAtLevel=1"}}
			for _, name := range append([]string{name}, with...) {
				software, err := Prepare(t.Context(), name, os.Stderr)
				if _, missing := errors.AsType[*kafkajars.MissingError](err); missing {
					fmt.Println("kafka: SKIPPED:", err)
					testlevel.Missing(t, err)
				}
				require.NoError(t, err)
				e.Software = append(e.Software, software)
			}
			test(t, e)
		})
	}
}

// Each bug's script shows it in exactly the releases that are listed for it, and shows nothing new.
func TestBugsOnKafka(t *testing.T) {
	eachBuild(t, func(t *testing.T, e Environment) {
		lab := openLab(t, e)
		played, _, err := lab.playBugs()
		require.NoError(t, err)
		if BugNamed(emptyLastBatch).In(lab.Releases()) {
			require.NoError(t, lab.checkController())
		}
		for _, p := range played {
			bug, o := BugNamed(p.bug), p.outcome
			assert.Equal(t, bug.In(lab.Releases()), o.Shows(bug.Name) != nil, "%s in %s", bug.Name, lab.Releases())
			assert.False(t, o.HasNew(), "%s in %s: %v", bug.Name, lab.Releases(), o.Findings)
			// Before 4.1, the second half of one script takes another course.
			if bug.In(lab.Releases()) && (bug.Name != released.StaleVoterSet.ID || lab.Releases() >= "4.1") {
				assert.Empty(t, o.Unreached, "%s in %s", bug.Name, lab.Releases())
			}
		}
		t.Run("a crash leaves a partial snapshot", func(t *testing.T) {
			const download = "init dynamic=1 chunk=1 crashpoints=0\ncrash 3\ntick 1 2000\ncatchup\nsnapshot 1\nappend 1 1\ncatchup\nstart 3\nrun 1500\n"
			for command, keepsBytes := range map[string]bool{"crash 3": true, "poweroff 3": false} {
				_, err := lab.Play(mustParse(t, download+command))
				require.NoError(t, err)
				parts, err := fs.Glob(os.DirFS(lab.Dir), "3-1/*/*.checkpoint.part")
				require.NoError(t, err)
				require.Len(t, parts, 1, command)
				info, err := os.Stat(filepath.Join(lab.Dir, parts[0]))
				require.NoError(t, err)
				assert.Equal(t, keepsBytes, info.Size() > 0, command)
			}
		})
		t.Run("former addresses", func(t *testing.T) {
			for moves, works := range map[string]bool{"move 1": true, "move 1\nmove 2\nmove 3": false} {
				o, err := lab.Play(mustParse(t, "init dynamic=1 crashpoints=0\n"+moves+"\nsettle"))
				require.NoError(t, err)
				assert.Equal(t, works, o.Progress, moves)
				assert.False(t, o.HasNew(), "%v", o.Findings)
			}
		})
	})
}

// Two JVMs, one of which writes logs, tries no crashes and runs one schedule at a time, produce the same messages.
func TestSameRunInTwoJVMs(t *testing.T) {
	eachBuild(t, func(t *testing.T, e Environment) {
		digests := map[int]uint64{}
		runSeeds(t, Campaign{Environment: e, Workers: 1, Each: func(seed int, o *Outcome, _ *Summary) { digests[seed] = o.Digest }}, 10)
		require.Len(t, digests, 10)
		lab := openLab(t, e)
		lab.Logs, lab.NoCrashes = t.TempDir(), true
		for seed, want := range digests {
			o, err := lab.Random(seed)
			require.NoError(t, err)
			assert.Equal(t, want, o.Digest, "seed %d", seed)
			o, err = lab.Play(o.Script)
			require.NoError(t, err)
			assert.Equal(t, want, o.Digest, "the script of seed %d", seed)
		}
		lab.Builds, lab.ControllerPercent = lab.Builds[:1], 100
		first, err := lab.Random(5)
		require.NoError(t, err)
		again, err := lab.Play(first.Script)
		require.NoError(t, err)
		assert.Equal(t, first.Digest, again.Digest, "with the controller")
	}, "quorate")
}

// Random schedules, alone and mixed with our replica, have no new finding.
func TestCampaignOnKafka(t *testing.T) {
	eachBuild(t, func(t *testing.T, mixed Environment) {
		for i, e := range []Environment{{Software: mixed.Software[:1], ControllerPercent: mixed.ControllerPercent}, mixed} {
			end := time.Now().Add(*kafkaTime * time.Duration(3-2*i) / 4)
			c := Campaign{Environment: e, Workers: 1, Seeds: campaign.SeedsOf([][2]uint64{{1, 20}}, func() bool { return time.Now().Before(end) })}
			s, err := c.Run(t.Context())
			require.NoError(t, err)
			fmt.Printf("interop: Kafka %s: %d runs, %d steps, %d runs with known bugs\n", s.Releases, s.Runs, s.Steps, s.Known)
			assert.Greater(t, s.Progress, s.Runs/2)
			for _, f := range s.Findings {
				assert.True(t, f.Known, "%s: %s\nrepeat with: quorate kafka test -seeds %d %s", f.Kind, f.Text, f.Seed, e.Arguments())
			}
		}
	}, "quorate")
}

// A seed has the described effect on 4.4.0, unless another release is named. make check-deep runs those too.
func TestRareRunsOnKafka(t *testing.T) {
	eachBuild(t, func(t *testing.T, e Environment) {
		lab := openLab(t, e)
		lab.NoCrashes = true
		const firstWithController = 1_300_000
		for _, seed := range []int{
			401583,         // only observers have the latest voter set, so no progress is possible
			401909,         // a node exits between its election and its first record
			34,             // an automatic join overlaps an update of a voter
			510216,         // a leader that has lost its log resigns towards a voter with a new disk
			741738,         // a node keeps exiting, but runs when the time is up
			602079,         // 3.9.0: a wiped voter leaves an observer ahead
			710157, 711230, // 4.2.0: a woken fetch commits records after another's response
			1300435, 1301610, // a leader skips its own voter record
			1301178, // an observer is not told that the epoch of its FetchSnapshot is over
		} {
			lab.ControllerPercent = 100 * count(seed >= firstWithController)
			o, err := lab.Random(seed)
			require.NoError(t, err)
			assert.False(t, o.HasNew(), "seed %d: %v", seed, o.Findings)
		}
	})
}

// Of two directories with the same file, only the first supplies it, whatever the locale.
func TestOrigins(t *testing.T) {
	t.Setenv("LC_ALL", "C")
	dirs := []string{filepath.Join(t.TempDir(), "café"), t.TempDir()}
	for _, dir := range dirs {
		require.NoError(t, os.CopyFS(dir, fstest.MapFS{"kafka/kafka-version.properties": {Data: []byte("version=4.4.77")}}))
	}
	software, err := Prepare(t.Context(), strings.Join(append(dirs, "latest"), string(os.PathListSeparator)), t.Output())
	if _, missing := errors.AsType[*kafkajars.MissingError](err); missing {
		testlevel.Missing(t, err)
	}
	require.NoError(t, err)
	e := Environment{Software: []*Software{software}}
	lab, end, err := e.Open(t.Context())
	require.NoError(t, err)
	end()
	assert.Equal(t, "4.4.77", lab.Releases())
	_, err = e.Origins()
	assert.ErrorContains(t, err, dirs[1]+" supplied no class")
}

// Node 5 is our replica. It installs a snapshot into which node 1 has written a stale voter set.
func TestStaleVoterSetSpreads(t *testing.T) {
	eachBuild(t, func(t *testing.T, e Environment) {
		o, err := openLab(t, e).Play(mustParse(t, `init builds=10000 crashpoints=0 dynamic=1 nodes=5
			tick 1 2000
			catchup
			isolate 5 1
			append L 3
			catchup
			remove L 3
			snapshot 2
			clean 2
			heal
			isolate 1 2
			elect
			snapshot 1
			remove L 2
			settle`))
		require.NoError(t, err)
		assert.False(t, o.HasNew(), "%v", o.Findings)
		assert.NotNil(t, o.Shows(released.StaleVoterSet.ID))
	}, "quorate")
}

// Kafka follows a correct behaviour, and refuses the counterexample of a bug that it has fixed.
func TestSteerOnKafka(t *testing.T) {
	eachBuild(t, func(t *testing.T, e Environment) {
		lab := openLab(t, e)
		mutation, _ := models.MutationNamed("KAFKA-10661")
		model, _ := models.ModelNamed(mutation.Model)
		buggy := system.Variant{Mutation: mutation}
		result, err := catalogue.Subject(system.NewSystem(model, buggy)).Run(checker.Options{Workers: 1, Properties: []string{mutation.Property}})
		require.NoError(t, err)
		trace := result.Violations[0].Trace
		steered, err := lab.Steer(model, buggy, trace)
		require.NoError(t, err)
		require.Equal(t, Refuses, steered.Answer, steered)
		assert.Contains(t, steered.Text, "Restart")
		steered, err = lab.Steer(model, buggy, trace[:steered.Step-1])
		require.NoError(t, err)
		assert.Equal(t, Does, steered.Answer, steered)
	})
}
