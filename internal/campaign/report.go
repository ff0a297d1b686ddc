package campaign

// This file merges the results of a campaign's jobs.

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/report"
)

// Report is the merged result of a campaign.
type Report struct {
	Jobs  int               `json:"jobs"`
	Build map[string]string `json:"build"`
	// Missing lists the jobs that have not finished. Findings include their partial results.
	Missing []int `json:"missing"`
	// Stale counts the missing jobs whose result comes from a different build than the newest result.
	Stale int `json:"stale,omitempty"`
	Findings
}

// Merge reads the results of jobs.
func Merge(dir string, jobs []Job) (*Report, error) {
	all := &Report{Jobs: len(jobs), Build: map[string]string{}, Missing: []int{}, Findings: newFindings()}
	results, newest := make([]*result, len(jobs)), map[string]time.Time{}
	for i := range jobs {
		r, err := load(dir, &jobs[i])
		if err != nil {
			return nil, err
		}
		results[i] = r
		if r == nil {
			continue
		}
		for program, build := range r.Build {
			if !r.Written.Before(newest[program]) {
				all.Build[program], newest[program] = build, r.Written
			}
		}
	}
	for i, r := range results {
		if r != nil && !r.isOf(all.Build) {
			r, all.Stale = nil, all.Stale+1
		}
		if r == nil || !r.Finished {
			all.Missing = append(all.Missing, i)
		}
		if r != nil {
			all.add(&r.Findings)
		}
	}
	return all, nil
}

func (r *result) isOf(builds map[string]string) bool {
	for program, build := range r.Build {
		if builds[program] != build {
			return false
		}
	}
	return true
}

// Verdict returns the exit code. It is 3 while jobs are missing, even if others have failed.
func (r *Report) Verdict() command.Verdict {
	switch {
	case len(r.Missing) > 0:
		return command.Limit
	case len(r.Failures) > 0:
		return command.Violated
	case len(r.Inconclusive) > 0:
		return command.Limit
	}
	return command.Holds
}

// WriteText writes the report as human-readable text.
func (r *Report) WriteText(w io.Writer) error {
	var b strings.Builder
	for _, program := range slices.Sorted(maps.Keys(r.Build)) {
		fmt.Fprintf(&b, "%s: SHA-256 %.12s\n", program, r.Build[program])
	}
	for _, name := range slices.Sorted(maps.Keys(r.Totals)) {
		fmt.Fprintf(&b, "%16s %s\n", report.Thousands(r.Totals[name]), name)
	}
	for _, group := range slices.Sorted(maps.Keys(r.Coverage)) {
		counts := r.Coverage[group]
		never := slices.DeleteFunc(slices.Sorted(maps.Keys(counts)), func(name string) bool { return counts[name] > 0 })
		line := fmt.Sprintf("%s: %d of %d reached%s", group, len(counts)-len(never), len(counts), report.Prefixed("; never: ", strings.Join(never, ", ")))
		fmt.Fprintln(&b, strings.Join(report.Fold(line, 96), "\n    "))
	}
	for _, f := range r.Failures {
		fmt.Fprintf(&b, "FAILED: %s\n  %s\n", f.What, f.Repeat)
	}
	for _, f := range r.Inconclusive {
		fmt.Fprintf(&b, "inconclusive: %s\n  %s\n", f.What, f.Repeat)
	}
	fmt.Fprintf(&b, "%d of %d jobs finished, failures: %d\n", r.Jobs-len(r.Missing), r.Jobs, len(r.Failures))
	if len(r.Missing) > 0 {
		fmt.Fprintf(&b, "missing: %s\n", ranges(r.Missing))
	}
	if r.Stale > 0 {
		fmt.Fprintf(&b, "%d of them have results from an older build: run them again\n", r.Stale)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// ranges formats ascending numbers in the syntax of sbatch --array, such as 0-3,7.
func ranges(numbers []int) string {
	var parts []string
	for from, to := 0, 0; from < len(numbers); from = to + 1 {
		for to = from; to+1 < len(numbers) && numbers[to+1] == numbers[to]+1; {
			to++
		}
		parts = append(parts, fmt.Sprint(numbers[from]))
		if to > from {
			parts[len(parts)-1] += fmt.Sprint("-", numbers[to])
		}
	}
	return strings.Join(parts, ",")
}
