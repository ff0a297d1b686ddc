package history

// This file finds signs that the files with one header are of repeated tests.

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/quorate/quorate/checker/linear"
)

// Doubt returns why the files may be of repeated tests with one label, or "". Checked as one run, such tests contradict each other.
// If mayHide is set, they also overlap in time, so that a write of one may explain a wrong read of another.
func (r *Run) Doubt() (why string, mayHide bool) {
	if len(r.files) == 1 {
		return "", false
	}
	if i := slices.IndexFunc(r.files, func(f string) bool { return filepath.Dir(f) != filepath.Dir(r.files[0]) }); i > 0 {
		why = fmt.Sprintf("%s and %s have one header", r.files[0], r.files[i])
	}
	origins, byClient := r.origins(), r.activities()
	for _, client := range slices.Sorted(maps.Keys(byClient)) {
		own := byClient[client]
		slices.SortStableFunc(own, func(a, b activity) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
		for i, later := range own[1:] {
			earlier := own[i]
			overlaps := later.from < earlier.to
			if overlaps || why == "" && origins[earlier.file] != origins[later.file] {
				why = fmt.Sprintf("client %d is in both %s and %s", client, r.files[earlier.file], r.files[later.file])
			}
			if overlaps {
				return why + " at the same time", true
			}
		}
	}
	return why, false
}

// activity is the time in which a client is busy in one file.
type activity struct {
	file     int
	from, to int64
}

func (r *Run) activities() map[int32][]activity {
	byClient := map[int32][]activity{}
	for i, s := range r.sources { // in the order of the files
		op := r.timing(i)
		now, own := activity{s.file, op.Call, op.Call}, byClient[op.Client]
		if op.Outcome == linear.Known {
			now.to = op.Return
		}
		if last := len(own) - 1; last >= 0 && own[last].file == s.file {
			own[last].from, own[last].to = min(own[last].from, now.from), max(own[last].to, now.to)
		} else {
			byClient[op.Client] = append(own, now)
		}
	}
	return byClient
}

var (
	// afterExtension matches what rotation and compression add to a name.
	afterExtension = regexp.MustCompile(`(\.(?:ndjson|jsonl?))[.-][^/\\]*$`)
	// beforeExtension matches a number or a date that a rotation has inserted.
	beforeExtension = regexp.MustCompile(`\.\d[\dTZ:._-]*(\.(?:ndjson|jsonl?))$`)
)

// origins returns the path under which each file was written.
func (r *Run) origins() []string {
	origins, exists := make([]string, len(r.files)), map[string]bool{}
	for i, file := range r.files {
		origins[i] = afterExtension.ReplaceAllString(file, "$1")
		exists[origins[i]] = true
	}
	for i, origin := range origins {
		if current := beforeExtension.ReplaceAllString(origin, "$1"); exists[current] { // otherwise the numbers may be those of tests
			origins[i] = current
		}
	}
	return origins
}
