package explore

// This file reports the progress of a running search.

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// progress holds the live counters of a search. The search writes them, and the reporter reads them.
type progress struct {
	distinct, generated, level, queue atomic.Uint64
	_                                 [4]uint64
}

// StartProgress periodically prints a progress line, until the returned function is called. With ProgressInPlace,
// each line overwrites the previous line and the last line is erased, so that a terminal shows only the result.
func StartProgress(o *Options, began time.Time, line func(now time.Time) string) (stop func()) {
	if o.Progress == nil {
		return func() {}
	}
	every := o.ProgressEvery
	if every <= 0 {
		every = time.Second
	}
	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.NewTicker(every)
		defer tick.Stop()
		width := 0
		for {
			select {
			case <-done:
				if width > 0 {
					fmt.Fprintf(o.Progress, "\r%s\r", strings.Repeat(" ", width))
				}
				return
			case now := <-tick.C:
				if now.Sub(began) < o.ProgressAfter {
					continue
				}
				text := line(now)
				if !o.ProgressInPlace {
					fmt.Fprintln(o.Progress, text)
					continue
				}
				n := len([]rune(text))
				fmt.Fprintf(o.Progress, "\r%s%s", text, strings.Repeat(" ", max(0, width-n)))
				width = n
			}
		}
	})
	return func() { close(done); wg.Wait() }
}

// Meter measures the rate at which a count grows between calls of Read.
type Meter struct {
	before uint64
	At     time.Time
	rate   float64 // per second, smoothed
}

func (m *Meter) Read(now time.Time, count uint64) float64 {
	if d := now.Sub(m.At).Seconds(); d > 0 {
		rate := float64(count-m.before) / d
		if m.rate == 0 {
			m.rate = rate
		}
		m.rate = 0.7*m.rate + 0.3*rate
	}
	m.before, m.At = count, now
	return m.rate
}

// residentBytes returns the resident memory of the process, or 0 if unknown.
func residentBytes() uint64 {
	b, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0
	}
	var total, resident uint64
	if _, err := fmt.Sscan(string(b), &total, &resident); err != nil {
		return 0
	}
	return resident * uint64(os.Getpagesize())
}

func MemoryText() string {
	n := residentBytes()
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(", %s of memory", BinaryBytes(n))
}

// BinaryBytes formats 1610612736 as 1.5 GiB.
func BinaryBytes(n uint64) string {
	switch {
	case n >= 10<<30:
		return fmt.Sprintf("%.0f GiB", float64(n)/(1<<30))
	case n >= 1<<30:
		return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
	default:
		return fmt.Sprintf("%.0f MiB", float64(n)/(1<<20))
	}
}

// Round formats 1234567 as 1.2 M, for progress lines.
func Round(n float64) string {
	for _, u := range []struct {
		unit float64
		name string
	}{{1e9, " G"}, {1e6, " M"}, {1e3, " k"}} {
		if n >= 9.95*u.unit {
			return fmt.Sprintf("%.0f%s", n/u.unit, u.name)
		}
		if n >= 0.995*u.unit {
			return fmt.Sprintf("%.1f%s", n/u.unit, u.name)
		}
	}
	return fmt.Sprintf("%.0f", n)
}

// reportProgress starts the progress report of a breadth-first run.
func (s *search) reportProgress() (stop func()) {
	var rate, fresh Meter
	rate.At, fresh.At = s.began, s.began
	return StartProgress(&s.opt, s.began, func(now time.Time) string {
		generated := uint64(0)
		for _, w := range s.workers {
			generated += w.generatedNow.Load()
		}
		distinct := s.distinctNow()
		perSecond, newPerSecond := rate.Read(now, generated), fresh.Read(now, distinct)
		level, width, text := 0, uint64(0), ""
		if levels := s.levelsNow.Load(); levels != nil {
			level = len(*levels)
			width, text = (*levels)[level-1], forecastText(*levels, distinct, newPerSecond)
		}
		return fmt.Sprintf("%s: level %d of %s states, %s distinct, %s generated, %s/s%s, %.0f s%s",
			s.info.Name, level, Round(float64(width)), Round(float64(distinct)),
			Round(float64(generated)), Round(perSecond), MemoryText(), now.Sub(s.began).Seconds(), text)
	})
}

// report starts the progress report of a depth-first run.
func (d *depthSearch) report() (stop func()) {
	rate := Meter{At: d.began}
	return StartProgress(&d.opt, d.began, func(now time.Time) string {
		generated := d.shown.generated.Load()
		return fmt.Sprintf("%s, depth first: %s distinct, %s generated, %s/s, deepest %d, %s on the stack%s, %.0f s",
			d.Info.Name, Round(float64(d.shown.distinct.Load())), Round(float64(generated)), Round(rate.Read(now, generated)),
			d.shown.level.Load(), Round(float64(d.shown.queue.Load())), MemoryText(), now.Sub(d.began).Seconds())
	})
}
