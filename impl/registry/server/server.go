// Package server is the HTTP API of a schema registry, as clients of registries speak it:
// subjects, versions, schemas by id, compatibility, deletion. Beside it are the paths of
// health, metrics and checkpoints, which are this registry's own.
package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/registry"
	"github.com/quorate/quorate/impl/registry/journal"
	"github.com/quorate/quorate/impl/registry/schema"
	"github.com/quorate/quorate/impl/registry/state"
	"github.com/quorate/quorate/impl/ssl"
)

// How large a request may be: that of a schema, and the record that it becomes, which one
// registry sends another.
const (
	maxBody   = 4 << 20
	maxRecord = 2 * maxBody
)

// Config of a server.
type Config struct {
	Registry *registry.Instance
	// Quorum is the journal, if it is one of ours: for the servers of its other nodes.
	Quorum *journal.KRaft
	// Gatherer of /metrics; nil: none.
	Gatherer prometheus.Gatherer
	// SuperUsers, if there are any, are the principals who may ask for anything, by the names of
	// their certificates as Kafka has them. Others may ask for health only.
	SuperUsers []string
	// Timeout of a write (30 s).
	Timeout time.Duration
}

// Server answers requests.
type Server struct {
	cfg      Config
	mux      *http.ServeMux
	requests *requests // nil: nobody counts

	parsing chan struct{} // holds a token for each schema that is being parsed

	mu     sync.Mutex
	parsed map[string]schema.Schema // by GUID, with those of what it refers to
	bytes  int                      // of their texts
}

// New makes a server.
func New(cfg Config) *Server {
	if cfg.Timeout == 0 {
		cfg.Timeout = 30 * time.Second
	}
	s := &Server{cfg: cfg, mux: http.NewServeMux(), parsed: map[string]schema.Schema{}, parsing: make(chan struct{}, runtime.GOMAXPROCS(0))}
	if r, ok := cfg.Gatherer.(prometheus.Registerer); ok {
		s.requests = newRequests(r)
	}
	for _, route := range Routes {
		s.mux.Handle(route.Method+" "+route.Path, s.serve(route))
	}
	s.own()
	return s
}

// ServeHTTP implements [http.Handler].
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if who := principal(r); len(s.cfg.SuperUsers) > 0 && !slices.Contains(s.cfg.SuperUsers, who) && !strings.HasPrefix(r.URL.Path, "/health/") {
		refusal(w, &state.Refusal{Code: 40301, Message: who + " is not authorized: add it with --super-user"})
		return
	}
	// A client may put a slash too many between the server and what it asks for, or at the end.
	// Between two others there is a name that it has not got.
	path := "/" + strings.Trim(r.URL.EscapedPath(), "/")
	if name, err := url.PathUnescape(path); err == nil && !strings.Contains(path, "//") {
		u := *r.URL
		u.Path, u.RawPath = name, path
		r = r.WithContext(r.Context())
		r.URL = &u
	} else {
		refusal(w, &state.Refusal{Code: http.StatusNotFound, Message: fmt.Sprintf("HTTP 404 Not Found: %s has an empty name", path)})
		return
	}
	limit := int64(maxBody)
	if strings.HasPrefix(path, "/internal/") {
		limit = maxRecord
	}
	r.Body = http.MaxBytesReader(w, r.Body, limit)
	h, pattern := s.mux.Handler(r)
	if pattern != "" {
		s.mux.ServeHTTP(w, r)
		return
	}
	// No route: clients read an error from JSON only.
	status := statusOnly{ResponseWriter: w, code: http.StatusNotFound}
	h.ServeHTTP(&status, r)
	refusal(w, &state.Refusal{Code: status.code, Message: fmt.Sprintf("HTTP %d %s: %s %s is not served", status.code, http.StatusText(status.code), r.Method, r.URL.Path)})
}

// principal returns the name of the client, in Kafka's form.
func principal(r *http.Request) string {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return node.Anonymous
	}
	return "User:" + ssl.DistinguishedName(r.TLS.VerifiedChains[0][0].RawSubject)
}

// statusOnly takes headers and the status of an answer, and neither sends it nor its text.
type statusOnly struct {
	http.ResponseWriter
	code int
}

func (s *statusOnly) WriteHeader(code int)        { s.code = code }
func (s *statusOnly) Write(b []byte) (int, error) { return len(b), nil }

// text is an answer that is not JSON of a value, but one already.
type text string

func answer(w http.ResponseWriter, code int, v any) {
	b := []byte(nil)
	if t, ok := v.(text); ok {
		b = []byte(t)
	} else {
		var err error
		if b, err = json.Marshal(v); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
	}
	w.Header().Set("Content-Type", "application/vnd.schemaregistry.v1+json")
	w.WriteHeader(code)
	_, _ = w.Write(b) // a client that has gone is told nothing
}

// refusal answers with an error, as clients of registries know them.
func refusal(w http.ResponseWriter, err error) (status int) {
	var r *state.Refusal
	var notLeader *journal.NotLeaderError
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &r):
	case errors.As(err, &tooLarge):
		r = &state.Refusal{Code: 41300, Message: fmt.Sprintf("The request exceeds the limit of %d bytes", tooLarge.Limit)}
	case errors.Is(err, journal.ErrTooLarge):
		r = &state.Refusal{Code: 41300, Message: "The schema was not registered: " + err.Error()}
	case errors.Is(err, registry.ErrUnknown):
		// It may yet happen: whoever asks again gets the same id for the same schema.
		r = &state.Refusal{Code: 50002, Message: "Outcome of the write is unknown: " + err.Error()}
	case errors.As(err, &notLeader):
		r = &state.Refusal{Code: 50003, Message: "The write was not made: " + err.Error()}
	case errors.Is(err, registry.ErrNotReady):
		r = &state.Refusal{Code: 50301, Message: err.Error()}
	default:
		slog.Error("request", "err", err)
		r = &state.Refusal{Code: 50001, Message: "Error in the backend data store: " + err.Error()}
	}
	status = r.Code / 100
	if r.Code < 1000 {
		status = r.Code
	}
	answer(w, status, map[string]any{"error_code": r.Code, "message": r.Message})
	return status
}

// serve answers a route. A write is answered when it is applied here, so that a client reads
// here what it wrote here.
func (s *Server) serve(route Route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		status := http.StatusOK
		ctx, cancel := s.timeout(r)
		defer cancel()
		v, err := any(nil), registry.ErrNotReady
		if s.cfg.Registry.IsReady() {
			v, err = route.answer(s, r.WithContext(ctx))
		}
		if err != nil {
			status = refusal(w, err)
		} else {
			answer(w, status, v)
		}
		s.requests.count(route, status, time.Since(began))
	}
}

func (s *Server) db() *state.DB { return s.cfg.Registry.DB() }

func (s *Server) timeout(r *http.Request) (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.Context(), s.cfg.Timeout)
}
