package doctor

// This file has the probe's connection to one address.

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
	"github.com/quorate/quorate/internal/node/client"
)

// session is a connection to one address. It connects again after an error.
type session struct {
	ctx     context.Context
	timeout time.Duration
	dial    func() (*client.Conn, error)
	conn    *client.Conn // nil after an error
}

// query makes a new connection to an address, calls ask with it, and records any error in the response.
func (p *Probe) query(ctx context.Context, address string, ask func(*session, *Response) error) Response {
	dialer := p.Dialer
	dialer.ClientID = logline.DoctorID
	s := &session{ctx: ctx, timeout: p.Timeout, dial: func() (*client.Conn, error) {
		return dialer.Dial(address, time.Now().Add(p.Timeout))
	}}
	defer s.close()
	r := Response{Address: address}
	err := s.connect()
	r.handshake = err
	if err == nil {
		if secure, ok := s.conn.Conn.(*tls.Conn); ok {
			r.certificate = secure.ConnectionState().PeerCertificates[0]
		}
		err = ask(s, &r)
	} else {
		r.certificate = refusedCertificate(err)
	}
	if err == nil {
		return r
	}
	op, _ := errors.AsType[*net.OpError](err)
	connected := op == nil || op.Op != "dial"
	r.dropped = connected && dialer.TLS == nil && dialer.Login == sasl.Login{}
	r.closesLogin = r.handshake != nil && dialer.Login != sasl.Login{} && errors.Is(err, io.EOF)
	r.hangs = connected && timedOut(err)
	r.silent = r.hangs || errors.Is(err, syscall.ECONNREFUSED)
	r.unreached = r.hangs || !connected
	r.Text = "no answer: " + err.Error()
	if r.hangs {
		r.Text = "no answer: the connection was accepted, but the request timed out"
	}
	return r
}

func timedOut(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

func (s *session) connect() (err error) {
	if err = s.ctx.Err(); err == nil && s.conn == nil {
		s.conn, err = s.dial()
	}
	return err
}

func (s *session) close() {
	if s.conn != nil {
		s.conn.Close()
		s.conn = nil
	}
}

// request sends a request to the session's address, never to another node.
func request[R kmsg.Response](s *session, q kmsg.Request) (response R, err error) {
	if err := s.connect(); err != nil {
		return response, err
	}
	conn := s.conn
	defer context.AfterFunc(s.ctx, func() { conn.Close() })()
	conn.SetDeadline(time.Now().Add(s.timeout))
	conn.Peer.DescribesCluster = true // only brokers get that request, and they serve it at any metadata.version
	r, err := conn.Ask(q)
	if err != nil {
		s.close()
		return response, err
	}
	return r.(R), nil
}

// lacks reports whether the node is known not to accept a kind of request.
func (s *session) lacks(key kmsg.Key) bool { return s.connect() == nil && s.conn.Serves(key) < 0 }
