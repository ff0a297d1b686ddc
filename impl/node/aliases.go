package node

import (
	"context"

	"github.com/quorate/quorate/impl/node/internal/loop"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/internal/node/host"
)

// This file gives public names to the parts of private packages that a user of a node needs.

type (
	// TLS has the keys and certificates of connections.
	TLS = ssl.TLS
	// TLSConfig names the files of keys and certificates.
	TLSConfig = ssl.Config
	// ClientAuth specifies whether clients must present a certificate.
	ClientAuth = ssl.ClientAuth
)

// Values of ClientAuth.
const (
	ClientAuthNone      = ssl.ClientAuthNone
	ClientAuthRequested = ssl.ClientAuthRequested
	ClientAuthRequired  = ssl.ClientAuthRequired
)

// NewTLS reads keys and certificates.
func NewTLS(cfg TLSConfig) (*TLS, error) { return ssl.New(cfg) }

// LockDir locks a log directory's .lock file. The lock is released when the process exits.
func LockDir(dir string) (unlock func(), err error) { return host.OS.Lock(dir) }

// Caller identifies the sender of a request: its Principal and Addr, and whether it is Authorised.
type Caller = server.Caller

// Anonymous is the principal of a client without a certificate.
const Anonymous = server.Anonymous

// CallerOf returns the sender of the request that a Service is handling.
func CallerOf(ctx context.Context) Caller { return server.CallerOf(ctx) }

// Refusal is a reason for which a request or a connection is not served.
type Refusal = server.Refusal

// Reasons for refusals.
const (
	RefusedConnection     = server.RefusedConnection     // the connection limit was reached
	RefusedHandshake      = server.RefusedHandshake      // no TLS, or no trusted certificate
	RefusedFrame          = server.RefusedFrame          // the announced size is not allowed
	RefusedRequest        = server.RefusedRequest        // the request is malformed or unsupported
	RefusedPrincipal      = server.RefusedPrincipal      // the principal is not authorized
	RefusedSlowSender     = server.RefusedSlowSender     // a request did not arrive in time
	RefusedSlowReader     = server.RefusedSlowReader     // a response was not read in time
	RefusedAuthentication = server.RefusedAuthentication // the SASL login failed, or no mapping rule matches
	RefusedCopy           = server.RefusedCopy           // another process of the sender's replica runs
	RefusedMemory         = server.RefusedMemory         // too many bytes of responses were unread
)

type (
	// Stall is a reason why a follower that has a leader does not catch up.
	Stall = loop.Stall
	// Stalls describes the setbacks of a follower, for metrics.
	Stalls = loop.Stalls
	// LossError stops a node whose leader lacks committed records. The node's log was not truncated.
	LossError = loop.LossError
)

// Reasons for stalls.
const (
	StallSnapshotDeleted = loop.StallSnapshotDeleted // the leader deleted the snapshot in transit
	StallLogDeleted      = loop.StallLogDeleted      // the leader deleted the log after the installed snapshot
	StallSnapshotCorrupt = loop.StallSnapshotCorrupt // the received snapshot is corrupt
	StallResponseLost    = loop.StallResponseLost    // responses do not arrive whole, or have a corrupt batch
)

// StepsWithin is the longest time between two calls of an [Observer].
const StepsWithin = loop.StepsWithin
