package node

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/wire"
)

func startSASL(t *testing.T, lifetime, handshake time.Duration) (addr string) {
	addr = loopback.Addr(t)
	limits := server.DefaultLimits
	limits.Handshake = handshake
	n, err := Start(Config{
		ID: 1, Dir: t.TempDir(), Listen: addr, Voters: []Voter{{ID: 1, Addr: addr}}, limits: limits,
		SASL: &sasl.Server{Mechanisms: []string{sasl.Plain}, Passwords: map[string]string{"user": "secret"}, Lifetime: lifetime},
	})
	require.NoError(t, err)
	t.Cleanup(func() { n.Close() })
	require.False(t, n.allowsAnonymous())
	return addr
}

func TestLoginDeadline(t *testing.T) {
	conn, err := net.Dial("tcp", startSASL(t, 0, time.Millisecond))
	require.NoError(t, err)
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Minute))
	_, err = conn.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
}

func TestSessionLifetime(t *testing.T) {
	d := dial.Dialer{Codec: new(wire.Codec), Login: sasl.Login{Mechanism: sasl.Plain, Username: "user", Password: "secret"}}
	for lifetime, want := range map[time.Duration]error{time.Nanosecond: io.EOF, time.Hour: nil} {
		conn, _, err := d.Dial(t.Context(), startSASL(t, lifetime, time.Minute), time.Minute, "test")
		require.NoError(t, err)
		_, err = conn.Ask(wire.DescribeQuorumRequest(), time.Minute)
		require.ErrorIs(t, err, want)
	}
}
