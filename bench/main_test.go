package bench

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"

	"github.com/pkg/profile"

	"github.com/quorate/quorate/bench/internal/stages"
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
		code := m.Run()
		if file := flag.Lookup("test.cpuprofile").Value.String(); filepath.IsAbs(file) {
			labelStages(file)
		} else if file != "" {
			labelStages(filepath.Join(flag.Lookup("test.outputdir").Value.String(), file))
		}
		os.Exit(code)
	}
	mode, ok := profiles[*kind]
	if !ok {
		fmt.Fprintf(os.Stderr, "unknown profile %q; known: %s\n", *kind, known)
		os.Exit(2)
	}
	p := profile.Start(mode, profile.ProfilePath(*dir), profile.NoShutdownHook)
	code := m.Run()
	p.Stop()
	if *kind == "cpu" || *kind == "clock" {
		labelStages(filepath.Join(*dir, *kind+".pprof"))
	}
	os.Exit(code)
}

func labelStages(file string) {
	if err := stages.LabelProfile(file, ""); err != nil {
		fmt.Fprintln(os.Stderr, "label the profile:", err)
		os.Exit(2)
	}
}

// label names the benchmark, the node and its role in CPU profiles, for this goroutine and those that it starts.
func label(b *testing.B, node, role string) {
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("benchmark", b.Name(), "node", node, "role", role)))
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
