package main

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/simulation/programs"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/judge"
)

var shrinkSeeds = flag.Int("shrink.seeds", 2, "the number of recordings that TestShrinkRecordings reduces")

// faults change an entry, if it is of their kind.
var faults = map[string]func(e *event.Entry) bool{
	"high watermark": func(e *event.Entry) bool { return e.Event != nil && raise(&e.Event.State.HighWatermark) },
	"log digest":     func(e *event.Entry) bool { return e.Event != nil && raise(&e.Event.State.Digest) },
	"message":        func(e *event.Entry) bool { return e.Event != nil && e.Event.Recv != nil && raise(&e.Event.Recv.Offset) },
	"batch":          func(e *event.Entry) bool { return e.Call != nil && raise(&e.Call.Batch) },
	"state":          func(e *event.Entry) bool { return e.Call != nil && raise(&e.Call.State) },
	"setup": func(e *event.Entry) bool {
		return e.Setup != nil && e.Setup.Image != nil && raise(&e.Setup.Image.Level)
	},
}

func raise[N int16 | int64 | uint64](n *N) bool {
	if *n > 0 {
		*n++
	}
	return *n > 0
}

// Recordings of simulated programs, with their brokers, kills, new disks and rotations, get a random fault. Each is
// reduced to the same rejection.
func TestShrinkRecordings(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	executable, err := os.Executable()
	require.NoError(t, err)
	for seed := range uint64(*shrinkSeeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			job := programs.Job{Program: programs.Names[seed%3], Seed: seed + 1, Duration: 20 * time.Second, Dir: t.TempDir()}
			result, err := programs.Runner{Executable: executable}.Run(job)
			require.NoError(t, err)
			require.Nil(t, result.Failure)
			bad, small := t.TempDir(), t.TempDir()
			fault, want := plant(t, filepath.Join(job.Dir, simcluster.TraceDir(0)), bad, rand.New(rand.NewPCG(seed, 0)))

			shrunk, err := judge.Shrink(traces.Stream{Paths: []string{bad}}, small, traces.Options{}, 1000, nil)
			require.NoError(t, err)
			got, err := judge.Recording(small)
			require.NoError(t, err)
			require.Equal(t, rejectionOf(want), rejectionOf(got))
			require.Less(t, shrunk.Left, shrunk.Before/2)
			t.Logf("%s, %s: %d of %d events after %d runs: %s",
				job.Program, fault, shrunk.Left, shrunk.Before, shrunk.Tries, rejectionOf(got))
		})
	}
}

// plant copies a recording with one random fault. It draws again if nothing contradicts the changed entry.
func plant(t *testing.T, from, to string, random *rand.Rand) (fault string, rejected *judge.Report) {
	total := 0
	_, err := traces.Stream{Paths: []string{from}}.Each(func(*traces.Item) bool { total++; return true })
	require.NoError(t, err)
	for range 100 {
		fault = slices.Sorted(maps.Keys(faults))[random.IntN(len(faults))]
		skip, planted := random.IntN(total), false
		var text []byte
		_, err := traces.Stream{Paths: []string{from}}.Each(func(it *traces.Item) bool {
			skip--
			planted = planted || skip < 0 && faults[fault](&it.Entry)
			text = event.AppendEntry(text, &it.Entry)
			return true
		})
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(to, "all.ndjson"), text, 0o600))
		if report, err := judge.Recording(to); err == nil && report.Verdict() == traces.Rejected {
			return fault, report
		}
	}
	t.Fatal("no fault was rejected")
	return "", nil
}

// rejectionOf describes a rejection without its positions in files.
func rejectionOf(r *judge.Report) string {
	if j := r.Traces.Rejection; r.Traces.Verdict == traces.Rejected {
		return fmt.Sprint(j.Node, j.Inc, j.Seq, " ", j.Action, j.Guard, j.Properties, j.Differences)
	}
	if r.Setup != nil && r.Setup.Rejection != nil {
		j := r.Setup.Rejection
		return fmt.Sprint(j.Node, j.Seq, " ", j.Action, j.Guard, j.Properties, j.Differences)
	}
	if v := r.Calls.Violation; v != nil {
		reason, _, _ := strings.Cut(v.Reason, " in ")
		return v.Property + ": " + reason
	}
	return "none"
}
