package controller

import (
	"time"

	"github.com/quorate/quorate/impl/image"
)

// Figures are the metrics that a controller derives from the log.
type Figures struct {
	// FencedBrokers and ActiveBrokers count the registered brokers.
	FencedBrokers, ActiveBrokers int
	Topics, Partitions           int
	// Offline counts the partitions without a leader, and Imbalanced those whose leader is not the first replica.
	Offline, Imbalanced int
	// Levels holds the level of each feature in use.
	Levels map[string]int16
	// StoppingBrokers counts the brokers in controlled shutdown. They also count as fenced or active.
	StoppingBrokers int
	// States holds each broker's state. A leader also reports the time since each broker's last heartbeat.
	States   map[int32]BrokerState
	Silences map[int32]time.Duration
	// Decisions counts the decisions that have started.
	Decisions int
	// Elections counts partition elections since the last snapshot was loaded.
	Elections image.Elections
}

// BrokerState is a broker's state, numbered as in Kafka's BrokerRegistrationState.
type BrokerState int

// These are the states of a registered broker.
const (
	Fenced   BrokerState = 10
	Stopping BrokerState = 20
	Active   BrokerState = 30
)

// Figures returns the metrics of the applied state.
func (c *Controller) Figures() (f Figures) {
	f.Decisions, f.States = int(c.decisions.Load()), map[int32]BrokerState{}
	m, _ := c.copyImage()
	if t := c.term.Load(); t != nil {
		f.Silences = t.sessions.Silences(m, time.Now())
	}
	c.mu.RLock()
	f.Levels, f.Elections = m.Features, c.image.Elections
	c.mu.RUnlock()
	for id, b := range m.Brokers {
		f.States[id] = Active
		if b.InControlledShutdown {
			f.States[id] = Stopping
			f.StoppingBrokers++
		}
		if b.Fenced {
			f.States[id] = Fenced
			f.FencedBrokers++
		} else {
			f.ActiveBrokers++
		}
	}
	n := m.Counts()
	f.Topics, f.Partitions, f.Offline, f.Imbalanced = n.Topics, n.Partitions, n.Offline, n.Imbalanced
	return f
}
