package metrics

import (
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/quorate/quorate/impl/metadata"
)

var (
	stoppingBrokers   = controllerOf("ControlledShutdownBrokerCount", "Brokers that have begun a controlled shutdown, and have not registered since.")
	brokerState       = controllerOf("BrokerRegistrationState", "10 if a broker is fenced, 20 if it is shutting down, otherwise 30.", "broker")
	brokerSilence     = controllerOf("TimeSinceLastHeartbeatReceivedMs", "Milliseconds since the leader last heard from a broker, capped at the session timeout.", "broker")
	operationsStarted = controllerOf("EventQueueOperationsStartedCount", "Controller operations started since the node started.")
	uncleanElections  = meterOf("UncleanLeaderElections", "Partition leaders elected from outside the ISR and ELR.")
	electionsFromELR  = meterOf("ElectionFromEligibleLeaderReplicas", "Partition leaders elected from the ELR.")
)

// meterOf describes the count of a meter in Kafka's ControllerStats. The meter's name ends in PerSec.
func meterOf(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("kafka_controller_controllerstats_"+strings.ToLower(name)+"_total", help, nil, nil)
}

// eventTimes returns a histogram of Kafka's ControllerEventManager, with the same quantiles.
func eventTimes(name, help string) prometheus.Summary {
	return prometheus.NewSummary(prometheus.SummaryOpts{
		Name: "kafka_controller_controllereventmanager_" + strings.ToLower(name), Help: help, MaxAge: 2 * sampleTime, AgeBuckets: 2,
		Objectives: map[float64]float64{0.5: 0.05, 0.75: 0.02, 0.95: 0.005, 0.98: 0.002, 0.99: 0.001, 0.999: 0.0001},
	})
}

// Decided records the times of a decision, as a controller reports them.
func (t *Tracker) Decided(waited, took time.Duration) {
	t.waited.Observe(1000 * waited.Seconds())
	t.took.Observe(1000 * took.Seconds())
}

// collectController collects the controller's metrics without holding a lock, since the controller may be busy and
// the replica must not wait for it.
func (t *Tracker) collectController(c chan<- prometheus.Metric) {
	t.mu.Lock()
	figures := t.figures
	t.mu.Unlock()
	if figures == nil {
		return
	}
	f := figures()
	gauge := func(d *prometheus.Desc, v int, labels ...string) {
		c <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(v), labels...)
	}
	gauge(fencedBrokers, f.FencedBrokers)
	gauge(activeBrokers, f.ActiveBrokers)
	gauge(stoppingBrokers, f.StoppingBrokers)
	for id, state := range f.States {
		gauge(brokerState, int(state), strconv.Itoa(int(id)))
	}
	for id, silence := range f.Silences {
		gauge(brokerSilence, int(silence.Milliseconds()), strconv.Itoa(int(id)))
	}
	gauge(topicCount, f.Topics)
	gauge(partitionCount, f.Partitions)
	gauge(offlinePartitions, f.Offline)
	gauge(imbalanced, f.Imbalanced)
	gauge(currentVersion, int(f.Levels[metadata.VersionFeature]))
	for name, level := range f.Levels {
		gauge(finalizedLevel, int(level), camel(name))
	}
	gauge(operationsStarted, f.Decisions)
	c <- prometheus.MustNewConstMetric(uncleanElections, prometheus.CounterValue, float64(f.Elections.Unclean))
	c <- prometheus.MustNewConstMetric(electionsFromELR, prometheus.CounterValue, float64(f.Elections.FromELR))
	c <- t.waited
	c <- t.took
}
