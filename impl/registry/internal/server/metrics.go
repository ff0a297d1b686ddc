package server

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// requests holds the request metrics.
type requests struct {
	total   *prometheus.CounterVec
	seconds *prometheus.HistogramVec
}

func newRequests(r prometheus.Registerer) *requests {
	q := &requests{
		total: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "registry_requests_total", Help: "Requests of the API, by route and status.",
		}, []string{"method", "route", "status"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "registry_request_seconds", Help: "How long requests of the API took, by route.",
		}, []string{"method", "route"}),
	}
	r.MustRegister(q.total, q.seconds)
	return q
}

func (q *requests) count(r Route, status int, took time.Duration) {
	if q == nil {
		return
	}
	q.total.WithLabelValues(r.Method, r.Path, strconv.Itoa(status)).Inc()
	q.seconds.WithLabelValues(r.Method, r.Path).Observe(took.Seconds())
}
