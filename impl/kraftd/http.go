package kraftd

import (
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/metrics"
)

// serveHTTP serves the metrics listener until stop is called.
func (o *options) serveHTTP(h http.Handler) (addr net.Addr, stop func(), err error) {
	l, err := o.host().Listen(o.metrics)
	if err != nil {
		return nil, nil, fmt.Errorf("metrics: %w", err)
	}
	server := &http.Server{Handler: h, ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second}
	go server.Serve(l)
	return l.Addr(), func() {
		server.Close()
		l.Close() // Serve may not have begun yet
	}, nil
}

// runningHandler serves the metrics and probes of a node. voter is nil until the node has started.
func (o *options) runningHandler(tracker *metrics.Tracker, voter *atomic.Pointer[membership]) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", metrics.Handler(tracker, o.stuck()))
	mux.HandleFunc("GET /debug/pprof/{name...}", o.serveProfile)
	mux.HandleFunc("GET "+VoterPath, func(w http.ResponseWriter, q *http.Request) {
		if m := voter.Load(); m != nil {
			m.ServeHTTP(w, q)
		} else {
			http.Error(w, fmt.Sprintf("node %d starts", o.node.ID), http.StatusServiceUnavailable)
		}
	})
	return mux
}

// waitingHandler serves the metrics and probes of an empty node. It is alive, since a restart would not help it.
func (o *options) waitingHandler(waitsFor *atomic.Pointer[string]) http.Handler {
	tracker := metrics.NewTracker(core.ReplicaKey{ID: o.node.ID}, nil)
	tracker.SetNotVoting(true)
	return o.absentHandler(tracker, func() string { return "has an empty directory, and is waiting for " + *waitsFor.Load() })
}

// absentHandler serves the metrics and probes of a process whose replica cannot start yet, for the given reason.
func (o *options) absentHandler(tracker *metrics.Tracker, reason func() string) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", metrics.Handler(tracker, 0))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	for _, path := range []string{"/readyz", VoterPath} {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, fmt.Sprintf("node %d %s", o.node.ID, reason()), http.StatusServiceUnavailable)
		})
	}
	return mux
}
