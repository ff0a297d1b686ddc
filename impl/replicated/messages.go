package replicated

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// This file has the format of the calls between nodes. A call is the cluster id and a list of requests, and returns their responses
// in order. For example, a follower forwards two commands:
//
//	call      kindCluster  kindCommand     kindCommand        kindCost
//	response               kindOK, result  kindRetry, reason  kindOK, leaderReport
//
// Nodes of the last release exchange these messages too, so a kind keeps its number and its body.

// message is a request to the leader, or its response.
type message struct {
	kind kind
	body []byte
	// applied is an offset that the leader's machine had reached with a forwarded command, or 0. It is not encoded.
	applied int64
	// abandoned is closed when the caller of a request has given up. It may be nil, and is not encoded either.
	abandoned <-chan struct{}
}

type kind byte

// Requests. Each is safe to repeat.
const (
	kindCluster  kind = iota + 1 // the cluster id
	kindOpen                     // the nonce of a session; the response is its offset
	kindCommand                  // a record; the response is the result
	kindRead                     // the response is the read index
	kindAdd                      // a change, in JSON
	kindRemove                   // a change
	kindTransfer                 // a change
	kindProgress                 // for any node; the response is its progress, in JSON
	kindCost                     // the response is a leaderReport, taken after the other requests are served
	kindTrip                     // kindRead in a call of its own; the response also has a commit's latency in nanoseconds
	kindApplied                  // kindRead that waits for the leader's machine
)

// needsOwnCall reports whether a request is slow or timed, and so must not share a call with others.
func (k kind) needsOwnCall() bool { return k >= kindAdd && k != kindApplied }

// Response kinds. Except for kindOK, the body is an error text.
const (
	kindOK         kind = iota + 64
	kindRetry           // the request has had no effect
	kindUnknown         // the request may have taken effect
	kindRefused         // the request had no effect, and a retry would fail too
	kindExpired         // the session was unknown
	kindForgotten       // the session no longer knows the outcome
	kindOversized       // the result is too large
	kindNoMajority      // the change would leave no live majority
)

func failure(k kind, format string, args ...any) message {
	return message{kind: k, body: fmt.Appendf(nil, format, args...)}
}

// mayHaveEffect reports whether a response leaves it possible that its request has had an effect.
func (r message) mayHaveEffect() bool {
	return r.kind == kindOK || r.kind == kindUnknown || r.kind == kindForgotten || r.kind == kindOversized
}

func (r message) asksForRetry() bool { return r.kind == kindRetry || r.kind == kindUnknown }

func (r message) endsSession() bool { return r.kind == kindExpired || r.kind == kindForgotten }

// failure returns the error of a final response other than kindOK.
func (r message) failure() (reason string, cause error) {
	switch r.kind {
	case kindExpired, kindForgotten:
		cause = ErrSession
	case kindNoMajority:
		cause = ErrNoMajority
	case kindOversized:
		cause = ErrTooLarge
	default:
		return "", errors.New(string(r.body))
	}
	return string(r.body), cause
}

// maxLongCall bounds the commands in a call, besides which it has kindCluster and kindCost.
const maxLongCall = 10_000

// leaderReport is the response to kindCost.
type leaderReport struct {
	cost        int64 // of a command, in nanoseconds
	applied     int64 // the offset that the machine has reached
	maxCommands int64 // in a call; followers of 0.11 send short calls unless they see it
}

func (r leaderReport) message() message {
	var body []byte
	for _, field := range []int64{r.cost, r.applied, r.maxCommands} {
		body = binary.AppendVarint(body, field)
	}
	return message{kind: kindOK, body: body}
}

// parseLeaderReport returns a zero report unless the message has all fields.
func parseLeaderReport(m message) (r leaderReport, isComplete bool) {
	for _, field := range []*int64{&r.cost, &r.applied, &r.maxCommands} {
		value, size := binary.Varint(m.body)
		if m.kind != kindOK || size <= 0 {
			return leaderReport{}, false
		}
		*field, m.body = value, m.body[size:]
	}
	return r, true
}

// encode writes each message as its kind, the length of its body as a varint, and that body.
func encode(messages []message) []byte {
	size := 0
	for _, m := range messages {
		size += 1 + binary.MaxVarintLen32 + len(m.body)
	}
	b := make([]byte, 0, size)
	for _, m := range messages {
		b = append(b, byte(m.kind))
		b = binary.AppendUvarint(b, uint64(len(m.body)))
		b = append(b, m.body...)
	}
	return b
}

// decode returns nil if b is malformed or exceeds the number of messages allowed in a call.
func decode(b []byte) (messages []message) {
	for len(b) > 0 {
		size, n := binary.Uvarint(b[1:])
		if n <= 0 || size > uint64(len(b)-1-n) || len(messages) > maxLongCall+1 {
			return nil
		}
		end := 1 + n + int(size)
		messages = append(messages, message{kind: kind(b[0]), body: b[1+n : end : end]})
		b = b[end:]
	}
	return messages
}
