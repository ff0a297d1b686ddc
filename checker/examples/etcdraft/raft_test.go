//go:build with_tla

package etcdraft

import (
	"bytes"
	"flag"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

var runs = flag.Uint64("runs", 2, "runs of TestTraces")

func validate(t *testing.T, nodes int, log []byte) (string, error) {
	m := Model(model.Configure(map[string]int{"nodes": nodes, "batch": batch}, ""))
	return modeltest.Validate(t.Context(), m, modeltest.Logs{Readers: []io.Reader{bytes.NewReader(log)}})
}

func TestModel(t *testing.T) {
	if testing.Short() {
		t.Skip("large")
	}
	modeltest.Check(t, Model(model.Configure(map[string]int{"nodes": 2, "terms": 1, "messages": 2}, "")))
}

func TestTraces(t *testing.T) {
	events, took := 0, time.Duration(0)
	for seed := range *runs {
		r := run{nodes: 3 + 2*int(seed%2), steps: 5000, seed: seed}
		log, begin := r.record(t), time.Now()
		report, err := validate(t, r.nodes, log)
		require.NoError(t, err, "seed %d: %s", seed, report)
		require.NotContains(t, report, "ignored")
		require.NotContains(t, report, "skipped")
		events, took = events+bytes.Count(log, []byte("\n")), took+time.Since(begin)
	}
	t.Logf("%d events, %.0f a second", events, float64(events)/took.Seconds())
}

func TestTamperedTraces(t *testing.T) {
	log, random := run{nodes: 3, steps: 1500, seed: 1}.record(t), rand.New(rand.NewPCG(1, 1))
	_, err := validate(t, 3, log)
	require.NoError(t, err)
	numbers := regexp.MustCompile(`"(?:term|vote|commit|last|index|logTerm|entries)":(-?\d+)`).FindAllSubmatchIndex(log[:len(log)*3/4], -1)
	for range 20 {
		at := numbers[random.IntN(len(numbers))]
		n, err := strconv.Atoi(string(log[at[2]:at[3]]))
		require.NoError(t, err)
		_, err = validate(t, 3, slices.Concat(log[:at[2]], []byte(strconv.Itoa(n+1)), log[at[3]:]))
		require.ErrorIs(t, err, modeltest.ErrRejected, "%s at byte %d", log[at[0]:at[1]], at[0])
	}
}

func TestForgottenVote(t *testing.T) {
	report, err := validate(t, 3, run{nodes: 3, steps: 5000, forgetsVote: true}.record(t))
	require.ErrorIs(t, err, modeltest.ErrRejected)
	require.Regexp(t, `InitState\(n\d\) gives vote = n\d, but the log has -1`, report)
}

func TestBug(t *testing.T) {
	_, err := Model(model.Configure(map[string]int{"nodes": 2, "terms": 1, "entries": 0, "messages": 4}, "vote-twice")).Check(checker.Options{})
	require.ErrorContains(t, err, "violates OneLeaderPerTerm")
}
