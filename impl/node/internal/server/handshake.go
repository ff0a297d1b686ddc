package server

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"time"

	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/impl/wire"
)

// Listener holds the settings of one listener.
type Listener struct {
	// Name is empty for the quorum's listener.
	Name string
	TLS  *ssl.TLS     // nil: plain text
	SASL *sasl.Server // nil: none
	// Codec encodes the replica's responses, which name the leader's address on this listener.
	Codec *wire.Codec
}

// handshake runs the listener's TLS and SASL handshakes, and identifies the caller. Together they may take
// Limits.Handshake.
func (c *Conn) handshake() bool {
	deadline := time.Now().Add(c.s.cfg.Limits.Handshake)
	principal, ok := Anonymous, true
	if c.listener.TLS != nil {
		principal, ok = c.encrypt(deadline)
	}
	if ok && c.listener.SASL != nil {
		principal, ok = c.authenticate(deadline)
	}
	c.caller = Caller{Principal: principal, Addr: c.raw.RemoteAddr(), Listener: c.listener.Name, Authorised: c.s.allowed == nil || c.s.allowed[principal]}
	return ok
}

// encrypt runs the TLS handshake, and returns the principal of the client's certificate.
func (c *Conn) encrypt(deadline time.Time) (principal string, ok bool) {
	cfg, err := c.listener.TLS.Server()
	if err != nil {
		c.s.Refuse(RefusedHandshake, c.raw, err.Error())
		return "", false
	}
	ctx, cancel := context.WithDeadline(c.s.group.Ctx, deadline)
	defer cancel()
	conn := tls.Server(c.raw, cfg)
	if err := conn.HandshakeContext(ctx); err != nil {
		if c.s.group.Stopped() {
			return "", false
		}
		why := "the TLS handshake failed"
		if plain := new(tls.RecordHeaderError); errors.As(err, plain) {
			why = "the listener requires TLS, and the client does not use it"
		}
		c.s.Refuse(RefusedHandshake, c.raw, why, "error", err)
		return "", false
	}
	c.conn = conn
	chain := conn.ConnectionState().PeerCertificates
	if len(chain) == 0 || c.listener.SASL != nil {
		return Anonymous, true
	}
	if principal, err = c.listener.TLS.Principal(chain[0]); err != nil {
		c.s.Refuse(RefusedAuthentication, c.raw, "the certificate has no principal", "error", err)
	}
	return principal, err == nil
}

// authenticate runs the SASL exchange, and returns the user's principal.
func (c *Conn) authenticate(deadline time.Time) (principal string, ok bool) {
	c.conn.SetDeadline(deadline)
	user, err := c.listener.SASL.Accept(c.conn, c.s.cfg.Codec)
	switch {
	case err == nil:
		c.conn.SetDeadline(time.Time{})
		if lifetime := c.listener.SASL.Lifetime; lifetime > 0 {
			c.expires = time.Now().Add(lifetime)
		}
	case errors.Is(err, sasl.ErrFailed):
		c.s.Refuse(RefusedAuthentication, c.raw, "the client did not authenticate", "error", err)
	case !errors.Is(err, io.EOF) && !c.s.group.Stopped(): // port probes connect and close
		c.s.Refuse(RefusedHandshake, c.raw, "the SASL exchange was malformed, too large or too slow", "error", err)
	}
	return "User:" + user, err == nil
}

// expired reports whether the client must reconnect and authenticate again.
func (c *Conn) expired() bool { return !c.expires.IsZero() && time.Now().After(c.expires) }
