package kraftd

import (
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/supervisor"
	"github.com/quorate/quorate/impl/metrics"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/node/host"
)

const profilesRoute = "GET /debug/pprof/{name...}"

// httpServer serves the metrics listener, with one handler after the other, until the process ends.
type httpServer struct {
	host     *host.Host
	addr     string // empty if there is no such listener
	handler  atomic.Pointer[http.Handler]
	listener net.Listener // nil until the first handler is shown
	server   *http.Server
	failures int // to open the listener
}

func (s *httpServer) show(h http.Handler) (err error) {
	s.handler.Store(&h)
	if s.addr == "" || s.listener != nil {
		return nil
	}
	listener, err := s.host.Listen(s.addr)
	if err != nil {
		s.failures++
		return fmt.Errorf("metrics: %w", err)
	}
	s.listener, s.server = listener, &http.Server{Handler: s, ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second}
	go s.server.Serve(listener)
	return nil
}

func (s *httpServer) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	(*s.handler.Load()).ServeHTTP(w, q)
}

func (s *httpServer) close() {
	if s.listener != nil {
		s.server.Close()
		s.listener.Close() // Serve may not have begun yet
	}
}

// newTracker returns a tracker that continues the count of this process's repairs.
func (p *program) newTracker(self core.ReplicaKey, voters []node.Voter) *metrics.Tracker {
	tracker := metrics.NewTracker(self, voters)
	tracker.WatchCertificates(p.keys())
	tracker.WatchRepairs(p.supervisor.Repairs)
	return tracker
}

// showNode serves the metrics and probes of the running node.
func (p *program) showNode() {
	mux := http.NewServeMux()
	mux.Handle("/", metrics.Handler(p.tracker, p.stuck()))
	mux.HandleFunc(profilesRoute, p.serveProfile)
	mux.Handle("GET "+VoterPath, p.member)
	p.http.show(p.record.handler(mux)) // Prepare has opened the listener
}

// showAbsence serves the metrics and probes of a process without a replica. It is alive, since a restart would not help it.
func (p *program) showAbsence(s supervisor.Status) error {
	if p.metrics == "" {
		return nil
	}
	tracker := p.newTracker(core.ReplicaKey{ID: p.node.ID}, nil)
	tracker.SetNotVoting(s.Empty)
	tracker.SetImpaired(s.Impairment)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, q *http.Request) { metrics.Handler(tracker, 0).ServeHTTP(w, q) })
	mux.HandleFunc(profilesRoute, p.serveProfile)
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	id := p.node.ID
	for _, path := range []string{"GET /readyz", "GET " + VoterPath, "/trace"} {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, fmt.Sprintf("node %d %s", id, s.Why), http.StatusServiceUnavailable)
		})
	}
	return p.http.show(mux)
}
