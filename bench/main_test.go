package bench

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"

	"github.com/pkg/profile"
)

var profiles = map[string]func(*profile.Profile){
	"cpu": profile.CPUProfile, "clock": profile.ClockProfile, "mem": profile.MemProfile, "allocs": profile.MemProfileAllocs,
	"mutex": profile.MutexProfile, "block": profile.BlockProfile, "goroutine": profile.GoroutineProfile, "trace": profile.TraceProfile,
}

// TestMain adds the -profile flag, which writes one profile of the whole run.
func TestMain(m *testing.M) {
	known := strings.Join(slices.Sorted(maps.Keys(profiles)), ", ")
	kind := flag.String("profile", "", "write a profile: "+known)
	dir := flag.String("profile-dir", ".", "directory of the profile")
	flag.Parse()
	if *kind == "" {
		os.Exit(m.Run())
	}
	mode, ok := profiles[*kind]
	if !ok {
		fmt.Fprintf(os.Stderr, "unknown profile %q; known: %s\n", *kind, known)
		os.Exit(2)
	}
	p := profile.Start(mode, profile.ProfilePath(*dir), profile.NoShutdownHook)
	code := m.Run()
	p.Stop()
	os.Exit(code)
}

// label names the benchmark and the node in CPU profiles, for this goroutine and those that it starts.
func label(b *testing.B, node string) {
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("benchmark", b.Name(), "node", node)))
}

// rate reports n per second of measured time. Call it right after the benchmark loop.
func rate(b *testing.B, n int64, unit string) {
	b.ReportMetric(float64(n)/b.Elapsed().Seconds(), unit+"/s")
}

// must fails the benchmark unless ok is true.
func must(b *testing.B, ok bool, format string, args ...any) {
	if !ok {
		b.Helper()
		b.Fatalf(format, args...)
	}
}
