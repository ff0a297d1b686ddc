package kraftd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
)

// recorder starts and stops a node's trace recording over HTTP:
//
//	GET    /trace           the file and the number of events, as JSON
//	POST   /trace?run=NAME  begins, in a directory of that name
//	DELETE /trace           ends
//
// It serves only local clients, and rejects cross-origin browser requests. A marker file makes a recording continue
// after a restart.
type recorder struct {
	dir  string // quorate.trace.dir; if empty, recording is disabled
	node atomic.Pointer[node.Node]
	cfg  *node.Config
}

// switchTimeout bounds how long a recording may take to begin.
const switchTimeout = 8 * time.Second

var runName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)

func (r *recorder) file(run string) string {
	return filepath.Join(r.dir, run, fmt.Sprintf("node-%d.events", r.cfg.ID))
}

// on returns the marker file, which holds the name of the current run.
func (r *recorder) on() string { return filepath.Join(r.dir, fmt.Sprintf("node-%d.on", r.cfg.ID)) }

// resume continues the recording of the previous process.
func (r *recorder) resume() error {
	if r.dir == "" || r.cfg.Trace != "" {
		return nil
	}
	b, err := fs.ReadFile(r.fsys(), r.on())
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	run := strings.TrimSpace(string(b))
	if !runName.MatchString(run) {
		return fmt.Errorf("%s: %q is not a valid run name", r.on(), run)
	}
	r.cfg.Trace, r.cfg.TraceOptional = r.file(run), true
	return nil
}

// handler serves /trace, and passes other requests to next.
func (r *recorder) handler(next http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/trace", r.serve)
	mux.Handle("/", next)
	return http.NewCrossOriginProtection().Handler(mux)
}

func (r *recorder) serve(w http.ResponseWriter, q *http.Request) {
	host, _, err := net.SplitHostPort(q.RemoteAddr)
	if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
		http.Error(w, "only requests from this machine are allowed", http.StatusForbidden)
		return
	}
	n := r.node.Load()
	if n == nil {
		http.Error(w, "the node is starting", http.StatusServiceUnavailable)
		return
	}
	switch q.Method {
	case http.MethodGet:
	case http.MethodPost:
		err = r.begin(q.Context(), n, q.FormValue("run"))
	case http.MethodDelete:
		if err = n.StopTrace(); !errors.Is(err, node.ErrStopped) && r.dir != "" {
			if gone := r.fsys().Remove(r.on()); gone != nil && !errors.Is(gone, os.ErrNotExist) {
				err = errors.Join(err, gone)
			}
		}
	default:
		w.Header().Set("Allow", "GET, POST, DELETE")
		http.Error(w, "GET, POST or DELETE", http.StatusMethodNotAllowed)
		return
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	file, events := n.Tracing()
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(struct {
		File   string `json:"file"`
		Events int64  `json:"events"`
	}{file, events})
}

// begin starts a recording in a new file.
func (r *recorder) begin(ctx context.Context, n *node.Node, run string) error {
	switch {
	case r.dir == "":
		return errors.New("quorate.trace.dir is not set")
	case !runName.MatchString(run):
		return fmt.Errorf("invalid run name %q: want up to 100 letters, digits, dots, underscores and hyphens", run)
	}
	if file, _ := n.Tracing(); file != "" {
		return fmt.Errorf("%w: %s", node.ErrTracing, file)
	}
	file := r.file(run)
	if err := fs.MkdirAll(r.fsys(), filepath.Dir(file)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	if err := n.StartTrace(ctx, file); err != nil {
		return err
	}
	return fs.WriteFile(r.fsys(), r.on(), []byte(run+"\n"))
}

func (r *recorder) fsys() fs.FS { return r.cfg.Host.OrOS().FS }
