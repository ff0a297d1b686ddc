package node

import (
	"context"
	"crypto/x509"
	"net"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/impl/wire"
)

// clusterAuthorizationFailed: Kafka's CLUSTER_AUTHORIZATION_FAILED.
const clusterAuthorizationFailed core.ErrorCode = 31

// Anonymous is the principal of who does not say who he is.
const Anonymous = "User:ANONYMOUS"

// Caller is who sends requests on a connection.
type Caller struct {
	// Principal is User: and the distinguished name of the certificate, or Anonymous.
	Principal string
	// Authorised: may do everything. Others may only ask for ApiVersions, and through a broker for what
	// a [Guarded] service lets them.
	Authorised bool
	// Forwarded: a broker has sent it on for him, and has looked at it.
	Forwarded bool
	Addr      net.Addr
	// ClientID is the client.id of the request.
	ClientID string
	// TokenAuthenticated is set if a broker authenticated the client by a delegation token.
	TokenAuthenticated bool
}

type callerKey struct{}

// CallerOf is who sent the request that a Service handles.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// caller is who is at the other end of a connection. chain is what TLS has verified of
// it, empty if there is none.
func (s *server) caller(conn net.Conn, chain []*x509.Certificate) Caller {
	c := Caller{Principal: Anonymous, Addr: conn.RemoteAddr()}
	if len(chain) > 0 {
		c.Principal = "User:" + ssl.DistinguishedName(chain[0].RawSubject)
	}
	c.Authorised = s.allowed == nil || s.allowed[c.Principal]
	return c
}

// authorise refuses a request of a client that may not ask it. Kafka's controller looks
// at this before anything else (ControllerApis), and serves only ApiVersions to all.
func (c *inConn) authorise(req *wire.Request) bool {
	if c.caller.Authorised || req.API == wire.ApiVersions {
		return true
	}
	req.Refused = clusterAuthorizationFailed
	c.s.refuse(RefusedPrincipal, c.raw, "the principal is not one of super.users", "principal", c.caller.Principal, "api", int(req.API))
	return false
}
