package node

import (
	"context"
	"errors"
	"net"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Guarded is a [Service] whose cluster may have rules about what clients of its brokers may do.
type Guarded interface {
	// Guarded says whether there are any.
	Guarded() bool
	// Authorize judges a forwarded request of a client who is not among [Config.SuperUsers]. With code 0
	// it is handled, for a [Caller] who is not Authorised.
	Authorize(who Caller, q kmsg.Request) (code int16, why string)
}

// envelope answers Envelope: a request that a broker forwards for a client, with his principal
// (KIP-590). What is in it may be for the service, or about the quorum. That the node does not lead is
// an error of the envelope, upon which the broker looks for the leader.
func (n *Node) envelope(ctx context.Context, q *kmsg.EnvelopeRequest) kmsg.Response {
	resp := q.ResponseKind().(*kmsg.EnvelopeResponse)
	const length = 4 // of the size that starts a frame
	var inner wire.Request
	var client kmsg.DefaultPrincipalData
	if len(q.RequestPrincipal) > wire.MaxMessage {
		n.server.refuseFrom(RefusedRequest, CallerOf(ctx).Addr, "the principal of a forwarded request is too large", "bytes", len(q.RequestPrincipal), "limit", wire.MaxMessage)
	}
	if len(q.RequestPrincipal) > wire.MaxMessage || client.ReadFrom(q.RequestPrincipal) != nil {
		resp.ErrorCode = kerr.PrincipalDeserializationFailure.Code
		return resp
	}
	var limit *wire.LimitError
	switch err := n.codec.ReadRequest(q.RequestData, &inner); {
	case errors.As(err, &limit):
		n.server.refuseFrom(RefusedRequest, CallerOf(ctx).Addr, "a forwarded request is too large", "error", err)
		if frame := n.codec.AppendLimitRefusal(nil, inner.Header, limit); len(frame) > 0 {
			resp.ResponseData = frame[length:]
		} else {
			resp.ErrorCode = kerr.MessageTooLarge.Code
		}
		return resp
	case err != nil:
		resp.ErrorCode = kerr.UnsupportedVersion.Code
		return resp
	case inner.Body == nil || inner.API == wire.Envelope: // of a replica, or of who knows no versions yet
		resp.ErrorCode = kerr.InvalidRequest.Code
		return resp
	}
	var frame []byte
	caller := Caller{Principal: client.Type + ":" + client.Name, Forwarded: true, TokenAuthenticated: client.TokenAuthenticated, Addr: &net.TCPAddr{IP: q.ClientHostAddress}}
	if code, why := n.server.judgeForwarded(&caller, inner.Body); code != 0 {
		refusal := wire.Failed(inner.Body, code, why)
		if refusal == nil { // its response has no place for an error
			resp.ErrorCode = code
			return resp
		}
		frame = n.codec.AppendBody(nil, inner.Header, refusal)
	} else {
		frame = n.answerAside(context.WithValue(ctx, callerKey{}, caller), nil, &inner)
	}
	if len(frame) < length {
		resp.ErrorCode = kerr.UnknownServerError.Code // the node stops
		return resp
	}
	resp.ResponseData = frame[length:]
	if r, err := n.codec.ReadBody(resp.ResponseData, inner.Header, inner.Body); err == nil {
		if wire.HasError(r, kerr.NotController.Code) || wire.HasError(r, int16(core.NotLeaderOrFollower)) {
			resp.ErrorCode, resp.ResponseData = kerr.NotController.Code, nil
		}
	}
	return resp
}

// judgeForwarded says why a client may not ask through a broker, which has judged nothing; 0 if he may.
// It notes whether he may do all.
func (s *server) judgeForwarded(who *Caller, q kmsg.Request) (code int16, why string) {
	const refused = int16(clusterAuthorizationFailed)
	service, _ := s.n.cfg.Service.(Guarded)
	switch {
	case s.allowed[who.Principal]:
	case s.allowed != nil && service != nil:
		return service.Authorize(*who, q)
	case s.allowed != nil:
		return refused, who.Principal + " is not one of super.users of the controllers, which know no other rules."
	case service != nil && service.Guarded():
		return refused, "The cluster has ACLs, which its controllers apply only with super.users and authorizer.class.name."
	}
	who.Authorised = true
	return 0, ""
}
