// Command kv is a replicated key-value store with an HTTP interface, built on impl/replicated. Every node
// serves every request. docs/embedding.md walks through it.
//
//	all=127.0.0.1:7071,127.0.0.1:7072,127.0.0.1:7073
//	kv -id 1 -dir d1 -addr 127.0.0.1:7071 -http 127.0.0.1:8081 -join $all -bootstrap
//	kv -id 2 -dir d2 -addr 127.0.0.1:7072 -http 127.0.0.1:8082 -join $all -bootstrap
//	kv -id 3 -dir d3 -addr 127.0.0.1:7073 -http 127.0.0.1:8083 -join $all -bootstrap
//	curl -X PUT 127.0.0.1:8082/keys/colour -d red
//
// Leave -bootstrap out once the cluster exists. Without -join, it would create a second cluster after the loss of a disk.
//
// http.go lists the routes. It has no authentication.
package main

import (
	"context"
	"errors"
	"flag"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/quorate/quorate/impl/replicated"
)

func main() {
	var cfg replicated.Config
	flag.IntVar(&cfg.ID, "id", 1, "id of this node")
	flag.StringVar(&cfg.Dir, "dir", "", "directory for this node's files")
	flag.StringVar(&cfg.Addr, "addr", "127.0.0.1:7071", "host:port at which the other nodes reach this node")
	flag.BoolVar(&cfg.Bootstrap, "bootstrap", false, "create a cluster if all nodes of -join are empty, or at once without -join")
	flag.Func("join", "join the cluster of these comma-separated `addresses`", func(s string) error {
		cfg.Join = strings.Split(s, ",")
		return nil
	})
	flag.StringVar(&cfg.Restore, "restore", "", "create a cluster from the backup in this `directory`")
	addr := flag.String("http", "127.0.0.1:8081", "host:port of the HTTP interface")
	backups := flag.String("backups", "backups", "`directory` for backups")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, cfg, *addr, *backups); err != nil {
		slog.Error("kv failed", "error", err)
		os.Exit(1)
	}
}

// run serves until the context ends or the node stops.
func run(ctx context.Context, cfg replicated.Config, addr, backups string) error {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	defer listener.Close()
	registry := prometheus.NewRegistry()
	cfg.Machine, cfg.Metrics = newStore(), registry
	joining, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	n, err := replicated.Open(joining, cfg)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: routes(n, registry, backups), ReadHeaderTimeout: timeout}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	select {
	case <-ctx.Done():
	case <-n.Done():
	case err = <-served:
	}
	draining, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return errors.Join(err, server.Shutdown(draining), n.Close())
}
