package starts

// This file begins to record a quorum that is already running.

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"path"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/simulation/simhost"
	"github.com/quorate/quorate/spec/clusterid"
)

const httpPort = ":9404"

// recordOnDemand returns a script that begins to record a quorum which has long been running. The
// validator must accept the recording, which continues through a restart of the leader.
func recordOnDemand(newVoters func(*Trial) []*node) func(*Trial) {
	return func(t *Trial) {
		voters := newVoters(t)
		for _, n := range voters {
			delete(n.settings, traceKey)
			n.settings["quorate.trace.dir"] = simhost.SharedDir
			n.settings["quorate.metrics.listener"] = httpPort
			n.settings.LogBytes(1 << 10)
			t.must(n.format(clusterid.OfA))
			n.start()
		}
		t.awaitRegistered(voters...)
		t.writeUntilTrimmed(t.leader())

		begin := "POST /trace?run=" + path.Base(RecordingDir)
		for _, n := range voters {
			n.expectStatus(n.Name, begin, http.StatusForbidden)
			n.expectStatus(loopback, "POST /trace?run=../up", http.StatusConflict)
			n.expectStatus(loopback, "PUT /trace", http.StatusMethodNotAllowed)
			n.expectStatus(loopback, begin, http.StatusOK)
			n.expectStatus(loopback, begin, http.StatusConflict)
			t.write()
		}
		former := t.leader()
		former.stop()
		former.start()
		t.awaitRegistered(former)
		t.write()
		former.expectStatus(loopback, begin, http.StatusConflict) // it has resumed
		for _, n := range voters {
			n.expectStatus(loopback, "DELETE /trace", http.StatusOK)
			recorded := fs.Exists(t.World.Shared, fmt.Sprintf("%s/node-%d.events", RecordingDir, n.id))
			t.require(recorded, "node %d has recorded nothing", n.id)
		}
	}
}

const loopback = "127.0.0.1"

// expectStatus sends a request to the node's HTTP port from its own computer, by one of that computer's addresses.
func (n *node) expectStatus(host, request string, want int) {
	p := n.t.Start(n.Computer)
	defer p.Kill()
	n.t.must(n.t.Call(0, func(ctx context.Context) error {
		conn, err := p.Host.Dial(ctx, "tcp", host+httpPort)
		if err != nil {
			return err
		}
		conn.SetDeadline(time.Now().Add(patience))
		fmt.Fprintf(conn, "%s HTTP/1.0\r\n\r\n", request) // a failure shows in the response
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil || response.StatusCode == want {
			return err
		}
		body, _ := io.ReadAll(response.Body)
		return fmt.Errorf("node %d answers %s with %s, and not %d: %s", n.id, request, response.Status, want, body)
	}))
}
