package flow

import (
	"sync/atomic"
	"time"
)

// A Meter averages over about this much work, whichever is less.
const (
	meterTime     = 50 * time.Millisecond
	meterCommands = 1024
)

// Meter measures the recent cost of a command: the time that a machine takes to apply it.
type Meter struct {
	took, commands float64
	cost           atomic.Int64
}

// Add records some commands. It must not be called concurrently.
func (m *Meter) Add(commands int, took time.Duration) {
	if commands == 0 {
		return
	}
	m.took, m.commands = m.took+float64(took), m.commands+float64(commands)
	m.cost.Store(max(1, int64(m.took/m.commands)))
	if excess := max(m.took/float64(meterTime), m.commands/meterCommands); excess > 1 {
		m.took, m.commands = m.took/excess, m.commands/excess
	}
}

// Cost returns the cost, or 0 before the first command. It is safe for concurrent use.
func (m *Meter) Cost() time.Duration { return time.Duration(m.cost.Load()) }
