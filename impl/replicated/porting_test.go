package replicated_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"hash/crc32"
	"maps"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/replicated"
)

// The first functions are the examples for "If you come from hashicorp/raft" in docs/embedding.md.

// nodeID derives a node's ID from its name.
func nodeID(name string) int {
	return int(crc32.ChecksumIEEE([]byte(name)) >> 1)
}

// useOwnTLS secures the connections between the nodes. own must require and verify client certificates.
func useOwnTLS(cfg *replicated.Config, own *tls.Config) {
	cfg.OpenListener = func(_ context.Context, network, addr string) (net.Listener, error) {
		return tls.Listen(network, addr, own)
	}
	cfg.Dial = (&tls.Dialer{Config: own}).DialContext
}

// keptOpen is the nodes' part of a shared port, such as a listener of cmux. A stopped node's pending Accept takes one more
// connection and closes it, and the peer then connects again. Config.Dial must send whatever the multiplexer selects by.
type keptOpen struct{ net.Listener }

func (keptOpen) Close() error { return nil }

// useSharedPort serves the other nodes on a listener that outlives the node.
func useSharedPort(cfg *replicated.Config, part net.Listener) {
	cfg.OpenListener = func(context.Context, string, string) (net.Listener, error) {
		return keptOpen{part}, nil
	}
}

// watchVoters reports the voters, and whether each answers, whenever that changes. A voter that does not answer may only be cut off
// from this node. One whose machine hangs still answers, with a Trouble.
func watchVoters(ctx context.Context, n *replicated.Node, report func(isUp map[int]bool)) error {
	var last map[int]bool
	for range time.Tick(time.Second) {
		lags, err := n.Lags(ctx) // it waits for a leader, and fails when ctx ends or the node stops
		if err != nil {
			return err
		}
		isUp := map[int]bool{}
		for _, voter := range lags {
			isUp[voter.ID] = voter.Err == nil
		}
		if !maps.Equal(isUp, last) {
			report(isUp)
		}
		last = isUp
	}
	return nil
}

// mutualTLS returns a configuration whose only certificate serves both ends.
func mutualTLS(t *testing.T) *tls.Config {
	const name = "node.test"
	public, private, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{DNSNames: []string{name}, NotAfter: time.Now().Add(time.Hour)}
	der := must(x509.CreateCertificate(rand.Reader, template, template, public, private))
	trusted := x509.NewCertPool()
	trusted.AddCert(must(x509.ParseCertificate(der)))
	return &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}},
		ServerName:   name, RootCAs: trusted, ClientCAs: trusted, ClientAuth: tls.RequireAndVerifyClientCert,
	}
}

func TestOwnTLSAndNamesAsIDs(t *testing.T) {
	t.Parallel()
	own, ctx := mutualTLS(t), testContext(t)
	named := func(name string, join ...string) replicated.Config {
		cfg := complete(t, replicated.Config{ID: nodeID(name), Bootstrap: join == nil, Join: join})
		useOwnTLS(&cfg, own)
		return cfg
	}
	founder := named("alpha")
	first := open(t, founder)
	second := open(t, named("beta", founder.Addr))
	require.Equal(t, "5", string(must(second.Apply(ctx, []byte("5")))))
	require.ElementsMatch(t, []int{nodeID("alpha"), nodeID("beta")}, voterIDs(first))

	_, err := replicated.Open(ctx, named("beta", founder.Addr))
	require.ErrorContains(t, err, "choose another id")
	plain := named("gamma", founder.Addr)
	plain.Dial = nil
	_, err = replicated.Open(briefly(t), plain)
	require.ErrorIs(t, err, context.DeadlineExceeded)
}

// portPart gets its connections from a channel, as the listeners of a multiplexer do.
type portPart struct {
	net.Listener
	conns chan net.Conn
}

func newPortPart(port net.Listener) portPart {
	part := portPart{port, make(chan net.Conn, 100)}
	go func() {
		defer close(part.conns)
		for conn, err := port.Accept(); err == nil; conn, err = port.Accept() {
			part.conns <- conn
		}
	}()
	return part
}

func (p portPart) Accept() (net.Conn, error) {
	if conn, ok := <-p.conns; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func TestSharedPortOutlivesAFailedOpen(t *testing.T) {
	onOneNode(t, new(counter), func(c *damageable, _ *replicated.Node) {
		cfg, name := c.joiner(new(counter))
		port := must(c.processes[2].Host.Listen(":1"))
		defer time.Sleep(time.Second) // a simulated Accept returns only when the clock advances
		defer port.Close()
		useSharedPort(&cfg, newPortPart(port))
		_, err := replicated.Open(c.within(5*time.Second), cfg)
		require.ErrorContains(t, err, "become a voter")
		require.NotContains(t, err.Error(), "still closing")
		name()
		c.nodes[2] = must(replicated.Open(c.within(time.Minute), cfg))
		c.requireCurrent(2)
		require.NoError(t, c.nodes[2].Close(), "it does not wait for Accept")
	})
}

func TestEachOpenClosesItsListener(t *testing.T) {
	onOneNode(t, new(counter), func(c *damageable, _ *replicated.Node) {
		cfg, name := c.joiner(new(counter))
		var asked []string
		cfg.OpenListener = func(_ context.Context, network, addr string) (net.Listener, error) {
			asked = append(asked, network+" "+addr)
			return c.processes[2].Host.Listen(addr) // it fails while an earlier one is open
		}
		refused := cfg
		refused.Join = nil
		_, err := replicated.Open(c.within(5*time.Second), refused)
		require.ErrorContains(t, err, "holds no node")
		_, err = replicated.Open(c.within(5*time.Second), cfg)
		require.ErrorContains(t, err, "become a voter")
		name()
		c.nodes[2] = must(replicated.Open(c.within(time.Minute), cfg))
		require.Equal(t, []string{"tcp node2.test:1", "tcp node2.test:1", "tcp node2.test:1"}, asked)

		_, err = replicated.Open(c.within(time.Minute), cfg)
		require.ErrorContains(t, err, "Config.OpenListener: listen")
		c.close(2)
		time.Sleep(time.Second) // a simulated Accept returns only when the clock advances
	})
}

func TestQueryWaitsForTheReplay(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		c.close(2)
		c.add(1, 10)
		require.NoError(t, c.open(time.Minute, 2))
		must(c.nodes[2].Query(c.within(time.Minute), nil))
		require.Equal(t, "10", string(must(c.nodes[2].QueryStale(nil))))
	})
}

func TestWatchVoters(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		reports, ended := make(chan map[int]bool), make(chan error)
		watcher := c.nodes[2]
		go func() {
			ended <- watchVoters(c.within(time.Hour), watcher, func(isUp map[int]bool) { reports <- isUp })
		}()
		require.Equal(t, map[int]bool{1: true, 2: true, 3: true}, <-reports)
		c.kill(3)
		require.Equal(t, map[int]bool{1: true, 2: true, 3: false}, <-reports)
		require.NoError(t, c.nodes[1].Remove(c.within(time.Minute), 3))
		require.Equal(t, map[int]bool{1: true, 2: true}, <-reports)
		c.close(2)
		require.ErrorIs(t, <-ended, replicated.ErrStopped)
	})
}
