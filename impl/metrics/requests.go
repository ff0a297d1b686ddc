package metrics

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/wire"
)

// requestMetrics count the responses of a node by request type.
type requestMetrics struct {
	durations *prometheus.HistogramVec
	errors    *prometheus.CounterVec
}

func newRequestMetrics() requestMetrics {
	return requestMetrics{
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "quorate_request_duration_seconds", Help: "Time from a decoded request to its response. For Fetch it includes the wait for new records.",
			Buckets: prometheus.ExponentialBuckets(0.00025, 4, 9),
		}, []string{"request"}),
		errors: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "quorate_request_errors_total", Help: "Responses with an error, by their first error.",
		}, []string{"request", "error"}),
	}
}

// kafkaSpelling turns kmsg's names of requests into Kafka's.
var kafkaSpelling = strings.NewReplacer("ACLs", "Acls", "SASL", "Sasl", "SCRAM", "Scram", "IDs", "Ids", "AlterPartitionAssignments", "AlterPartitionReassignments")

var requestNames = func() (names [kmsg.MaxKey + 1]string) {
	for key := range names {
		names[key] = kafkaSpelling.Replace(kmsg.NameForKey(int16(key)))
	}
	return names
}()

// Answered records a response. It is for node.Config.Answered.
func (t *Tracker) Answered(api wire.API, code int16, took time.Duration) {
	if api < 0 || int(api) >= len(requestNames) {
		return
	}
	t.requests.durations.WithLabelValues(requestNames[api]).Observe(took.Seconds())
	if code != 0 {
		t.requests.errors.WithLabelValues(requestNames[api], kerr.TypedErrorForCode(code).Message).Inc()
	}
}
