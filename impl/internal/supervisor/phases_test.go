package supervisor_test

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// phase brings member a into a phase, in which it stays for some seconds.
type phase struct {
	enter func(t *testing.T, w *world, start program)
	// says is a part of the reason that its probes and DescribeQuorum give. It is empty if the node is ready.
	says string
}

// standsBy reports whether a standby answers in place of the replica.
func (p phase) standsBy() bool { return p.says != "" }

func form(t *testing.T, w *world, start program) {
	for _, m := range w.members {
		start(t, m)
	}
	time.Sleep(15 * time.Second)
}

func stopAll(w *world) {
	for _, m := range w.members {
		m.process.Signal(syscall.SIGTERM)
	}
	time.Sleep(5 * time.Second)
}

// damageLog overwrites records that no snapshot has.
func damageLog(t *testing.T, m *member) {
	const segment = dataDir + "/__cluster_metadata-0/00000000000000000000.log"
	content, err := fs.ReadFile(m.computer.Disk(), segment)
	require.NoError(t, err)
	clear(content[100:200])
	require.NoError(t, fs.WriteFile(m.computer.Disk(), segment, content))
}

var phases = map[string]phase{
	"empty":   {func(t *testing.T, w *world, start program) { start(t, w.members[0]) }, "has an empty directory"},
	"running": {form, ""},
	"repairing": {func(t *testing.T, w *world, start program) {
		form(t, w, start)
		stopAll(w)
		damageLog(t, w.members[0])
		start(t, w.members[0])
	}, "does not vote"},
	"starting": {func(t *testing.T, w *world, start program) {
		form(t, w, start)
		stopAll(w)
		w.members[0].locked = func() { w.members[0].computer.Inject(simhost.FullDisk, time.Minute) }
		start(t, w.members[0])
	}, "no space left"},
	"stopping": {func(t *testing.T, w *world, start program) {
		form(t, w, start)
		for _, m := range w.members[1:] { // so that it has nothing to write before it stops
			m.process.Kill()
		}
		time.Sleep(time.Minute)
		w.members[0].computer.Inject(simhost.HungDisk, 30*time.Second)
		w.members[0].process.Signal(syscall.SIGTERM)
	}, "is stopping"},
}

// rules is what must hold on each listener, in each phase.
var rules = map[string]func(t *testing.T, w *world, addr string, p phase){
	"a client without a login is refused": func(t *testing.T, w *world, addr string, _ phase) {
		_, err := describe(client.Dialer{Host: w.client}, addr)
		assert.Error(t, err)
	},
	"a wrong password is refused": func(t *testing.T, w *world, addr string, _ phase) {
		_, err := describe(client.Dialer{Host: w.client, Login: sasl.Login{Mechanism: "PLAIN", Username: "admin", Password: "two"}}, addr)
		assert.ErrorContains(t, err, "uthenticat")
	},
	"another user has no rights": func(t *testing.T, w *world, addr string, _ phase) {
		guest := client.Dialer{Host: w.client, Login: sasl.Login{Mechanism: "PLAIN", Username: "guest", Password: "two"}}
		for _, q := range []kmsg.Request{wire.DescribeQuorumRequest(), &kmsg.EnvelopeRequest{}, &kmsg.DescribeClusterRequest{EndpointType: 2}} {
			response, err := ask(guest, addr, q)
			require.NoError(t, err)
			assert.Equal(t, kerr.ClusterAuthorizationFailed.Code, wire.FirstError(response), "%T", q)
		}
	},
	"a super user learns the state": func(t *testing.T, w *world, addr string, p phase) {
		message, err := describe(client.Dialer{Host: w.client, Login: admin}, addr)
		require.NoError(t, err)
		assert.Contains(t, message, p.says)
	},
	"a standby makes Kafka's admin client move on": func(t *testing.T, w *world, addr string, p phase) {
		d := client.Dialer{Host: w.client, Login: admin, ClientID: "adminclient-1"}
		_, err := ask(d, addr, &kmsg.DescribeClusterRequest{EndpointType: 2})
		if p.standsBy() {
			assert.ErrorIs(t, err, io.EOF)
		} else {
			assert.NoError(t, err)
		}
	},
	"our tools and nodes may describe the cluster": func(t *testing.T, w *world, addr string, _ phase) {
		for _, id := range []string{"", "kraftd", "quorate-doctor", "quorate-node-1"} { // the default, and the released ones
			d := client.Dialer{Host: w.client, Login: admin, ClientID: id}
			response, err := ask(d, addr, &kmsg.DescribeClusterRequest{EndpointType: 2})
			require.NoError(t, err, id)
			assert.Zero(t, wire.FirstError(response), id)
		}
	},
	"only a replica rejects a SCRAM user": func(t *testing.T, w *world, addr string, p phase) {
		unknown := sasl.Login{Mechanism: sasl.Scram256, Username: "new", Password: "three"}
		_, err := describe(client.Dialer{Host: w.client, Login: unknown}, addr)
		if p.standsBy() {
			assert.ErrorContains(t, err, "cannot verify")
		} else {
			assert.ErrorContains(t, err, "rejects the name or password")
		}
	},
	"a banned address is refused": func(t *testing.T, w *world, addr string, _ phase) {
		_, err := describe(client.Dialer{Host: w.banned, Login: admin}, addr)
		assert.Error(t, err)
	},
	"the connections are limited": func(t *testing.T, w *world, addr string, _ phase) {
		const trialSlots = 16 + 2*3
		var conns []*client.Conn
		for range 2 * (maxConnections + trialSlots) {
			if conn, err := (client.Dialer{Host: w.client, Login: admin}).Dial(addr, time.Now().Add(5*time.Second)); err == nil {
				defer conn.Close()
				conns = append(conns, conn)
			}
		}
		served := 0
		for _, conn := range conns {
			if _, err := conn.Ask(kmsg.NewPtrApiVersionsRequest()); err == nil {
				served++
			}
		}
		assert.Positive(t, served)
		assert.LessOrEqual(t, served, maxConnections+trialSlots)
	},
	"an oversized request ends its connection": func(t *testing.T, w *world, addr string, _ phase) {
		conn, err := client.Dialer{Host: w.client, Login: admin}.Dial(addr, time.Now().Add(time.Second))
		require.NoError(t, err)
		defer conn.Close()
		conn.Write([]byte{0x7f, 0, 0, 0, 0, 55})
		_, err = conn.Read(make([]byte, 1))
		assert.True(t, err == io.EOF || err != nil && !err.(interface{ Timeout() bool }).Timeout(), "%v", err)
	},
}

func ask(d client.Dialer, addr string, q kmsg.Request) (kmsg.Response, error) {
	conn, err := d.Dial(addr, time.Now().Add(time.Second))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.Ask(q)
}

func describe(d client.Dialer, addr string) (message string, err error) {
	response, err := ask(d, addr, wire.DescribeQuorumRequest())
	return fmt.Sprint(messages(response)), err
}

func messages(response kmsg.Response) (all []string) {
	r, _ := response.(*kmsg.DescribeQuorumResponse)
	if r != nil && len(r.Topics) > 0 && r.Topics[0].Partitions[0].ErrorMessage != nil {
		all = append(all, *r.Topics[0].Partitions[0].ErrorMessage)
	}
	return all
}

func get(t *testing.T, w *world, addr, path string) string {
	conn, err := w.client.Dial(t.Context(), "tcp", addr)
	require.NoError(t, err)
	defer conn.Close()
	fmt.Fprintf(conn, "GET %s HTTP/1.0\r\n\r\n", path)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	body, _ := io.ReadAll(response.Body)
	return fmt.Sprintf("%d %s", response.StatusCode, body)
}

// Both programs apply the same logins, rights, bans and limits on all listeners in every phase, and keep their directory
// locked. kraftd's probes say that it is alive, and why it is not ready.
func TestEveryPhase(t *testing.T) {
	for name, start := range programs {
		for phaseName, p := range phases {
			t.Run(name+"/"+phaseName, func(t *testing.T) {
				simulate(t, func(t *testing.T, w *world) {
					m := w.members[0]
					p.enter(t, w, start)
					time.Sleep(2 * time.Second)
					for rule, check := range rules {
						for _, port := range []string{quorumPort, adminPort} {
							failed := t.Failed()
							if check(t, w, m.name+port, p); t.Failed() && !failed {
								t.Logf("on %s, it is not true that %s", port, rule)
							}
						}
					}
					assert.True(t, m.computer.Start().Host.InUse(dataDir), "the directory is not locked")
					if name == "kraftd" {
						checkProbes(t, w, m.name+httpPort, p)
					}
				})
			})
		}
	}
}

func checkProbes(t *testing.T, w *world, addr string, p phase) {
	assert.Equal(t, "200 ok\n", get(t, w, addr, "/healthz"))
	assert.Regexp(t, "^200 (?s:.*)go_goroutines", get(t, w, addr, "/metrics"))
	ready := "^200 ok"
	if p.says != "" {
		ready = "^503 node 0 .*" + p.says
	}
	for _, path := range []string{"/readyz", kraftd.VoterPath} {
		assert.Regexp(t, ready, get(t, w, addr, path), path)
	}
}

// A damaged node serves its intact data only over TLS, and only to its own cluster.
func TestRepairServesOnlyItsPeers(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		authority := tlstest.NewAuthority(t, "us")
		for _, m := range w.members {
			key, chain := authority.Issue(m.name, m.name)
			var err error
			m.tls, err = ssl.New(ssl.Config{Key: key, Chain: chain, Authorities: authority.PEM})
			require.NoError(t, err)
		}
		damaged := w.members[0]
		phases["repairing"].enter(t, w, startEmbedded)
		time.Sleep(2 * time.Second)
		meta, err := metaprops.Read(damaged.computer.Disk(), dataDir)
		require.NoError(t, err)
		fetch := func(tls *ssl.TLS, cluster string) error {
			conn, err := node.DialPeer(t.Context(), node.Config{Host: w.client, TLS: tls, Login: admin}, damaged.name+quorumPort)
			if err != nil {
				return err
			}
			defer conn.Close()
			_, err = copies.Remote{Conn: conn, Cluster: cluster}.Report(t.Context())
			return err
		}
		assert.NoError(t, fetch(w.members[1].tls, meta.ClusterID))
		assert.ErrorContains(t, fetch(w.members[1].tls, "other"), "another cluster")
		assert.Error(t, fetch(nil, meta.ClusterID))
	})
}

// Clients that keep connecting while a node passes from empty to running are all answered.
func TestNoClientIsCutOffBetweenPhases(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		m := w.members[0]
		m.list = m.list[:1]
		startKraftd(t, m)
		time.Sleep(100 * time.Millisecond)
		for !strings.Contains(m.output(), "is Leader") {
			_, err := describe(client.Dialer{Host: w.client, Login: admin}, m.name+quorumPort)
			require.NoError(t, err)
		}
	})
}
