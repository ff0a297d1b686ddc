package sasl

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/wire"
)

var server = &Server{Mechanisms: []string{Plain, Scram256}, Passwords: map[string]string{"alice": "secret", "empty": ""}}

func request(q kmsg.Request) []byte { return kmsg.NewRequestFormatter().AppendRequest(nil, q, 1) }

func handshake(mechanism string) []byte {
	return request(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: mechanism})
}

func token(text string) []byte {
	return request(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte(text)})
}

// accept returns the user that the input authenticates, and the input that was left unread.
func accept(input []byte) (user, rest string, err error) {
	in := bytes.NewBuffer(input)
	user, err = server.Accept(struct {
		io.Reader
		io.Writer
	}{in, io.Discard}, &wire.Codec{Extra: APIs()})
	return user, in.String(), err
}

func TestAccept(t *testing.T) {
	const login = "\x00alice\x00secret"
	versions := request(&kmsg.ApiVersionsRequest{})
	for _, input := range [][]byte{
		slices.Concat(versions, handshake(Plain), token(login)),
		slices.Concat(handshake(Plain), token("alice"+login)),
		slices.Concat(request(&kmsg.SASLHandshakeRequest{Mechanism: Plain}), binary.BigEndian.AppendUint32(nil, uint32(len(login))), []byte(login)),
	} {
		user, rest, err := accept(append(input, "next"...))
		require.NoError(t, err)
		require.Equal(t, []string{"alice", "next"}, []string{user, rest})
	}
	for want, input := range map[string][]byte{
		"wrong password":          append(handshake(Plain), token(login+"x")...),
		"is not in the JAAS":      append(handshake(Plain), token("\x00bob\x00secret")...),
		"lacks a user name":       append(handshake(Plain), token("\x00empty\x00")...),
		"act as another user":     append(handshake(Plain), token("admin"+login)...),
		"has no SCRAM-SHA-256":    append(handshake(Scram256), token("n,,n=alice,r=x")...),
		"with a delegation token": append(handshake(Scram256), token("n,,n=alice,r=x,tokenauth=true")...),
		"not in sasl.enabled":     append(handshake(Scram512), token(login)...),
		"sent SASLAuthenticate":   token(login),
		"sent SASLHandshake":      append(handshake(Scram256), handshake(Plain)...),
		"sent Vote":               request(&kmsg.VoteRequest{}),
		"repeats ApiVersions":     bytes.Repeat(versions, 10),
		"at most 16384 are allow": binary.BigEndian.AppendUint32(nil, MaxFrame+1),
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			user, _, err := accept(input)
			require.ErrorContains(t, err, want)
			require.NotContains(t, err.Error(), "secret")
			require.Empty(t, user)
		})
	}
}

func FuzzAccept(f *testing.F) {
	f.Add(append(handshake(Plain), token("\x00alice\x00secret")...))
	f.Add(request(&kmsg.ApiVersionsRequest{Version: 9}))
	f.Fuzz(func(t *testing.T, input []byte) {
		if user, _, err := accept(input); err == nil {
			require.Equal(t, "alice", user)
			require.Contains(t, string(input), "secret")
		}
	})
}
