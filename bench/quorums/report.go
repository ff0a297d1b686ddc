package main

// This file prints the medians of the measurements.

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/quorate/quorate/bench/internal/workload"
)

// CPU time, allocations and flushes are those of one call, summed over the voters.
const detailsHeading = `| | workload | calls/s | p50 µs | p99 µs | CPU µs | allocations | flushes | µs a flush | calls/s to ours | p99 to ours | p50 to ours | CPU to ours |
|---|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|
`

type field = func(result) float64

func rate(r result) float64      { return r.Rate }
func p50(r result) float64       { return r.P50 }
func p99(r result) float64       { return r.P99 }
func cpu(r result) float64       { return r.CPU }
func allocs(r result) float64    { return r.Allocs }
func flushes(r result) float64   { return r.Flushes }
func flushTime(r result) float64 { return r.FlushTime }

// printDetails prints a row of medians for each quorum.
func printDetails(out io.Writer, w workload.Workload, all []series) {
	for _, s := range all {
		of := func(f field) float64 { return median(s.turns, f) }
		disk := " | "
		if of(flushes) > 0 { // hashicorp's flushes are not counted
			disk = fmt.Sprintf("%.3f | %.0f", of(flushes), of(flushTime))
		}
		base := baseline(all, s.name)
		fmt.Fprintf(out, "| %s | %s | %.0f | %.0f | %.0f | %.1f | %.1f | %s | %s | %s | %s | %s |\n",
			s.name, w.Name, of(rate), of(p50), of(p99), of(cpu), of(allocs), disk,
			ratio(s.turns, base, rate), ratio(s.turns, base, p99), ratio(s.turns, base, p50), ratio(s.turns, base, cpu))
	}
}

// baseline returns the turns with which a quorum is compared: those of the first of ours, or for a quorum of the other
// build, those of the same quorum in this one.
func baseline(all []series, name string) []result {
	if own, ok := strings.CutSuffix(name, other); ok {
		return seriesOf(all, own).turns
	}
	i := slices.IndexFunc(all, func(s series) bool { return s.name == embedded || s.name == logOnly })
	if i < 0 || all[i].name == name {
		return nil
	}
	return all[i].turns
}

// seriesOf returns a quorum's series, which is empty if it did not run.
func seriesOf(all []series, name string) series {
	if i := slices.IndexFunc(all, func(s series) bool { return s.name == name }); i >= 0 {
		return all[i]
	}
	return series{}
}

// printFigures prints the workload's row of the summary, if it has one.
func printFigures(out io.Writer, w workload.Workload, names []string, all []series) {
	if w.Figure == "" {
		return
	}
	fmt.Fprintf(out, "| %s | %s |", w.Name, w.Figure)
	for _, name := range names {
		fmt.Fprintf(out, " %s |", figure(w, seriesOf(all, name), baseline(all, name)))
	}
	fmt.Fprintln(out)
}

// figure returns a quorum's cell of the summary. A ratio is that of ours to this quorum, so its column names the peer.
func figure(w workload.Workload, s series, ours []result) string {
	switch w.Figure {
	case workload.InFlushes:
		return interval(len(s.turns), func(i int) float64 { return s.turns[i].P50 / s.turns[i].FlushTime })
	case workload.InRoundTrips:
		return interval(len(s.turns), func(i int) float64 { return s.turns[i].P50 / float64(2*w.Delay.Microseconds()) })
	case workload.LatePercent:
		return interval(len(s.turns), func(i int) float64 { return 100 * s.turns[i].Late })
	case workload.CPUPerCall:
		return interval(len(s.turns), func(i int) float64 { return s.turns[i].CPU })
	case workload.RateToAlone:
		return ratio(s.turns, s.alone, rate)
	case workload.P99ToPeer:
		return ratio(ours, s.turns, p99)
	default:
		return ratio(ours, s.turns, rate)
	}
}

// ratio compares each turn with the base's turn of the same round. It is empty if either did not run.
func ratio(turns, base []result, f field) string {
	return interval(min(len(turns), len(base)), func(i int) float64 { return f(turns[i]) / f(base[i]) })
}

// interval formats the median of a value over the rounds, and its 95 % confidence interval. With fewer than six rounds
// there is none, and it gives the range.
func interval(rounds int, value func(round int) float64) string {
	if rounds == 0 {
		return ""
	}
	values := make([]float64, rounds)
	for i := range values {
		values[i] = value(i)
	}
	slices.Sort(values)
	off := int(math.Ceil(0.98 * math.Sqrt(float64(rounds)))) // half-width of the interval, in ranks
	low, high := max(0, rounds/2-off), min(rounds-1, rounds/2+off)
	return fmt.Sprintf("%.2f (%.2f to %.2f)", median(values, func(v float64) float64 { return v }), values[low], values[high])
}
