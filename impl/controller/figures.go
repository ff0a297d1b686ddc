package controller

import (
	"maps"
	"time"

	"github.com/quorate/quorate/impl/image"
)

// Figures are what a controller has seen in the log, for metrics.
type Figures struct {
	// FencedBrokers and ActiveBrokers are how many are registered.
	FencedBrokers, ActiveBrokers int
	Topics, Partitions           int
	// Offline are the partitions that nobody leads, and Imbalanced those that another than the first
	// replica leads.
	Offline, Imbalanced int
	// Levels of features that are in use.
	Levels map[string]int16
	// StoppingBrokers have begun a controlled shutdown. They are fenced or active too.
	StoppingBrokers int
	// States of the brokers, and at a leader how long it has not heard of each.
	States   map[int32]BrokerState
	Silences map[int32]time.Duration
	// Decisions that were begun.
	Decisions int
	// Elections of partitions, since a snapshot was loaded.
	Elections image.Elections
}

// BrokerState has the numbers of Kafka's BrokerRegistrationState.
type BrokerState int

// States of a broker that is registered.
const (
	Fenced   BrokerState = 10
	Stopping BrokerState = 20
	Active   BrokerState = 30
)

// Figures are those of what is applied.
func (c *Controller) Figures() (f Figures) {
	f.Decisions, f.States = int(c.decisions.Load()), map[int32]BrokerState{}
	if t := c.term.Load(); t != nil {
		t.sessions.mu.Lock()
		c.mu.RLock()
		f.Silences = t.sessions.all.Silences(c.image, time.Now())
		c.mu.RUnlock()
		t.sessions.mu.Unlock()
	}
	c.mu.RLock()
	defer c.mu.RUnlock()
	f.Levels, f.Elections = maps.Clone(c.image.Features), c.image.Elections
	for id, b := range c.image.Brokers {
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
	for range c.image.Topics() {
		f.Topics++
	}
	for p := range c.image.Partitions() {
		f.Partitions++
		if p.Leader == image.NoLeader {
			f.Offline++
		}
		if p.Leader != p.Replicas[0] {
			f.Imbalanced++
		}
	}
	return f
}
