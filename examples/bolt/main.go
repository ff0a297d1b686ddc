// Command bolt is a replicated key-value store whose state is in a bbolt file. store.go is its state machine. It is a module of
// its own, so that programs which import Quorate do not depend on bbolt.
//
//	all=127.0.0.1:7071,127.0.0.1:7072,127.0.0.1:7073
//	bolt -id 1 -dir d1 -addr 127.0.0.1:7071 -http 127.0.0.1:8081 -join $all -bootstrap
//
// Start the other two nodes likewise, and leave -bootstrap out at later starts. The HTTP interface has no authentication:
//
//	PUT /keys/KEY      sets a key to the body, and returns its former value
//	GET /keys/KEY      returns the value
//	PUT /backups/NAME  writes a backup for -restore to DIR/backups/NAME
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/bbolt"

	"github.com/quorate/quorate/impl/replicated"
)

const (
	callTimeout, backupTimeout = 10 * time.Second, time.Hour
	maxValueBytes              = 1 << 20
)

// service is the configuration of one process.
type service struct {
	node replicated.Config
	// dir holds the database and the node's directory, which belong together.
	dir     string
	options bbolt.Options
}

func main() {
	// Writes wait for open snapshots whenever bbolt must map more of its file, so it maps much from the start.
	s := service{options: bbolt.Options{Timeout: time.Second, InitialMmapSize: 1 << 30}}
	flag.IntVar(&s.node.ID, "id", 1, "id of this node")
	flag.StringVar(&s.dir, "dir", "data", "directory for the database and the log")
	flag.StringVar(&s.node.Addr, "addr", "127.0.0.1:7071", "host:port for the other nodes")
	join := flag.String("join", "", "comma-separated `addresses` of all nodes")
	flag.BoolVar(&s.node.Bootstrap, "bootstrap", false, "create a cluster if all those nodes are empty")
	flag.StringVar(&s.node.Restore, "restore", "", "create a cluster from this `backup`")
	clients := flag.String("http", "127.0.0.1:8081", "host:port for clients")
	flag.Parse()
	s.node.Join = strings.FieldsFunc(*join, func(r rune) bool { return r == ',' })

	listener, err := net.Listen("tcp", *clients)
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err = s.run(ctx, listener)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

// run serves until the context ends or the node stops.
func (s service) run(ctx context.Context, clients net.Listener) error {
	defer clients.Close()
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	machine, err := openStore(filepath.Join(s.dir, "state.db"), &s.options)
	if err != nil {
		return err
	}
	s.node.Dir, s.node.Machine = filepath.Join(s.dir, "node"), machine
	n, err := replicated.Open(ctx, s.node)
	if err != nil {
		return err // the machine may still be in a call, so its file stays open until the process ends
	}
	server := &http.Server{Handler: s.routes(n), ReadHeaderTimeout: callTimeout}
	go server.Serve(clients)
	defer server.Close()
	select {
	case <-ctx.Done():
	case <-n.Done():
	}
	if err := n.Close(); err != nil {
		return err
	}
	return machine.Close() // no method runs any more, even for requests that are still open
}

func (s service) routes(n *replicated.Node) http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, timeout time.Duration, call func(context.Context, *http.Request) ([]byte, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), timeout)
			defer cancel()
			result, err := call(ctx, r)
			respond(w, result, err)
		})
	}
	handle("GET /keys/{key}", callTimeout, func(ctx context.Context, r *http.Request) ([]byte, error) {
		return n.Query(ctx, []byte(r.PathValue("key")))
	})
	handle("PUT /keys/{key}", callTimeout, func(ctx context.Context, r *http.Request) ([]byte, error) {
		value, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, maxValueBytes))
		if err != nil {
			return append([]byte{failed}, err.Error()...), nil
		}
		encoded, _ := json.Marshal(command{Key: []byte(r.PathValue("key")), Value: value}) // bytes cannot fail
		result, err := n.Apply(ctx, encoded)
		if err == nil && result[0] == missing {
			result = []byte{found}
		}
		return result, err
	})
	handle("PUT /backups/{name}", backupTimeout, func(ctx context.Context, r *http.Request) ([]byte, error) {
		name := r.PathValue("name")
		if !filepath.IsLocal(name) {
			return append([]byte{failed}, "the name leads out of the directory"...), nil
		}
		return []byte{found}, n.Backup(ctx, filepath.Join(s.dir, "backups", name))
	})
	return mux
}

func respond(w http.ResponseWriter, result []byte, err error) {
	switch {
	case errors.Is(err, replicated.ErrUnknown): // a retry could execute the command twice
		http.Error(w, err.Error(), http.StatusGatewayTimeout)
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case result[0] == missing:
		http.Error(w, "no such key", http.StatusNotFound)
	case result[0] == failed:
		http.Error(w, string(result[1:]), http.StatusBadRequest)
	default:
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Write(result[1:])
	}
}
