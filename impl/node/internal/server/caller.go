package server

import (
	"context"
	"net"

	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/wire"
)

// Anonymous is the principal of a client without a certificate.
const Anonymous = "User:ANONYMOUS"

// Caller identifies the sender of a request.
type Caller struct {
	// Principal is User: and the SASL user or the certificate's mapped name, or Anonymous.
	Principal string
	// Authorised is set if the caller may send any request. Other callers may send only ApiVersions and, through a
	// broker, the requests that a node.Guarded service allows.
	Authorised bool
	// Forwarded is set if a broker parsed the request and forwarded it for the caller.
	Forwarded bool
	Addr      net.Addr
	// ClientID is the client.id of the request.
	ClientID string
	// TokenAuthenticated is set if a broker authenticated the client by a delegation token.
	TokenAuthenticated bool
	// Listener names the listener that accepted the connection. It is empty for the quorum's.
	Listener string
}

type callerKey struct{}

// CallerOf returns the sender of the request that a Service is handling.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// authorize refuses a request that the client may not send. Kafka's controller checks this first
// (ControllerApis), and serves only ApiVersions to everyone.
func (c *Conn) authorize(req *wire.Request) bool {
	if c.caller.Authorised || req.API == wire.ApiVersions {
		return true
	}
	req.Refused = dial.ClusterAuthorizationFailed
	c.s.Refuse(RefusedPrincipal, c.raw, "the principal is not in super.users", "principal", c.caller.Principal, "api", int(req.API))
	return false
}

// WithCaller returns a context for which [CallerOf] returns c.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// AllowsAnonymous reports whether super.users admits a client without a certificate.
func (s *Server) AllowsAnonymous() bool { return s.allowed == nil || s.allowed[Anonymous] }
