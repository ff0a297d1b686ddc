package controller

import (
	"time"

	"github.com/quorate/quorate/impl/internal/figures"
)

// Figures are the metrics that a controller derives from the log.
type Figures = figures.Figures

// BrokerState is a broker's state, numbered as in Kafka's BrokerRegistrationState.
type BrokerState = figures.BrokerState

// These are the states of a registered broker.
const (
	Fenced   BrokerState = 10
	Stopping BrokerState = 20
	Active   BrokerState = 30
)

// Figures returns the metrics of the applied state.
func (c *Controller) Figures() (f Figures) {
	f.Decisions, f.States = int(c.decisions.Load()), map[int32]BrokerState{}
	m := c.view()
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
