package image

import (
	"slices"

	"github.com/quorate/quorate/kafka/records"
)

// Elections counts leaders that were elected from outside the ISR.
type Elections struct {
	// Unclean elections may have lost records. Those FromELR have not.
	Unclean, FromELR int
}

// recovering is the state of a leader after an unclean election (LeaderRecoveryState).
const recovering = 1

// count looks at a partition before and after a change. A new replica that catches up and takes the
// lead in one change was not in the ISR either, but has nothing to recover.
func (e *Elections) count(was, is *records.PartitionRecord) {
	switch {
	case is.Leader == was.Leader || is.Leader == NoLeader || slices.Contains(was.Isr, is.Leader):
	case slices.Contains(was.EligibleLeaderReplicas, is.Leader):
		e.FromELR++
	case is.LeaderRecoveryState == recovering:
		e.Unclean++
	}
}
