package main

// This file measures the speed and the memory of a validation, for trace check -stats.

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/shared/cputime"
	"github.com/quorate/quorate/traces"
)

// sampleEvery is the number of events between two measurements of a running validation.
const sampleEvery = 10_000

// sample is one measurement of a running validation.
type sample struct {
	events int64
	cpu    time.Duration
	rss    int64 // resident bytes
}

// measure holds the cost of a validation.
type measure struct {
	began   time.Time
	samples []sample
}

// watch installs the hook that measures a validation.
func (m *measure) watch(opt *traces.Options) {
	m.began = time.Now()
	m.samples = []sample{m.now(0)}
	opt.Every = sampleEvery
	opt.At = func(events int64) { m.samples = append(m.samples, m.now(events)) }
}

func (m *measure) now(events int64) sample {
	return sample{events, cputime.Used(), residentBytes()}
}

// text formats the cost of a run: the rate in CPU time after each power of ten events, and the memory after a tenth
// and at the end.
func (m *measure) text(s *traces.Stats) string {
	w := new(strings.Builder)
	wall := time.Since(m.began)
	end := m.now(s.Events)
	first := m.samples[0]
	rate := func(to sample) float64 { return float64(to.events) / max((to.cpu-first.cpu).Seconds(), 1e-6) }
	tenth := end
	for i := len(m.samples) - 1; i > 0; i-- {
		if m.samples[i].events*10 >= s.Events {
			tenth = m.samples[i]
		}
	}
	for at := int64(sampleEvery); at <= s.Events; at *= 10 {
		fmt.Fprintf(w, "after %d events: %.0f events/s of CPU time\n", at, rate(m.samples[at/sampleEvery]))
	}
	fmt.Fprintf(w, "%d events: %.0f events/s of CPU time (%.2f s), %.2f s in all; resident %.0f MB after %d events, %.0f MB at the end\n",
		s.Events, rate(end), (end.cpu - first.cpu).Seconds(), wall.Seconds(), float64(tenth.rss)/1e6, tenth.events, float64(end.rss)/1e6)
	return w.String() + "hidden steps: " + s.HiddenText()
}

// residentBytes returns the resident set of this process if the system reports it, and otherwise the runtime's own
// figure.
func residentBytes() int64 {
	if text, err := os.ReadFile("/proc/self/statm"); err == nil {
		if f := strings.Fields(string(text)); len(f) > 1 {
			if pages, err := strconv.ParseInt(f[1], 10, 64); err == nil {
				return pages * int64(os.Getpagesize())
			}
		}
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.Sys)
}
