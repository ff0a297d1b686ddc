// Package sasl authenticates connections of Kafka's protocol with PLAIN and SCRAM.
//
// A [Login] is the client's side, and a [Server] the listener's.
package sasl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// These are the supported mechanisms.
const (
	Plain    = "PLAIN"
	Scram256 = "SCRAM-SHA-256"
	Scram512 = "SCRAM-SHA-512"
)

// Supported reports whether a mechanism is implemented.
func Supported(mechanism string) bool {
	return mechanism == Plain || mechanism == Scram256 || mechanism == Scram512
}

// ErrFailed is wrapped by errors about a rejected mechanism or rejected credentials.
var ErrFailed = errors.New("SASL authentication failed")

// ErrClosed is wrapped, beside [io.EOF], if the server closes the connection during a SCRAM login. That is no rejection.
var ErrClosed = errors.New("the node closed the connection")

func failed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrFailed, fmt.Sprintf(format, args...))
}

// Login holds a client's credentials. The zero value disables SASL.
type Login struct {
	Mechanism, Username, Password string
}

// String describes the login without its password.
func (l Login) String() string { return fmt.Sprintf("%s user %q", l.Mechanism, l.Username) }

// Client returns the mechanism for franz-go's client, or nil if it is not supported.
func (l Login) Client() sasl.Mechanism {
	switch l.Mechanism {
	case Plain:
		return plain.Auth{User: l.Username, Pass: l.Password}.AsMechanism()
	case Scram256:
		return scram.Auth{User: l.Username, Pass: l.Password}.AsSha256Mechanism()
	case Scram512:
		return scram.Auth{User: l.Username, Pass: l.Password}.AsSha512Mechanism()
	}
	return nil
}

// Authenticate logs in on a connection that has exchanged ApiVersions. Set offered if the server listed
// SaslHandshake. The function ask must send a request in the newest common version and return its response.
func (l Login) Authenticate(offered bool, ask func(kmsg.Request) (kmsg.Response, error)) error {
	mechanism := l.Client()
	switch {
	case l == Login{}:
		return nil
	case mechanism == nil:
		return failed("mechanism %q is not supported", l.Mechanism)
	case !offered:
		return failed("the listener does not use SASL")
	}
	r, err := ask(&kmsg.SASLHandshakeRequest{Mechanism: l.Mechanism})
	if err != nil {
		return err
	}
	switch r := r.(*kmsg.SASLHandshakeResponse); r.ErrorCode {
	case 0:
	case kerr.UnsupportedSaslMechanism.Code:
		return failed("the listener does not offer %s, only %s", l.Mechanism, strings.Join(r.SupportedMechanisms, ", "))
	default:
		return failed("the listener does not use SASL (error %d)", r.ErrorCode)
	}
	session, token, err := mechanism.Authenticate(context.Background(), "")
	for done := false; err == nil && !done; {
		r, err = ask(&kmsg.SASLAuthenticateRequest{SASLAuthBytes: token})
		if errors.Is(err, io.EOF) && l.Mechanism != Plain { // see Server.Provisional
			return fmt.Errorf("%w (%w), as when it cannot verify %s: it may not have started or loaded its users; see its log", ErrClosed, err, l)
		}
		if err != nil {
			return err
		}
		challenge := r.(*kmsg.SASLAuthenticateResponse)
		if challenge.ErrorCode != 0 {
			return failed("the listener rejects the name or password of %s", l)
		}
		done, token, err = session.Challenge(challenge.SASLAuthBytes)
	}
	if err != nil {
		return failed("%s: %v", l, err)
	}
	return nil
}
