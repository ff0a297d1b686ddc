package simhost

import (
	"context"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// between calls f with the process of one computer, and with another computer whose process echoes on port 1.
func between(t *testing.T, f func(client *Process, server *Computer)) {
	require.NoError(t, Run(func() {
		w := NewWorld(1, Hardware{Latency: 10 * time.Millisecond, Window: 1 << 10})
		client, server := w.NewComputer("client").Start(), w.NewComputer("server").Start()
		l, err := server.Host.Listen(":1")
		assert.NoError(t, err)
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				go io.Copy(conn, conn)
			}
		}()
		f(client, server.computer)
		l.Close()
		server.Kill()
		time.Sleep(time.Second) // for the server to return
	}))
}

func echo(conn net.Conn) error {
	conn.Write([]byte{1}) // the read has the error
	_, err := conn.Read(make([]byte, 1))
	return err
}

func TestProxyAcceptsAndThenCloses(t *testing.T) {
	between(t, func(client *Process, server *Computer) {
		_, err := client.Host.Dial(context.Background(), "tcp", "server:2")
		assert.ErrorIs(t, err, syscall.ECONNREFUSED)
		server.SetNetwork(Network{Proxy: true})
		assert.NoError(t, echo(must(client.Host.Dial(context.Background(), "tcp", "server:1"))))
		assert.ErrorIs(t, read(must(client.Host.Dial(context.Background(), "tcp", "server:2")), time.Second), io.EOF)
	})
}

func TestHandshakeAndIdleLimit(t *testing.T) {
	between(t, func(client *Process, _ *Computer) {
		client.computer.SetNetwork(Network{HandshakeTrips: 50, IdleLimit: time.Minute})
		began := time.Now()
		conn, _ := client.Host.Dial(context.Background(), "tcp", "server:1")
		for range 3 {
			assert.NoError(t, echo(conn))
			time.Sleep(time.Minute / 2)
		}
		assert.InDelta(t, 90+1.08, time.Since(began).Seconds(), 0.1)
		time.Sleep(time.Minute)
		assert.ErrorIs(t, echo(conn), syscall.ECONNRESET)
	})
}

func TestFaultsOfTheNameServer(t *testing.T) {
	between(t, func(client *Process, server *Computer) {
		lookUp := func(timeout time.Duration) (failure *net.DNSError) {
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			defer cancel()
			_, err := client.Host.Lookup(ctx, "server")
			failure, _ = err.(*net.DNSError)
			return failure
		}
		client.computer.Inject(FailingNames, time.Second)
		assert.True(t, lookUp(time.Second).IsTemporary)
		client.computer.Inject(SlowNames, 2*time.Second)
		assert.True(t, lookUp(time.Second).IsTimeout)
		assert.Nil(t, lookUp(time.Minute))

		client.computer.Inject(StaleNames, time.Second)
		server.Move("server", 0)
		assert.False(t, client.computer.Reaches(server))
		time.Sleep(time.Second)
		assert.True(t, client.computer.Reaches(server))
	})
}
