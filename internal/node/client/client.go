// Package client sends single requests to nodes, for the commands of kraftd and for the doctor.
//
// Its error messages are meant to follow the node's address, as in "host:9093 cannot be reached".
package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/host"
)

// Dialer holds the security settings of connections. The zero value uses PLAINTEXT.
type Dialer struct {
	TLS   *ssl.TLS
	Login sasl.Login
	Host  *host.Host // nil, except in a simulation
	// ClientID names the program in requests. The default is kraftd.
	ClientID string
}

// NewDialer loads the keys that a configuration names.
func NewDialer(c *config.Client) (Dialer, error) {
	t, err := c.TLS()
	return Dialer{TLS: t, Login: c.Login}, err
}

// Conn is an authenticated connection. It handles one request at a time.
type Conn struct {
	net.Conn
	// Peer and Features are from the node's ApiVersions response.
	Peer     wire.Peer
	Features []kmsg.ApiVersionsResponseSupportedFeature

	codec  wire.Codec
	header wire.Header
}

// Dial connects and authenticates. The deadline also applies to all requests.
func (d Dialer) Dial(addr string, deadline time.Time) (*Conn, error) {
	return d.dial(context.Background(), addr, deadline)
}

// DialContext is like Dial, but closes the connection when the context ends.
func (d Dialer) DialContext(ctx context.Context, addr string) (*Conn, error) {
	return d.dial(ctx, addr, time.Time{})
}

func (d Dialer) dial(ctx context.Context, addr string, deadline time.Time) (*Conn, error) {
	conn, err := d.connect(ctx, addr, deadline)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	conn.SetDeadline(deadline)
	c := &Conn{Conn: conn, header: wire.Header{ClientID: cmp.Or(d.ClientID, "kraftd")}}
	if err := c.open(d.Login); err != nil {
		conn.Close()
		return nil, err
	}
	return c, nil
}

func (d Dialer) connect(ctx context.Context, addr string, deadline time.Time) (net.Conn, error) {
	if !deadline.IsZero() {
		var cancel func()
		ctx, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}
	conn, err := d.Host.OrOS().Dial(ctx, "tcp", addr)
	if d.TLS == nil {
		if err != nil {
			return nil, fmt.Errorf("cannot be reached: %w", err)
		}
		return conn, nil
	}
	if err == nil {
		name, _, _ := net.SplitHostPort(addr) // addr is valid, because the dial succeeded
		secure := tls.Client(conn, d.TLS.Client(name))
		if err = secure.HandshakeContext(ctx); err == nil {
			return secure, nil
		}
		conn.Close()
	}
	return nil, fmt.Errorf("cannot be reached by TLS: %w", err)
}

func (c *Conn) open(login sasl.Login) error {
	q := kmsg.NewPtrApiVersionsRequest()
	q.Version, q.ClientSoftwareName, q.ClientSoftwareVersion = 3, c.header.ClientID, "0"
	r, frame, err := c.exchange(q)
	c.header.Version = q.Version
	peer, code, _ := c.codec.ReadPeer(frame, c.header) // unlike kmsg, ReadPeer understands a version 0 refusal
	if code != 0 {
		return Refusal(int16(code), nil)
	} else if err != nil {
		return err
	}
	c.Peer, c.Features = peer, r.(*kmsg.ApiVersionsResponse).SupportedFeatures
	if err := login.Authenticate(c.Serves(kmsg.SASLHandshake) >= 0, c.Ask); err != nil {
		return fmt.Errorf("rejected the login: %w", err)
	}
	return nil
}

// Serves returns the newest version of a request that the node serves, or -1.
func (c *Conn) Serves(api kmsg.Key) int16 {
	if v, ok := c.Peer.Offered[wire.API(api)]; ok && (api != kmsg.DescribeCluster || c.Peer.DescribesCluster) {
		return v.Max
	}
	return -1
}

// ErrNotServed means that a node does not list a request, which was therefore not sent.
var ErrNotServed = errors.New("does not serve")

// Ask sends a request in the newest version that both ends support, and returns the response.
func (c *Conn) Ask(q kmsg.Request) (kmsg.Response, error) {
	version := c.Serves(kmsg.Key(q.Key()))
	if version < 0 {
		return nil, fmt.Errorf("%w %s", ErrNotServed, kmsg.NameForKey(q.Key()))
	}
	q.SetVersion(min(version, q.MaxVersion()))
	r, _, err := c.exchange(q)
	return r, err
}

func (c *Conn) exchange(q kmsg.Request) (r kmsg.Response, frame []byte, err error) {
	c.header.Correlation++
	request := c.codec.AppendBodyRequest(nil, c.header, q)
	if len(request) == 0 {
		return nil, nil, errors.New("a text in the request is longer than 32,767 bytes")
	}
	if _, err = c.Write(request); err == nil {
		frame, err = wire.ReadFrame(c, wire.MaxResponse, nil)
	}
	if err == nil {
		r, err = c.codec.ReadBody(frame, c.header, q)
	}
	if err != nil {
		return nil, frame, fmt.Errorf("did not respond to %s: %w (check that both ends use the same security protocol)", kmsg.NameForKey(q.Key()), err)
	}
	return r, frame, nil
}

// Refusal returns the error for an error code in a response.
func Refusal(code int16, message *string) error {
	name := kerr.TypedErrorForCode(code).Message
	if message == nil {
		return fmt.Errorf("returned error %d (%s)", code, name)
	}
	return fmt.Errorf("returned error %d (%s): %s", code, name, *message)
}
