package server

import (
	"net"
	"time"
)

// Refusal is a reason for which a request or a connection is not served.
type Refusal uint8

// Reasons for refusals.
const (
	// RefusedConnection means that the connection limit was reached.
	RefusedConnection Refusal = iota
	// RefusedHandshake means that the client did not use TLS or had no trusted certificate.
	RefusedHandshake
	// RefusedFrame means that the announced request size is not allowed.
	RefusedFrame
	// RefusedRequest means that the request is malformed or unsupported.
	RefusedRequest
	// RefusedPrincipal means that the principal is not authorized.
	RefusedPrincipal
	// RefusedSlowSender means that a request did not arrive completely in time.
	RefusedSlowSender
	// RefusedSlowReader means that the client did not read the response in time.
	RefusedSlowReader
	// RefusedMemory means that too many bytes of responses were unread, or of requests were in progress.
	RefusedMemory
	// RefusedAuthentication means that the SASL login failed, or that no mapping rule matches the certificate.
	RefusedAuthentication
	// RefusedCopy means that another process of the sender's replica runs.
	RefusedCopy
	// Refusals is the number of reasons.
	Refusals
)

var refusalNames = [Refusals]string{
	"connections", "handshake", "frame", "request", "principal", "slow-sender", "slow-reader", "memory", "authentication", "copy",
}

func (r Refusal) String() string { return refusalNames[r] }

// logEvery bounds how often a reason is logged: clients must not fill the disk.
const logEvery = time.Second

// Refuse counts a refusal and logs it, if the reason was not logged just before.
func (s *Server) Refuse(r Refusal, conn net.Conn, why string, args ...any) {
	s.RefuseFrom(r, conn.RemoteAddr(), why, args...)
}

// RefuseFrom is Refuse for a remote address.
func (s *Server) RefuseFrom(r Refusal, from net.Addr, why string, args ...any) {
	s.refused[r].Add(1)
	now, last := time.Now().UnixNano(), s.loggedAt[r].Load()
	if now-last < int64(logEvery) || !s.loggedAt[r].CompareAndSwap(last, now) {
		return
	}
	args = append([]any{"node", int(s.cfg.ID), "from", from.String(), "reason", r.String(), "total", s.refused[r].Load()}, args...)
	s.group.Log().Warn("refused: "+why, args...)
}
