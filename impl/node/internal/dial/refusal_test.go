package dial

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/wire"
)

func TestOnlyACloseBeforeTheFirstResponseIsARefusal(t *testing.T) {
	codec := &wire.Codec{Extra: map[wire.API]wire.Versions{sasl.Handshake: {Max: 1, OK: true}}}
	answersVersions := func(conn *net.TCPConn) {
		wire.ReadFrame(conn, wire.MaxRequest, nil)
		h := wire.Header{API: wire.ApiVersions, Version: 4, Correlation: versionsCorrelation}
		conn.Write(codec.AppendApiVersions(nil, h, core.None))
		wire.ReadFrame(conn, wire.MaxRequest, nil)
	}
	for name, c := range map[string]struct {
		beforeClose func(*net.TCPConn)
		timeout     time.Duration
		isRefusal   bool
	}{
		"closed at once":           {func(*net.TCPConn) {}, time.Minute, true},
		"reset":                    {func(conn *net.TCPConn) { conn.SetLinger(0) }, time.Minute, true},
		"closed after the request": {func(conn *net.TCPConn) { wire.ReadFrame(conn, wire.MaxRequest, nil) }, time.Minute, true},
		"closed during the login":  {answersVersions, time.Minute, false},
		"silent":                   {func(conn *net.TCPConn) { io.Copy(io.Discard, conn) }, 10 * time.Millisecond, false},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
			require.NoError(t, err)
			defer l.Close()
			go func() {
				if conn, err := l.AcceptTCP(); err == nil {
					c.beforeClose(conn)
					conn.Close()
				}
			}()
			d := Dialer{Codec: codec, Login: sasl.Login{Mechanism: sasl.Plain, Username: "user", Password: "secret"}}
			_, _, err = d.Dial(t.Context(), l.Addr().String(), c.timeout, "test")
			require.Error(t, err)
			require.Equal(t, c.isRefusal, IsRefusal(err), "%v", err)
		})
	}
}
