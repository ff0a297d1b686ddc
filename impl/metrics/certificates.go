package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/impl/ssl"
)

var certificateExpiry = prometheus.NewDesc("quorate_certificate_expiry_timestamp_seconds",
	"When the listener's certificate, or an authority above it, expires, in seconds since 1970.", []string{"listener"}, nil)

// WatchCertificates sets the keys of the listeners that use TLS, by name.
func (t *Tracker) WatchCertificates(keys map[string]*ssl.TLS) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.keys = keys
}

// collectCertificates holds no lock while it looks at the stores, whose files may be slow.
func (t *Tracker) collectCertificates(c chan<- prometheus.Metric) {
	t.mu.Lock()
	all := t.keys
	t.mu.Unlock()
	for listener, keys := range all {
		if first := keys.FirstToExpire(); first != nil {
			c <- prometheus.MustNewConstMetric(certificateExpiry, prometheus.GaugeValue, float64(first.NotAfter.Unix()), listener)
		}
	}
}
