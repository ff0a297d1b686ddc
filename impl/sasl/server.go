package sasl

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/xdg-go/scram"

	"github.com/quorate/quorate/impl/wire"
)

// These are the requests of the SASL exchange.
const (
	Handshake    = wire.API(kmsg.SASLHandshake)
	Authenticate = wire.API(kmsg.SASLAuthenticate)
)

// APIs returns the requests that a codec needs in [wire.Codec.Extra] to serve the exchange.
func APIs() map[wire.API]wire.Versions {
	return map[wire.API]wire.Versions{Handshake: {Min: 0, Max: 1, OK: true}, Authenticate: {Min: 0, Max: 2, OK: true}}
}

// MaxFrame is the size limit of a request before authentication, in bytes.
const MaxFrame = 16 << 10

const (
	// maxVersionRequests allows a client to retry ApiVersions in older versions.
	maxVersionRequests = 3
	// failureDelay slows down password guessing (connection.failed.authentication.delay.ms).
	failureDelay = 100 * time.Millisecond
)

// Server holds the SASL settings of a listener.
type Server struct {
	// Mechanisms lists the enabled mechanisms (sasl.enabled.mechanisms).
	Mechanisms []string
	// Passwords maps the users of PLAIN to their passwords.
	Passwords map[string]string
	// Credentials looks up the users of SCRAM. If it is nil, there are none.
	Credentials func(mechanism, user string) (Credential, bool)
	// Lifetime, if positive, is how long an authenticated connection may be used
	// (connections.max.reauth.ms).
	Lifetime time.Duration
	// Provisional means that Credentials may lack users, or have old passwords. A failed SCRAM login then gets no
	// response: Kafka's clients take a rejection as final, but try another node after a closed connection.
	Provisional bool
}

// Credential holds the keys that a server stores for a SCRAM password.
type Credential struct {
	Salt, StoredKey, ServerKey []byte
	Iterations                 int
}

// Accept serves ApiVersions and the SASL exchange on a new connection, and returns the authenticated
// user. It reads nothing beyond the exchange. The caller sets a deadline, and closes the connection
// after an error.
func (s *Server) Accept(conn io.ReadWriter, codec *wire.Codec) (user string, err error) {
	e := exchange{conn: conn, codec: codec}
	mechanism, err := e.handshake(s.Mechanisms)
	if err != nil {
		return "", err
	}
	step := s.plain
	if mechanism != Plain {
		step = s.scram(mechanism)
	}
	for user == "" {
		token, err := e.token()
		if err != nil {
			return "", err
		}
		var challenge string
		if user, challenge, err = step(string(token)); err != nil {
			time.Sleep(failureDelay)
			if mechanism == Plain || !s.Provisional {
				e.reject(mechanism)
			}
			return "", err
		}
		if err := e.challenge([]byte(challenge)); err != nil {
			return "", err
		}
	}
	return user, nil
}

// plain verifies the only message of RFC 4616.
func (s *Server) plain(token string) (user, challenge string, err error) {
	parts := strings.Split(token, "\x00")
	if len(parts) != 3 || parts[1] == "" || parts[2] == "" {
		return "", "", failed("the PLAIN message lacks a user name or a password")
	}
	user = parts[1]
	password, known := s.Passwords[user]
	want, got := sha256.Sum256([]byte(password)), sha256.Sum256([]byte(parts[2])) // comparing hashes also hides the password's length
	switch matches := subtle.ConstantTimeCompare(want[:], got[:]) == 1; {
	case !known:
		return "", "", failed("PLAIN user %.100q is not in the JAAS configuration", user)
	case !matches:
		return "", "", failed("wrong password for PLAIN user %.100q", user)
	case parts[0] != "" && parts[0] != user:
		return "", "", failed("PLAIN user %.100q tried to act as another user", user)
	}
	return user, "", nil
}

// tokenLogin matches a SCRAM message whose user is the id of a delegation token (KIP-48).
var tokenLogin = regexp.MustCompile(`,tokenauth=(?i:true)(,|$)`)

// scram returns a function that verifies the messages of one RFC 5802 conversation.
func (s *Server) scram(mechanism string) func(string) (user, challenge string, err error) {
	hash := scram.SHA256
	if mechanism == Scram512 {
		hash = scram.SHA512
	}
	var unknown error
	server, _ := hash.NewServer(func(user string) (stored scram.StoredCredentials, _ error) { // never fails
		if s.Credentials != nil {
			if c, ok := s.Credentials(mechanism, user); ok {
				stored.Salt, stored.Iters, stored.StoredKey, stored.ServerKey = string(c.Salt), c.Iterations, c.StoredKey, c.ServerKey
				return stored, nil
			}
		}
		unknown = failed("user %.100q has no %s credential in this node's metadata", user, mechanism)
		return stored, unknown
	})
	c := server.NewConversation()
	return func(token string) (user, challenge string, err error) {
		switch challenge, err = c.Step(token); {
		case tokenLogin.MatchString(token):
			return "", "", failed("the client logs in with a delegation token, which is not supported")
		case unknown != nil:
			return "", "", unknown
		case err != nil: // the error text may quote the client's message
			return "", "", failed("wrong password or malformed message for %s user %.100q", mechanism, c.Username())
		case c.Username() == "" || c.AuthzID() != "" && c.AuthzID() != c.Username():
			return "", "", failed("%s user %.100q tried to act as another user", mechanism, c.Username())
		case c.Valid():
			user = c.Username()
		}
		return user, challenge, nil
	}
}

// exchange reads and writes the frames before authentication.
type exchange struct {
	conn  io.ReadWriter
	codec *wire.Codec
	last  wire.Request
	raw   bool // after SaslHandshake version 0, tokens have no request header
}

// read reads a request, and decodes it only if its API is allowed.
func (e *exchange) read(allowed ...wire.API) error {
	frame, err := wire.ReadFrame(e.conn, MaxFrame, nil)
	if err != nil {
		return err
	}
	if len(frame) >= 2 {
		if api := int16(binary.BigEndian.Uint16(frame)); !slices.Contains(allowed, wire.API(api)) {
			return failed("the listener requires SASL, and the client sent %s instead", kmsg.NameForKey(api))
		}
	}
	return e.codec.ReadRequest(frame, &e.last)
}

func (e *exchange) respond(r kmsg.Response) error {
	_, err := e.conn.Write(e.codec.AppendBody(nil, e.last.Header, r))
	return err
}

// handshake answers ApiVersions and SaslHandshake, and returns the mechanism.
func (e *exchange) handshake(enabled []string) (string, error) {
	for range maxVersionRequests + 1 {
		if err := e.read(wire.ApiVersions, Handshake); err != nil {
			return "", err
		}
		q, ok := e.last.Body.(*kmsg.SASLHandshakeRequest)
		if !ok {
			if _, err := e.conn.Write(e.codec.AppendApiVersions(nil, e.last.Header, e.last.Refused)); err != nil {
				return "", err
			}
			continue
		}
		r := &kmsg.SASLHandshakeResponse{SupportedMechanisms: enabled}
		if !slices.Contains(enabled, q.Mechanism) || !Supported(q.Mechanism) {
			r.ErrorCode = kerr.UnsupportedSaslMechanism.Code
			e.respond(r) // the connection is closed either way
			return "", failed("mechanism %.30q is not in sasl.enabled.mechanisms", q.Mechanism)
		}
		e.raw = q.Version == 0
		return q.Mechanism, e.respond(r)
	}
	return "", failed("the client repeats ApiVersions instead of authenticating")
}

func (e *exchange) token() ([]byte, error) {
	if e.raw {
		return wire.ReadFrame(e.conn, MaxFrame, nil)
	}
	if err := e.read(Authenticate); err != nil {
		return nil, err
	}
	return e.last.Body.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes, nil
}

func (e *exchange) challenge(b []byte) error {
	if !e.raw {
		return e.respond(&kmsg.SASLAuthenticateResponse{SASLAuthBytes: b})
	}
	_, err := e.conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...))
	return err
}

// reject reports the failure to the client, without its reason.
func (e *exchange) reject(mechanism string) {
	if !e.raw {
		message := "Authentication failed: invalid credentials for SASL mechanism " + mechanism
		e.respond(&kmsg.SASLAuthenticateResponse{ErrorCode: kerr.SaslAuthenticationFailed.Code, ErrorMessage: &message})
	}
}
