package doctor

import (
	"slices"
	"time"

	"github.com/quorate/quorate/impl/recovery"
)

// applyDelay is the time that a running broker gets to create or delete a partition's directory after the metadata has changed.
const applyDelay = time.Second

// confirmedSurvey is like [recovery.NewSurvey], but omits stray and missing partitions that a second reading does not confirm.
// The directories may be those of a running broker, which differ from the metadata whenever a topic is being created or deleted.
func confirmedSurvey(copies, logDirs []string) (*recovery.Survey, error) {
	first, err := recovery.NewSurvey(copies, logDirs)
	if err != nil || len(first.Stray)+len(first.Missing) == 0 {
		return first, err
	}
	time.Sleep(applyDelay)
	if second, err := recovery.NewSurvey(copies, logDirs); err == nil { // otherwise the first reading stands
		first.Stray = stillMisplaced(first.Stray, second.Stray, second.Compared)
		first.Missing = stillMisplaced(first.Missing, second.Missing, second.Compared)
	}
	return first, nil
}

// stillMisplaced returns the partitions of the first list that the second has too, or whose directory was not compared again.
// It modifies the first list.
func stillMisplaced(first, second []recovery.Misplaced, comparedAgain []string) (kept []recovery.Misplaced) {
	type replica struct{ dir, partition string }
	confirmed := map[replica]bool{}
	for _, m := range second {
		for _, name := range m.Partitions {
			confirmed[replica{m.Dir, name}] = true
		}
	}
	for _, m := range first {
		if slices.Contains(comparedAgain, m.Dir) {
			m.Partitions = slices.DeleteFunc(m.Partitions, func(name string) bool { return !confirmed[replica{m.Dir, name}] })
		}
		if len(m.Partitions) > 0 {
			kept = append(kept, m)
		}
	}
	return kept
}
