package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/snapshot"
)

// service is a node's process. It is the node's machine, and can stall that or lose its messages on request.
type service struct {
	*store
	node    *replicated.Node
	addrs   []string
	stalled atomic.Bool
	blocked sync.Map // has the addresses to which writes are lost
}

// serve runs a node until it fails.
func serve(id int, dir, web string, addrs []string) (err error) {
	s := &service{addrs: addrs}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if s.store, err = openStore(filepath.Join(dir, "db"), "NORMAL"); err != nil {
		return err
	}
	cfg := replicated.Config{ID: id, Dir: filepath.Join(dir, "node"), Addr: addrs[id], Machine: s, Bootstrap: true, Join: addrs, Dial: s.dial}
	if len(addrs) > 1 { // keep so little log that a node needs the leader's state after a few seconds
		cfg.SnapshotBytes = 200 << 10
		cfg.Tune = func(c *node.Config) { c.Retention = snapshot.Retention{MaxBytes: 300 << 10, MaxMs: -1} }
	}
	if s.node, err = replicated.Open(context.Background(), cfg); err != nil {
		return err
	}
	failed := make(chan error, 1)
	go func() { failed <- http.ListenAndServe(web, s) }()
	select {
	case err := <-failed:
		return err
	case <-s.node.Done():
		return errors.Join(replicated.ErrStopped, s.node.Err())
	}
}

func (s *service) ApplyBatch(indexes []int64, commands [][]byte) ([][]byte, error) {
	for s.stalled.Load() {
		time.Sleep(10 * time.Millisecond)
	}
	return s.store.ApplyBatch(indexes, commands)
}

func (s *service) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	return lossyConn{conn, addr, &s.blocked}, nil
}

type lossyConn struct {
	net.Conn
	addr    string
	blocked *sync.Map
}

func (c lossyConn) Write(b []byte) (int, error) {
	if _, blocked := c.blocked.Load(c.addr); blocked {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func (s *service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	result, err := s.handle(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Write(result)
}

func (s *service) handle(r *http.Request) ([]byte, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	ctx, query := r.Context(), r.URL.Query()
	n, _ := strconv.Atoi(query.Get("n")) // 0 if the request has no number
	switch r.URL.Path {
	case "/session":
		session, err := s.node.NewSession(ctx)
		return []byte(session), err
	case "/apply":
		return s.node.ApplyOnce(ctx, replicated.Session(query.Get("session")), uint64(n), body)
	case "/query":
		return s.node.Query(ctx, body)
	case "/leader":
		return []byte(strconv.Itoa(s.node.Status().Leader)), nil
	case "/remove":
		return nil, s.node.Remove(ctx, n)
	case "/stall":
		s.stalled.Store(true)
	case "/block":
		s.blocked.Store(s.addrs[n], true)
	case "/heal":
		s.stalled.Store(false)
		s.blocked.Clear()
	default:
		return nil, errors.ErrUnsupported
	}
	return nil, nil
}
