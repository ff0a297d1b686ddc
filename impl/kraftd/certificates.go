package kraftd

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"time"

	"github.com/quorate/quorate/impl/ssl"
)

// Open connections outlive a certificate, so nothing fails until the next restart or election. This file warns earlier.

const (
	// certificateCheck is how often the certificates are looked at, and certificateReminder how often a warning is repeated.
	certificateCheck    = time.Second
	certificateReminder = 24 * time.Hour
	// causeCertificate is the name under which quorate doctor reports an expired certificate.
	causeCertificate = "certificate"
)

// keys returns the keys of the listeners that use TLS, by name.
func (o *options) keys() map[string]*ssl.TLS {
	keys := map[string]*ssl.TLS{}
	if o.node.TLS != nil {
		keys[o.node.ListenerName] = o.node.TLS
	}
	for _, l := range o.node.Listeners {
		if l.TLS != nil {
			keys[l.Name] = l.TLS
		}
	}
	return keys
}

// certificateWatch logs the state of the certificate that expires first.
type certificateWatch struct {
	keys map[string]*ssl.TLS
	log  *slog.Logger
	// warned is the certificate of the last warning, or nil.
	warned   *x509.Certificate
	warnedAt time.Time
	expired  bool
}

// run checks the certificates until stopped is closed.
func (w *certificateWatch) run(stopped <-chan struct{}) {
	tick := time.NewTicker(certificateCheck)
	defer tick.Stop()
	for {
		select {
		case <-stopped:
			return
		case now := <-tick.C:
			w.check(now)
		}
	}
}

func (w *certificateWatch) check(now time.Time) {
	var first *x509.Certificate
	var listener string
	for name, keys := range w.keys {
		c := keys.FirstToExpire()
		if c != nil && (first == nil || c.NotAfter.Before(first.NotAfter) || c.NotAfter.Equal(first.NotAfter) && name < listener) {
			first, listener = c, name
		}
	}
	if first == nil {
		return
	}
	left := first.NotAfter.Sub(now)
	expired := left < 0
	if w.expired && !expired {
		w.log.Info("the node has recovered", "cause", causeCertificate)
	}
	if w.warned != nil && left > ssl.ExpiryNotice {
		w.warned = nil
		w.log.Info("the certificates were renewed")
	}
	known := first.Equal(w.warned) && expired == w.expired && now.Sub(w.warnedAt) < certificateReminder
	w.expired = expired
	if known || left > ssl.ExpiryNotice {
		return
	}
	w.warned, w.warnedAt = first, now
	subject, until := ssl.DistinguishedName(first.RawSubject), first.NotAfter.UTC().Format(time.RFC3339)
	if expired {
		why := fmt.Sprintf("the certificate %s of listener %s expired at %s, so new connections fail", subject, listener, until)
		w.log.Warn("the node is impaired", "cause", causeCertificate, "why", why)
	} else {
		w.log.Warn("a certificate expires soon", "listener", listener, "subject", subject, "until", until, "left", left.Round(time.Second).String())
	}
}
