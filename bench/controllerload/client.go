//go:build linux

package main

// This file sends requests to the active controller.

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/host"
)

const (
	// requestTimeout is request.timeout.ms of Kafka's brokers and admin clients.
	requestTimeout = 30 * time.Second
	backoff        = 50 * time.Millisecond
)

// client is one connection to the active controller. It is not safe for concurrent use.
type client struct {
	c    *cluster
	conn net.Conn
	node int32       // the index of the controller at the other end
	keep func() bool // stops conn from being closed at the end of the run
	sent time.Time   // of the last request

	// If reuse is set, a response is valid only until the next request, which returns frame to the pool.
	reuse bool
	frame *[]byte
}

var frames = sync.Pool{New: func() any { return new([]byte) }}

func (l *client) close() {
	if l.conn != nil {
		l.keep()
		l.conn.Close()
		l.conn = nil
	}
}

// tryNext closes the connection, and makes all clients try the next controller.
func (l *client) tryNext() {
	l.close()
	l.c.active.CompareAndSwap(l.node, (l.node+1)%int32(len(l.c.nodes)))
}

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("controllerload"))

// send sends a request of a flexible version once. After an error or a timeout it disconnects, as Kafka's clients do.
func (l *client) send(q kmsg.Request, timeout time.Duration) (_ kmsg.Response, err error) {
	if l.reuse && l.frame != nil {
		frames.Put(l.frame)
	}
	l.frame = nil
	if l.conn == nil {
		l.node = l.c.active.Load()
		conn, err := net.DialTimeout("tcp", l.c.nodes[l.node].addr, timeout)
		if err != nil {
			l.tryNext()
			return nil, err
		}
		l.conn, l.keep = conn, context.AfterFunc(l.c.ctx, func() { conn.Close() })
	}
	defer func() {
		if err != nil {
			l.close()
		}
	}()
	l.sent = time.Now()
	l.conn.SetDeadline(l.sent.Add(timeout))
	if _, err := l.conn.Write(formatter.AppendRequest(nil, q, 1)); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(l.conn, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	l.frame = new([]byte)
	if l.reuse {
		l.frame = frames.Get().(*[]byte)
	}
	*l.frame = slices.Grow((*l.frame)[:0], int(size))[:size]
	if _, err := io.ReadFull(l.conn, *l.frame); err != nil {
		return nil, err
	}
	return decode(q, *l.frame)
}

// roundTrip returns the time from the last request to its response as the kernel saw them, to within a timer tick.
// Before and after that, they wait behind the work of all other brokers, which real ones do on machines of their own.
func (l *client) roundTrip() time.Duration {
	d := time.Since(l.sent)
	if raw, err := l.conn.(*net.TCPConn).SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) {
			if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil && info.Last_data_sent >= info.Last_data_recv {
				d = time.Duration(info.Last_data_sent-info.Last_data_recv) * time.Millisecond
			}
		})
	}
	return d
}

func decode(q kmsg.Request, frame []byte) (kmsg.Response, error) {
	const header = 5 // the correlation id, and no tagged fields
	resp := q.ResponseKind()
	return resp, resp.ReadFrom(frame[min(header, len(frame)):])
}

// call repeats a request until the active controller gives a definite response, which it returns. An error code in
// the response is an error, unless an earlier attempt may have caused it by taking effect.
func (l *client) call(ctx context.Context, q kmsg.Request, timeout time.Duration, ifRepeated ...*kerr.Error) (kmsg.Response, error) {
	for attempt := 0; ; attempt++ {
		resp, err := l.send(q, timeout)
		if envelope, ok := resp.(*kmsg.EnvelopeResponse); ok && err == nil && envelope.ErrorCode == 0 {
			resp, err = decode(q.(*forwarded).inner, envelope.ResponseData)
		}
		if err == nil {
			switch code := kerr.TypedErrorForCode(wire.FirstError(resp)); {
			case code == nil, attempt > 0 && slices.Contains(ifRepeated, code):
				return resp, nil
			case code == kerr.NotController, code == kerr.NotLeaderForPartition:
				l.tryNext()
			case code != kerr.RequestTimedOut && code != kerr.ThrottlingQuotaExceeded:
				return nil, fmt.Errorf("%T: %w", resp, code)
			}
		}
		if host.Sleep(ctx, backoff) != nil {
			return nil, context.Cause(ctx)
		}
	}
}

// forwarded is a request in an Envelope.
type forwarded struct {
	kmsg.EnvelopeRequest
	inner kmsg.Request
}

// forward wraps a request as a broker does for its client.
func forward(q kmsg.Request, user string) *forwarded {
	const length = 4
	return &forwarded{inner: q,
		RequestData: formatter.AppendRequest(nil, q, 1)[length:], ClientHostAddress: []byte{127, 0, 0, 1},
		RequestPrincipal: (&kmsg.DefaultPrincipalData{Type: "User", Name: user}).AppendTo(nil)}
}
