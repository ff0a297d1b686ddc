package kafkalog_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/kafkalog"
)

var released = []string{"kafka-4.4.0-1", "kafka-4.4.0-2", "kafka-4.4.0-3"}

// TestReleasedKafka validates three processes of Apache Kafka 4.4.0, with Pre-Vote. The first leader is killed and
// restarted, on a machine so busy that there are many elections.
func TestReleasedKafka(t *testing.T) {
	var paths []string
	for _, name := range released {
		paths = append(paths, filepath.Join("testdata", name+".log.zst"))
	}
	res := validate(t, nil, paths...)
	if res.Rejection != nil {
		t.Fatal(res.Rejection.Text())
	}
	require.Equal(t, traces.Accepted, res.Verdict)
	require.EqualValues(t, 640, res.Stats.Events)
	require.Equal(t, 1, res.Stats.Crashes)
	require.Equal(t, map[string]int{"Flush": 47}, res.Stats.Hidden)
	require.GreaterOrEqual(t, res.Stats.Actions["BecomeLeader"], 2)
	require.Positive(t, res.Stats.Actions["BecomeProspective"])

	log, err := kafkalog.Read(paths...)
	require.NoError(t, err)
	require.Equal(t, traces.PreVote{All: true}, log.Run.PreVote)
	require.Equal(t, &traces.Kafka{Release: "4.0"}, log.Run.Kafka)
	kafka := log.Run.Kafka
	log.Run.Kafka = nil
	res, err = traces.Validate(log.Inputs(), traces.Options{Run: &log.Run})
	require.NoError(t, err)
	require.Equal(t, "ToLeader", res.Rejection.Guard, "only in Kafka does a follower whose leader is gone ask others")
	log.Run.Kafka, log.Run.PreVote = kafka, traces.PreVote{}
	res, err = traces.Validate(log.Inputs(), traces.Options{Run: &log.Run})
	require.NoError(t, err)
	require.Equal(t, traces.Rejected, res.Verdict, "without Pre-Vote nobody is prospective")
}

// TestOtherReleases validates logs of earlier releases, whose lines differ. It also validates nodes that were
// formatted with initial voters and use bootstrap servers, and controllers with a broker that fetches a snapshot.
// In each run, the leader of three processes is killed and restarted.
func TestOtherReleases(t *testing.T) {
	for release, events := range map[string]int{"3.7.2": 521, "3.9.1": 612, "4.4.0-formatted": 777, "4.4.0-broker": 955} {
		paths, err := filepath.Glob(filepath.Join("testdata", "kafka-"+release+"-?.log.zst"))
		require.NoError(t, err)
		res := validate(t, nil, paths...)
		if res.Rejection != nil {
			t.Fatal(release, res.Rejection.Text())
		}
		require.EqualValues(t, events, res.Stats.Events, release)
		require.Equal(t, 1, res.Stats.Crashes, release)
		require.GreaterOrEqual(t, res.Stats.Actions["BecomeLeader"], 2, release)
		require.Equal(t, release[0] == '4', res.Stats.Actions["BecomeProspective"] > 0, release)
	}
}

// TestReleasedKafkaDiverges validates a run in which the leader has no record of a follower's last epoch, so the
// follower truncates its whole log.
func TestReleasedKafkaDiverges(t *testing.T) {
	var paths []string
	for i := range 3 {
		paths = append(paths, filepath.Join("testdata", fmt.Sprintf("kafka-4.4.0-diverging-%d.log.zst", i+1)))
	}
	res := validate(t, nil, paths...)
	if res.Rejection != nil {
		t.Fatal(res.Rejection.Text())
	}
	require.Equal(t, traces.Accepted, res.Verdict)
	require.EqualValues(t, 431, res.Stats.Events)
	require.Equal(t, 1, res.Stats.Crashes)
}

// TestReleasedKafkaEdited checks that an edit of one node's log is rejected at the edited line.
func TestReleasedKafkaEdited(t *testing.T) {
	for name, c := range map[string]struct {
		log       int
		marks     []string
		from, to  string
		atOrAfter bool // the rejection may come at a later line
	}{
		"a high watermark one too high": {1, []string{"Follower high watermark updated to 21"}, "to 21", "to 22", false},
		"a vote granted to another":     {0, []string{"Sent response", "voteGranted=false"}, "voteGranted=false", "voteGranted=true", false},
		"an append one too long":        {0, []string{"Leader appended records", "offset=1,"}, "offset=1,", "offset=2,", true},
	} {
		t.Run(name, func(t *testing.T) {
			var paths []string
			at := 0
			for i, log := range released {
				path := filepath.Join("testdata", log+".log.zst")
				if i == c.log {
					lines := linesOf(t, log)
					at = find(t, lines, 0, c.marks...)
					lines[at] = strings.Replace(lines[at], c.from, c.to, 1)
					path = write(t, "edited.log", lines)
				}
				paths = append(paths, path)
			}
			res := validate(t, nil, paths...)
			require.Equal(t, traces.Rejected, res.Verdict)
			if !c.atOrAfter {
				where := res.Rejection.Line
				require.Equal(t, "edited.log", filepath.Base(res.Rejection.File))
				require.EqualValues(t, at+1, where, res.Rejection.Text())
			}
		})
	}
}
