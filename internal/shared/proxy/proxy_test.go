package proxy

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	return l
}

// connect returns both ends of a connection through p to l.
func connect(t *testing.T, p *Proxy, l net.Listener) (client, server net.Conn) {
	client, err := net.Dial("tcp", p.Addr)
	require.NoError(t, err)
	server, err = l.Accept()
	require.NoError(t, err)
	for _, c := range []net.Conn{client, server} {
		require.NoError(t, c.SetDeadline(time.Now().Add(time.Minute)))
		t.Cleanup(func() { c.Close() })
	}
	return client, server
}

func write(t *testing.T, c net.Conn, text string) {
	_, err := io.WriteString(c, text)
	require.NoError(t, err)
}

// rest reads until the connection is closed.
func rest(t *testing.T, c net.Conn) string {
	b, err := io.ReadAll(c)
	require.NoError(t, err)
	return string(b)
}

func TestFrames(t *testing.T) {
	l := listen(t)
	p := StartTest(t, l.Addr().String(), Pipes(Frames(func(body []byte) Verdict {
		return map[string]Verdict{"drop": Drop, "end": Disconnect}[string(body)]
	}), nil))
	const passed = "\x00\x00\x00\x01a" + "\x00\x00\x00\x00"
	for _, last := range []string{"\x00\x00\x00\x03end", "\xff\xff\xff\xff"} {
		client, server := connect(t, p, l)
		write(t, client, "\x00\x00\x00\x04drop"+passed+last)
		require.Equal(t, passed, rest(t, server))
		require.Empty(t, rest(t, client))
	}
}

func TestDelayDeliversBeforeClosing(t *testing.T) {
	const delay = 20 * time.Millisecond
	l := listen(t)
	client, server := connect(t, StartTest(t, l.Addr().String(), Delay(delay)), l)
	began := time.Now()
	write(t, server, "last words")
	server.Close()
	require.Equal(t, "last words", rest(t, client))
	require.GreaterOrEqual(t, time.Since(began), delay)
}

func TestSetTargetAndClose(t *testing.T) {
	first, second := listen(t), listen(t)
	p := StartTest(t, first.Addr().String(), nil)
	old, _ := connect(t, p, first)
	p.SetTarget(second.Addr().String())
	_, server := connect(t, p, second)
	p.Close()
	require.Empty(t, rest(t, old))
	require.Empty(t, rest(t, server))
}
