package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Guarded is a [Service] whose cluster may have access rules for the clients of its brokers.
type Guarded interface {
	// Guarded reports whether the cluster has access rules.
	Guarded() bool
	// Authorize checks a forwarded request of a client that is not among [Config.SuperUsers]. If code is
	// 0, the request is handled for a [Caller] that is not Authorised.
	Authorize(who Caller, q kmsg.Request) (code int16, why string)
}

// notForwarded lists the controller requests that Kafka rejects inside an Envelope, in addition to the KRaft
// requests.
var notForwarded = []kmsg.Key{
	kmsg.Envelope, kmsg.BrokerRegistration, kmsg.BrokerHeartbeat, kmsg.ControllerRegistration, kmsg.AlterPartition, kmsg.AssignReplicasToDirs,
	kmsg.DescribeCluster, kmsg.DescribeConfigs, kmsg.DescribeACLs, kmsg.UpdateRaftVoter, kmsg.SASLHandshake, kmsg.SASLAuthenticate,
}

// envelope answers Envelope: a request that a broker forwards with its client's principal (KIP-590). The
// inner request may be for the service or about the quorum. If this node is not the leader, the envelope
// itself fails, so that the broker looks for the leader.
func (n *Node) envelope(ctx context.Context, q *kmsg.EnvelopeRequest) kmsg.Response {
	resp := q.ResponseKind().(*kmsg.EnvelopeResponse)
	if n.cfg.OnCall != nil && len(q.RequestPrincipal) == 0 {
		resp.ResponseData = n.cfg.OnCall(ctx, q.RequestData)
		return resp
	}
	if string(q.RequestPrincipal) == copies.Principal {
		var served copies.Source
		if n.cfg.Repair {
			served = source{n}
		}
		resp.ResponseData = copies.Serve(ctx, served, source{n}, n.ClusterID(), q.RequestData)
		return resp
	}
	const length = 4 // bytes in a frame's size prefix
	var inner wire.Request
	var client kmsg.DefaultPrincipalData
	if len(q.RequestPrincipal) > wire.MaxMessage {
		n.server.RefuseFrom(RefusedRequest, CallerOf(ctx).Addr, "the principal of a forwarded request is too large", "bytes", len(q.RequestPrincipal), "limit", wire.MaxMessage)
	}
	if len(q.RequestPrincipal) > wire.MaxMessage || client.ReadFrom(q.RequestPrincipal) != nil {
		resp.ErrorCode = kerr.PrincipalDeserializationFailure.Code
		return resp
	}
	var limit *wire.LimitError
	switch err := n.codec.ReadRequest(q.RequestData, &inner); {
	case errors.As(err, &limit):
		n.server.RefuseFrom(RefusedRequest, CallerOf(ctx).Addr, "a forwarded request is too large", "error", err)
		if frame := n.codec.AppendLimitRefusal(nil, inner.Header, limit); len(frame) > 0 {
			resp.ResponseData = frame[length:]
		} else {
			resp.ErrorCode = kerr.MessageTooLarge.Code
		}
		return resp
	case err != nil:
		resp.ErrorCode = kerr.UnsupportedVersion.Code
		return resp
	case inner.Body == nil || slices.Contains(notForwarded, kmsg.Key(inner.API)):
		resp.ErrorCode = kerr.InvalidRequest.Code
		return resp
	}
	var frame []byte
	caller := Caller{Principal: client.Type + ":" + client.Name, Forwarded: true, TokenAuthenticated: client.TokenAuthenticated, Addr: &net.TCPAddr{IP: q.ClientHostAddress}}
	if code, why := n.authorizeForwarded(&caller, inner.Body); code != 0 {
		if n.cfg.Answered != nil {
			n.cfg.Answered(inner.API, code, 0)
		}
		refusal := wire.Failed(inner.Body, code, why)
		if refusal == nil { // the inner response has no error field
			resp.ErrorCode = code
			return resp
		}
		frame = n.codec.AppendBody(nil, inner.Header, refusal)
	} else {
		frame = n.answerOutsideCore(server.WithCaller(ctx, caller), nil, &inner)
	}
	if len(frame) < length {
		resp.ErrorCode = kerr.UnknownServerError.Code // the node is stopping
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

// authorizeForwarded returns the error code and reason for refusing a forwarded request, or 0. Brokers
// do not authorize these requests. It sets who.Authorised if the client may send any request.
func (n *Node) authorizeForwarded(who *Caller, q kmsg.Request) (code int16, why string) {
	const refused = int16(dial.ClusterAuthorizationFailed)
	service, _ := n.cfg.Service.(Guarded)
	switch {
	case slices.Contains(n.cfg.SuperUsers, who.Principal):
	case n.cfg.SuperUsers != nil && service != nil:
		return service.Authorize(*who, q)
	case n.cfg.SuperUsers != nil:
		why = who.Principal + " is not in super.users on the controllers, and no other access rules are configured."
	case service != nil && service.Guarded():
		why = "The cluster has ACLs, but the controllers cannot apply them: set super.users and authorizer.class.name."
	}
	if why != "" {
		n.server.RefuseFrom(RefusedPrincipal, who.Addr, "no access rule allows a forwarded request",
			"request", kmsg.NameForKey(q.Key()), "error", fmt.Sprintf("%.300s", why))
		return refused, why
	}
	who.Authorised = true
	return 0, ""
}
