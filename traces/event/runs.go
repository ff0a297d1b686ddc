package event

import "fmt"

// AppendRun appends a run, merging it into the last one if they have the same epoch and kind. Runs with voter sets
// are never merged. All runs read from a log go through this function.
func AppendRun(runs []Run, r Run) []Run {
	if n := len(runs); n > 0 && runs[n-1].Epoch == r.Epoch && runs[n-1].Kind == r.Kind && r.Kind != KRaftVoters {
		runs[n-1].Count += r.Count
		return runs
	}
	return append(runs, r)
}

// CheckRuns returns an error for a run that readers would refuse: a KRaftVoters run must have exactly one record.
func CheckRuns(runs []Run) error {
	for i := range runs {
		if why := wrongRun(&runs[i]); why != "" {
			return fmt.Errorf("[%d]: %s", i, why)
		}
	}
	return nil
}

// wrongRun says why readers refuse a run, or returns "".
func wrongRun(r *Run) string {
	if r.Kind == KRaftVoters && r.Count != 1 {
		return fmt.Sprintf("a run has %d %s records, but each must be in a separate run", r.Count, r.Kind)
	}
	return ""
}
