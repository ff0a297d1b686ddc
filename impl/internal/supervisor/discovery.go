package supervisor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/traces/event/setup"
)

// A node without a cluster id cannot tell two clusters apart, so it stores no record and acknowledges none. It reads a
// leader's committed records until it finds the id (KIP-1262), and only then becomes a replica. spec/clusterid/scan.go
// specifies this.

// Discovery describes where a node looks for its cluster id.
type Discovery struct {
	// Addrs are the addresses to ask, for at most Timeout.
	Addrs   []string
	Timeout time.Duration
	// Remedy is the advice for a cluster whose log has no id.
	Remedy string
	// Record receives the batches that the result depends on.
	Record func(setup.Event)
}

// remindEvery is the least time between two log lines about the same wait.
const remindEvery = 5 * time.Second

// discoverer is one wait for a cluster id.
type discoverer struct {
	Discovery
	s           *Supervisor
	cfg         node.Config
	connections int
	failures    map[string]error // the last of each configured address
	timeouts    map[string]int   // by address
	// leader is the address that is being read, or "". lacksID is set once all of its committed records were read.
	leader  string
	lacksID bool
	logged  time.Time
}

// Discover returns the cluster id that a leader has committed. Unless ctx has ended, an error explains the timeout. Only
// Prepare may call it.
func (s *Supervisor) Discover(ctx context.Context, c Discovery) (string, error) {
	d := &discoverer{Discovery: c, s: s, cfg: s.cfg, failures: map[string]error{}, timeouts: map[string]int{}}
	d.cfg.ClusterID, d.cfg.Core = "", d.cfg.Core.WithTimes()
	limited, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	d.report()
	for limited.Err() == nil {
		if id := d.round(limited); id != "" {
			return id, nil
		}
		select {
		case <-time.After(pollEvery):
		case <-limited.Done():
		}
	}
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case d.lacksID:
		return "", fmt.Errorf("the log of %s has no cluster id after %v: %s", d.leader, c.Timeout, c.Remedy)
	case d.leader != "":
		return "", fmt.Errorf("timed out after %v, while reading the log of %s: raise the timeout, or %s", c.Timeout, d.leader, c.Remedy)
	}
	return "", fmt.Errorf("timed out after %v: %s", c.Timeout, d.obstacle())
}

// round asks each address once, in the order in which they respond, so that a silent one delays no other. It returns the
// id, or "".
func (d *discoverer) round(ctx context.Context) string {
	type response struct {
		addr string
		err  error
	}
	var dialing sync.WaitGroup
	defer dialing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	responses := make(chan response, len(d.Addrs))
	for _, addr := range d.Addrs {
		dialing.Go(func() {
			conn, err := node.DialPeer(ctx, d.cfg, addr)
			if err == nil {
				conn.Close()
			}
			responses <- response{addr, err}
		})
	}
	for range d.Addrs {
		r, id := <-responses, ""
		if r.err == nil {
			id, r.err = d.ask(ctx, r.addr)
		}
		if r.err == nil || ctx.Err() != nil { // an error then only shows that ctx has ended
			return id
		}
		d.failures[r.addr], d.leader, d.lacksID = r.err, "", false
		d.report()
	}
	return ""
}

// ask scans the log at a configured address, or that of the leader which is named there.
func (d *discoverer) ask(ctx context.Context, addr string) (id string, err error) {
	id, leader, err := d.scan(ctx, addr)
	if redirects := leader != "" && leader != addr && d.leader == ""; !redirects {
		return id, err
	}
	if id, _, err = d.scan(ctx, leader); err != nil {
		return "", fmt.Errorf("its leader at %s: %w", leader, err)
	}
	return id, nil
}

// scan reads over one connection. Nothing carries over to the next, which may lead to another cluster. It names a leader
// only with an error.
func (d *discoverer) scan(ctx context.Context, addr string) (id, leader string, err error) {
	d.connections++
	r := &idReader{node: d.cfg.ID, connection: d.connections, record: d.Record}
	r.progress = func(lacksID bool) {
		if d.leader != addr || lacksID && !d.lacksID {
			d.leader, d.lacksID = addr, lacksID
			d.report()
		}
	}
	cfg := d.cfg
	cfg.Core.RequestTimeout <<= d.timeouts[addr] // the link may be too slow for a full response
	leader, err = node.Scan(ctx, cfg, addr, r)
	if errors.Is(err, copies.ErrNoResponse) {
		d.timeouts[addr]++
	}
	if err != nil {
		return "", leader, err
	}
	return r.settled.id, "", nil
}

// obstacle returns why the node has no id yet.
func (d *discoverer) obstacle() string {
	addrs := strings.Join(d.Addrs, ", ")
	switch {
	case d.lacksID:
		return fmt.Sprintf("the log of %s has no cluster id: %s", d.leader, d.Remedy)
	case d.leader != "":
		return "reading the log of " + d.leader
	case len(d.failures) == 0:
		return "asking " + addrs
	}
	text := fmt.Sprintf("none of %s responded as the leader of a quorum that this node can join", addrs)
	for _, addr := range slices.Sorted(maps.Keys(d.failures)) {
		text += fmt.Sprintf("; %s: %v", addr, d.failures[addr])
	}
	return text
}

// report shows a new obstacle in the status and in the log.
func (d *discoverer) report() {
	why := "is waiting for its cluster id: " + d.obstacle()
	d.s.report(Status{Why: why})
	switch {
	case d.lacksID: // only an operator can end this wait
		d.s.log.Warn(why)
	case time.Since(d.logged) >= remindEvery:
		d.logged = time.Now()
		d.s.log.Info(why)
	}
}
