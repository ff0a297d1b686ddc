package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/quorate/quorate/impl/replicated"
)

// timeout is how long a request waits for a leader and a majority.
const timeout = 10 * time.Second

// status is an error with an HTTP status.
type status struct {
	code int
	text string
}

func (s status) Error() string { return s.text }

// routes returns the HTTP interface of a node.
func routes(n *replicated.Node, metrics prometheus.Gatherer, backups string) http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, serve func(context.Context, *http.Request) ([]byte, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), timeout)
			defer cancel()
			r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
			body, err := serve(ctx, r)
			if err != nil {
				http.Error(w, err.Error(), code(err))
				return
			}
			w.Header().Set("Content-Type", "application/octet-stream")
			w.Write(body)
		})
	}
	withID := func(change func(context.Context, int) error) func(context.Context, *http.Request) ([]byte, error) {
		return func(ctx context.Context, r *http.Request) ([]byte, error) {
			id, err := strconv.Atoi(r.PathValue("id"))
			if err != nil {
				return nil, status{http.StatusBadRequest, "the node id is not a number"}
			}
			return nil, change(ctx, id)
		}
	}

	handle("GET /keys/{key}", func(ctx context.Context, r *http.Request) ([]byte, error) {
		result, err := n.Query(ctx, []byte(r.PathValue("key")))
		if err == nil && len(result) == 0 {
			err = status{http.StatusNotFound, "no such key"}
		}
		return bytes.TrimPrefix(result, []byte("=")), err
	})
	// ?if=VALUE makes a write conditional. With the headers Session and Sequence, it is safe to repeat.
	write := func(ctx context.Context, r *http.Request) ([]byte, error) { return nil, write(ctx, n, r) }
	handle("PUT /keys/{key}", write)
	handle("DELETE /keys/{key}", write)
	handle("POST /sessions", func(ctx context.Context, _ *http.Request) ([]byte, error) {
		session, err := n.NewSession(ctx)
		return []byte(session), err
	})

	handle("GET /status", func(context.Context, *http.Request) ([]byte, error) { return json.Marshal(n.Status()) })
	handle("PUT /leader/{id}", withID(n.TransferLeadership))
	handle("DELETE /voters/{id}", withID(n.Remove))
	handle("POST /leave", func(ctx context.Context, _ *http.Request) ([]byte, error) { return nil, n.Leave(ctx) })
	handle("POST /snapshot", func(ctx context.Context, _ *http.Request) ([]byte, error) { return nil, n.Snapshot(ctx) })
	handle("PUT /backups/{name}", func(ctx context.Context, r *http.Request) ([]byte, error) {
		if !filepath.IsLocal(r.PathValue("name")) {
			return nil, status{http.StatusBadRequest, "the backup name must not point outside the backup directory"}
		}
		return nil, n.Backup(ctx, filepath.Join(backups, r.PathValue("name")))
	})
	mux.Handle("GET /metrics", promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}))
	return mux
}

func write(ctx context.Context, n *replicated.Node, r *http.Request) error {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		return status{http.StatusBadRequest, err.Error()}
	}
	c := command{Key: r.PathValue("key"), Value: value, Delete: r.Method == http.MethodDelete}
	old := r.URL.Query().Get("if")
	if r.URL.Query().Has("if") {
		c.If = &old
	}
	if !utf8.ValidString(c.Key) || !utf8.ValidString(old) { // JSON encoding would alter invalid UTF-8
		return status{http.StatusBadRequest, "the key and the condition must be UTF-8"}
	}
	encoded, err := json.Marshal(c)
	if err != nil {
		return err
	}
	var result []byte
	if session := r.Header.Get("Session"); session == "" {
		result, err = n.Apply(ctx, encoded)
	} else if seq, bad := strconv.ParseUint(r.Header.Get("Sequence"), 10, 64); bad != nil {
		err = status{http.StatusBadRequest, "the Session header requires a numeric Sequence header"}
	} else {
		result, err = n.ApplyOnce(ctx, replicated.Session(session), seq, encoded)
	}
	if err == nil && string(result) != done {
		return status{http.StatusConflict, "the key has a different value"}
	}
	return err
}

// code returns the HTTP status of an error.
func code(err error) int {
	var s status
	switch {
	case errors.As(err, &s):
		return s.code
	case errors.Is(err, replicated.ErrSession):
		return http.StatusGone
	case errors.Is(err, replicated.ErrUnknown): // the write may have happened
		return http.StatusGatewayTimeout
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, replicated.ErrStopped):
		return http.StatusServiceUnavailable
	}
	return http.StatusUnprocessableEntity
}
