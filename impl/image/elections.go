package image

import (
	"slices"

	"github.com/quorate/quorate/kafka/records"
)

// Elections counts leaders that were elected from outside the ISR.
type Elections struct {
	// Unclean counts elections that may have lost records. FromELR counts elections from the ELR, which lose none.
	Unclean, FromELR int
}

// recovering is the state of a leader after an unclean election (LeaderRecoveryState).
const recovering = 1

// count counts the election in a partition change, if there is one. A new replica that catches up and becomes
// leader in one change was not in the ISR either, but has lost nothing.
func (e *Elections) count(was, is *records.PartitionRecord) {
	switch {
	case is.Leader == was.Leader || is.Leader == NoLeader || slices.Contains(was.Isr, is.Leader):
	case slices.Contains(was.EligibleLeaderReplicas, is.Leader):
		e.FromELR++
	case is.LeaderRecoveryState == recovering:
		e.Unclean++
	}
}
