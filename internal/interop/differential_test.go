//go:build interop

package interop

// This file compares kraftd with Kafka's controller on the random requests of package differential.

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/shared/shrink"
	"github.com/quorate/quorate/internal/simulation/differential"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

var (
	update    = flag.Bool("update", false, "store the answers of Kafka, instead of comparing them: TestFormat, or TestDifferential with -seed 0")
	episodes  = flag.Uint64("episodes", 10, "episodes of TestDifferential for each profile")
	firstSeed = flag.Uint64("seed", 1000, "seed of the first episode")
)

// TestDifferential sends the same random requests to kraftd and to Kafka's controller, and compares the responses
// and the metadata. It prints each difference with the fewest requests that still show it.
func TestDifferential(t *testing.T) {
	if !strings.HasPrefix(kafka.version, "4.4.") {
		t.Skipf("kraftd follows the controller of Kafka 4.4, not %s", kafka.version)
	}
	require.False(t, *update && *firstSeed != 0, "-update needs -seed 0")
	table := differential.Table{}
	for i, p := range differential.Profiles {
		if i >= 2 && !testlevel.AtLeast(testlevel.Release) {
			break // TestRecorded replays the remaining episodes
		}
		t.Run(p.Name, func(t *testing.T) { compareControllers(t, p, table) })
	}
	t.Logf("\n%s", table)
}

// TestDifferentialRace compares the results of concurrent clients.
func TestDifferentialRace(t *testing.T) {
	if !strings.HasPrefix(kafka.version, "4.4.") {
		t.Skipf("kraftd follows the controller of Kafka 4.4, not %s", kafka.version)
	}
	result := func(java bool) []string {
		m, _ := startSide(t, differential.RaceProfile, java)
		defer m.process.Kill()
		race := &differential.Race{Addrs: []string{m.addr}}
		require.NoError(t, race.Run())
		side, err := differential.Open(differential.RaceProfile, m.addr, m.dir, java)
		require.NoError(t, err)
		defer side.Close()
		return race.Result(side)
	}
	theirs := result(true)
	require.Equal(t, theirs, result(false))
	if *update {
		require.NoError(t, os.WriteFile("../../internal/simulation/differential/testdata/race.txt", []byte(strings.Join(theirs, "\n")+"\n"), 0o644))
	}
}

func compareControllers(t *testing.T, p differential.Profile, table differential.Table) {
	java, theirs := startSide(t, p, true)
	controller, ours := startSide(t, p, false)
	seed := *firstSeed
	run := func(e differential.Episode) (kafka, kraftd []differential.Outcome) {
		done := make(chan error, 1)
		go func() {
			var err error
			kafka, err = theirs.Run(e)
			done <- err
		}()
		kraftd, err := ours.Run(e)
		require.NoError(t, err, "kraftd, seed %d", seed)
		if err := <-done; err != nil { // Some requests make Kafka's controller exit (docs/findings.md).
			log, _ := os.ReadFile(java.kafkaLog())
			fault := regexp.MustCompile(`Encountered fatal fault.*\n.*`).Find(log)
			require.NotNil(t, fault, "Kafka, seed %d: %v\n%s", seed, err, lastLines(string(log), 20))
			t.Logf("seed %d is not compared, because Kafka exited: %s", seed, fault)
			stop(t, controller.process)
			java, theirs = startSide(t, p, true)
			controller, ours = startSide(t, p, false)
			return nil, nil
		}
		return kafka, kraftd
	}
	var recorded [][]differential.Outcome
	reported := map[string]int{}
	for ; seed < *firstSeed+p.Episodes(*episodes); seed++ {
		e := differential.NewEpisode(p, seed)
		kafka, kraftd := run(e)
		if *update {
			recorded = append(recorded, kafka)
		}
		d := differential.Compare(kafka, kraftd, table)
		if d == nil {
			continue
		}
		t.Fail()
		if reported[d.Kraftd.API]++; reported[d.Kraftd.API] > 2 {
			continue
		}
		if p.Upgrades {
			t.Fatalf("seed %d, step %d: %s", seed, d.Kraftd.Step, d)
		}
		shrink.List(e[:d.Kraftd.Step+1], func(shorter differential.Episode) bool {
			kafka, shortened := run(shorter)
			found := differential.Compare(kafka, shortened, nil)
			if found == nil || found.Kraftd.API != d.Kraftd.API {
				return false
			}
			d, kraftd = found, shortened
			return true
		})
		var history strings.Builder
		for _, o := range kraftd[:max(0, slices.IndexFunc(kraftd, func(o differential.Outcome) bool { return o.Step == d.Kraftd.Step && o.Request == d.Kraftd.Request }))] {
			history.WriteString(o.Request + "\n")
		}
		t.Errorf("seed %d:\n%s%s", seed, &history, d)
	}
	if *update {
		require.NoError(t, differential.Save(filepath.Join("../../internal/simulation/differential/testdata", p.Name+".json.gz"), recorded))
	}
	if p.Name == "default" {
		_, err := ours.Run(differential.ConfigEpisode(*firstSeed))
		require.NoError(t, err)
		requireBrokerStarts(t, controller)
	}
	stop(t, controller.process)
}

// requireBrokerStarts starts a real broker on a controller's log. It must report no metadata fault.
func requireBrokerStarts(t *testing.T, controller *member) {
	// Only a broker can validate these keys against its directories, buffers and listeners. A real broker does so
	// before it forwards the request.
	_, err := askWithin(waitTimeout, controller.addr, &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "cordoned.log.dirs", Op: 1}, {Name: "log.cleaner.threads", Op: 1},
			{Name: "listener.name.other.ssl.keystore.password", Op: 1}},
	}}})
	require.NoError(t, err)
	t.Setenv("INTEROP_LEVEL", "info")
	broker := cluster(t, 1)[0]
	broker.id = 4
	startBrokers(t, differential.ClusterID, []*member{broker}, []*member{controller})
	broker.awaitKafka(t)
	log, err := os.ReadFile(broker.kafkaLog())
	require.NoError(t, err)
	require.Empty(t, regexp.MustCompile(`(?m)^.* (ERROR|FATAL) .*\n.*\n?.*`).FindAllString(string(log), 5))
	t.Logf("a broker started on kraftd's log: %s", regexp.MustCompile(`Publishing initial metadata at offset .*`).Find(log))
}

// startSide starts a kraftd or Kafka controller with a profile.
func startSide(t *testing.T, p differential.Profile, java bool) (*member, *differential.Side) {
	voters := 1
	if p.Follower {
		voters = 2
	}
	all := cluster(t, voters, p.Settings(), differential.LeaderSettings)
	for i, m := range all {
		args := []string{"format", "-cluster-id", differential.ClusterID, "-release-version", p.Release}
		if p.Dynamic {
			m.voters, m.settings["controller.quorum.bootstrap.servers"], args = "", m.addr, append(args, "-standalone")
		}
		kraftdRun(t, append(args, "-config", m.config(t))...)
		if java && i == 0 {
			t.Setenv("INTEROP_LEVEL", "error") // Kafka logs each request at INFO
			m.startBusy(t)
		} else {
			m.startKraftd(t)
		}
	}
	side, err := differential.Open(p, all[0].addr, all[0].dir, java)
	require.NoError(t, err)
	t.Cleanup(side.Close)
	return all[0], side
}
