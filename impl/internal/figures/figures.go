// Package figures defines the metrics of a controller, so that package metrics does not depend on the controller.
package figures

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
