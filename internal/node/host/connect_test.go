package host

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// The addresses of a fakeNetwork. No socket is opened.
const (
	first, second             = "192.0.2.1", "192.0.2.2"
	silent, refusing, distant = "192.0.2.3", "192.0.2.4", "192.0.2.5"
)

const dialTimeout = 2 * time.Second

type fakeNetwork struct {
	Host
	t      *testing.T
	answer atomic.Pointer[answer]
	open   atomic.Int32
}

// answer is that of the name server. Without addresses, the name does not exist.
type answer struct {
	delay time.Duration
	addrs []string
}

type fakeConn struct {
	net.Conn
	network *fakeNetwork
	ip      string
}

func (c fakeConn) Close() error {
	c.network.open.Add(-1)
	return nil
}

func withNetwork(t *testing.T, test func(*testing.T, *fakeNetwork)) {
	synctest.Test(t, func(t *testing.T) {
		n := &fakeNetwork{t: t}
		n.Host = Host{Dial: n.dial, Lookup: n.lookup, Names: new(Names)}
		defer time.Sleep(lookupTimeout)
		test(t, n)
	})
}

func (n *fakeNetwork) answers(delay time.Duration, addrs ...string) {
	n.answer.Store(&answer{delay, addrs})
}

func (n *fakeNetwork) lookup(_ context.Context, name string) (addrs []netip.Addr, err error) {
	a := n.answer.Load()
	time.Sleep(a.delay)
	if a.addrs == nil {
		return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
	}
	for _, addr := range a.addrs {
		addrs = append(addrs, netip.MustParseAddr(addr))
	}
	return addrs, nil
}

func (n *fakeNetwork) dial(ctx context.Context, _, addr string) (net.Conn, error) {
	ip := strings.TrimSuffix(addr, ":1")
	switch ip {
	case silent:
		<-ctx.Done()
		return nil, ctx.Err()
	case refusing:
		return nil, syscall.ECONNREFUSED
	case distant:
		time.Sleep(time.Second)
	}
	n.open.Add(1)
	return fakeConn{network: n, ip: ip}, nil
}

func (n *fakeNetwork) remember(addr string) {
	n.answers(0, addr)
	n.Prefetch("peer:1")
	synctest.Wait()
}

func (n *fakeNetwork) connect() (net.Conn, error) {
	ctx, cancel := context.WithTimeout(n.t.Context(), dialTimeout)
	defer cancel()
	return n.Connect(ctx, "tcp", "peer:1")
}

func (n *fakeNetwork) requireReaches(ip string, after time.Duration) {
	n.t.Helper()
	began := time.Now()
	conn, err := n.connect()
	require.NoError(n.t, err)
	require.Equal(n.t, ip, conn.(fakeConn).ip)
	require.Equal(n.t, after, time.Since(began))
	require.NoError(n.t, conn.Close())
}

func TestConnectChoosesAnAddress(t *testing.T) {
	const quick, slow = time.Millisecond, 100 * time.Millisecond
	for name, c := range map[string]struct {
		remembered string
		answer     answer
		reaches    string
		after      time.Duration
	}{
		"failed lookup":          {first, answer{quick, nil}, first, quick},
		"slow lookup":            {first, answer{slow, []string{first}}, first, lookupPatience},
		"moved":                  {first, answer{quick, []string{second}}, second, quick},
		"moved, and slow lookup": {silent, answer{slow, []string{second}}, second, slow},
		"one address refuses":    {first, answer{0, []string{refusing, second}}, second, 0},
		"one address is late":    {first, answer{0, []string{distant, second}}, second, fallbackDelay},
		"one family is late":     {first, answer{0, []string{silent, distant, "fe80::1%a"}}, "[fe80::1%a]", fallbackDelay},
		"distant":                {distant, answer{0, []string{distant}}, distant, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withNetwork(t, func(t *testing.T, n *fakeNetwork) {
				n.remember(c.remembered)
				n.answer.Store(&c.answer)
				n.requireReaches(c.reaches, c.after)
				time.Sleep(dialTimeout)
				require.Zero(t, n.open.Load(), "a connection that opens too late is closed")
			})
		})
	}
}

func TestLookupOutlivesItsCaller(t *testing.T) {
	withNetwork(t, func(t *testing.T, n *fakeNetwork) {
		n.answers(dialTimeout+time.Second, first)
		_, err := n.connect()
		require.ErrorContains(t, err, "lookup peer: i/o timeout")
		n.requireReaches(first, time.Second)
	})
}

func TestReplacedPodIsFoundDuringADial(t *testing.T) {
	withNetwork(t, func(_ *testing.T, n *fakeNetwork) {
		n.remember(silent)
		n.answers(0)
		time.AfterFunc(fallbackDelay/2, func() { n.answers(0, second) })
		n.requireReaches(second, fallbackDelay)
	})
}

func TestLateAnswerNeitherDelaysNorReplacesALaterOne(t *testing.T) {
	withNetwork(t, func(_ *testing.T, n *fakeNetwork) {
		n.answers(5*time.Second, first)
		n.Prefetch("peer:1")
		time.Sleep(lookupSharing)
		n.answers(0, second)
		n.requireReaches(second, 0)
		time.Sleep(5 * time.Second)
		n.answers(0)
		n.requireReaches(second, 0)
	})
}

func TestErrorNamesTheLookupAndTheAddress(t *testing.T) {
	for addr, cause := range map[string]error{refusing: syscall.ECONNREFUSED, silent: context.DeadlineExceeded} {
		withNetwork(t, func(t *testing.T, n *fakeNetwork) {
			n.remember(addr)
			n.answers(0)
			_, err := n.connect()
			require.ErrorIs(t, err, cause)
			require.ErrorAs(t, err, new(*net.DNSError))
		})
	}
}

func TestOnlyTheOldestNameIsForgotten(t *testing.T) {
	withNetwork(t, func(t *testing.T, n *fakeNetwork) {
		n.answers(0, first)
		for i := range maxNames + 1 {
			n.Prefetch(fmt.Sprintf("peer%d:1", i))
			time.Sleep(time.Millisecond)
		}
		require.Len(t, n.Names.entries, maxNames)
		require.Nil(t, n.Names.entries["peer0"])
	})
}
