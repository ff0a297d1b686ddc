package loopback

import (
	"context"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// localPortRange is IP_LOCAL_PORT_RANGE, the ports that one socket may be given (Linux 6.3).
const localPortRange = 51

// The system never assigns a held port, but a listener can bind it explicitly, repeatedly.
func TestHold(t *testing.T) {
	addr, release, err := Hold()
	require.NoError(t, err)
	at, err := net.ResolveTCPAddr("tcp", addr)
	require.NoError(t, err)
	only := func(_, _ string, c syscall.RawConn) (err error) { // restrict the socket to this port
		if failed := c.Control(func(fd uintptr) {
			err = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IP, localPortRange, at.Port<<16|at.Port)
		}); failed != nil {
			return failed
		}
		return err
	}
	other, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer other.Close()
	listen := func() error {
		l, err := (&net.ListenConfig{Control: only}).Listen(context.Background(), "tcp", "127.0.0.1:0")
		if err == nil {
			l.Close()
		}
		return err
	}
	connect := func() error {
		conn, err := (&net.Dialer{Control: only}).Dial("tcp", other.Addr().String())
		if err == nil {
			conn.Close()
		}
		return err
	}
	for range 2 {
		require.ErrorIs(t, listen(), syscall.EADDRINUSE)
		require.ErrorIs(t, connect(), syscall.EADDRNOTAVAIL)
		l, err := net.Listen("tcp", addr)
		require.NoError(t, err)
		require.NoError(t, l.Close())
	}
	release()
	require.NoError(t, listen())
	require.NoError(t, connect())
}
