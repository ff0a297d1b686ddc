package flow

import (
	"cmp"
	"sync/atomic"
	"time"
)

// A Meter averages over about this much work, whichever is less.
const (
	meterTime     = 50 * time.Millisecond
	meterCommands = 1024
)

// A slow command looks like a slow transaction, so the estimate of a transaction's fixed time has two bounds.
const (
	maxFixedTime = 250 * time.Millisecond
	// At least one part in leastCounted of each call is due to its commands.
	leastCounted = 16
)

// Meter measures the recent cost of a command: the time that a machine takes to apply it.
type Meter struct {
	// HasFixedTime is set before the first Add, for a machine that executes many commands in one transaction.
	HasFixedTime bool
	// fixed estimates the time that such a call takes with no commands. lastSmall is that of the last call with at most
	// MinCommands.
	fixed, lastSmall time.Duration

	took, commands float64
	cost           atomic.Int64
}

// Add records some commands. It must not be called concurrently.
func (m *Meter) Add(commands int, took time.Duration) {
	if commands == 0 {
		return
	}
	if m.HasFixedTime {
		m.estimateFixed(commands, took)
		took = max(took-m.fixed, took/leastCounted)
	}
	m.took, m.commands = m.took+float64(took), m.commands+float64(commands)
	m.cost.Store(max(1, int64(m.took/m.commands)))
	if excess := max(m.took/float64(meterTime), m.commands/meterCommands); excess > 1 {
		m.took, m.commands = m.took/excess, m.commands/excess
	}
}

// estimateFixed lowers the estimate at once, and raises it only if the last two small calls were both slow. One slow command
// before an overload would otherwise hide the cost of all that follow.
func (m *Meter) estimateFixed(commands int, took time.Duration) {
	if commands <= MinCommands {
		m.fixed = cmp.Or(m.lastSmall, took)
		m.lastSmall = took
	}
	m.fixed = min(m.fixed, took, maxFixedTime)
}

// Cost returns the cost, or 0 before the first command. It is safe for concurrent use.
func (m *Meter) Cost() time.Duration { return time.Duration(m.cost.Load()) }
