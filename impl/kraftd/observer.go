package kraftd

import (
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/metrics"
	"github.com/quorate/quorate/impl/node"
)

// observer passes states to the metrics, and logs changes of the replica's role.
type observer struct {
	tracker *metrics.Tracker
	roles   *roleLog
	last    node.State
	// zero and voter, if not nil, record that the zero checkpoint is gone and that the node has become
	// a voter.
	zero  func()
	voter func(node.State)
	// zeroChecked is the log start at the last call of zero.
	zeroChecked core.Offset
}

// Stepped implements [node.Observer].
func (o *observer) Stepped(began, ended time.Time, s node.State) {
	o.tracker.Stepped(began, ended, s)
	if s.Role != o.last.Role || s.Epoch != o.last.Epoch || s.Leader != o.last.Leader {
		o.roles.add(s)
	}
	// The recording must first show the start of the state machine, which happens in another goroutine.
	if o.zero != nil && s.LogStart != o.zeroChecked && s.Applied > 0 {
		o.zeroChecked = s.LogStart
		o.zero()
	}
	if o.voter != nil {
		o.voter(s)
	}
	o.last = s
}
