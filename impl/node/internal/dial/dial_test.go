package dial

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
	"github.com/stretchr/testify/require"
)

// endless is a context that never ends, and counts the functions that wait for its end.
type endless struct {
	context.Context
	waiting atomic.Int32
}

var never = make(chan struct{})

func (*endless) Done() <-chan struct{} { return never }

func (c *endless) AfterFunc(func()) (stop func() bool) {
	c.waiting.Add(1)
	return func() bool { c.waiting.Add(-1); return true }
}

// A node dials with one long-lived context. The context must not retain connections that were closed or never got a
// response.
func TestContextKeepsNothing(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	d, ctx := Dialer{Codec: new(wire.Codec)}, &endless{Context: context.Background()}
	answer := func(frame []byte) {
		if conn, err := l.Accept(); err == nil {
			wire.ReadFrame(conn, wire.MaxRequest, nil)
			conn.Write(frame)
			conn.Close()
		}
	}

	go answer(d.Codec.AppendApiVersions(nil, wire.Header{API: wire.ApiVersions, Version: 4, Correlation: versionsCorrelation}, core.None))
	conn, _, err := d.Dial(ctx, l.Addr().String(), time.Minute, "test")
	require.NoError(t, err)
	require.EqualValues(t, 1, ctx.waiting.Load())
	require.NoError(t, conn.Close())
	require.Zero(t, ctx.waiting.Load())

	go answer(nil)
	_, _, err = d.Dial(ctx, l.Addr().String(), time.Minute, "test")
	require.Error(t, err)
	require.Zero(t, ctx.waiting.Load())
}
