package controller

import (
	"context"
	"net"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Brokers forward clients' requests without authorizing them. This file authorizes clients other than super users,
// by the ACLs in the log (ControllerApis).

// byResource marks requests that are authorized for each topic or group that they name.
const byResource = kmsg.ACLOperationAny

// needs maps a request to the cluster operation that it requires. Other requests are for super users only.
var needs = map[kmsg.Key]kmsg.ACLOperation{
	kmsg.CreateTopics:               byResource,
	kmsg.DeleteTopics:               byResource,
	kmsg.CreatePartitions:           byResource,
	kmsg.IncrementalAlterConfigs:    byResource,
	kmsg.AlterConfigs:               byResource,
	kmsg.CreateDelegationToken:      byResource,
	kmsg.RenewDelegationToken:       byResource,
	kmsg.ExpireDelegationToken:      byResource,
	kmsg.DescribeQuorum:             kmsg.ACLOperationDescribe,
	kmsg.ListPartitionReassignments: kmsg.ACLOperationDescribe,
	kmsg.AllocateProducerIDs:        kmsg.ACLOperationClusterAction,
	kmsg.AlterClientQuotas:          kmsg.ACLOperationAlterConfigs,
	kmsg.CreateACLs:                 kmsg.ACLOperationAlter,
	kmsg.DeleteACLs:                 kmsg.ACLOperationAlter,
	kmsg.AlterUserSCRAMCredentials:  kmsg.ACLOperationAlter,
	kmsg.ElectLeaders:               kmsg.ACLOperationAlter,
	kmsg.AlterPartitionAssignments:  kmsg.ACLOperationAlter,
	kmsg.UpdateFeatures:             kmsg.ACLOperationAlter,
	kmsg.UnregisterBroker:           kmsg.ACLOperationAlter,
	kmsg.UnregisterController:       kmsg.ACLOperationAlter,
	kmsg.AddRaftVoter:               kmsg.ACLOperationAlter,
	kmsg.RemoveRaftVoter:            kmsg.ACLOperationAlter,
}

// Guarded implements [node.Guarded]. It reports whether ACLs are in use.
func (c *Controller) Guarded() bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.image.Has(new(records.AccessControlEntryRecord))
}

// Authorize implements [node.Guarded]. Only the active controller is guaranteed to have all ACLs.
func (c *Controller) Authorize(who node.Caller, q kmsg.Request) (code int16, why string) {
	switch op, known := needs[kmsg.Key(q.Key())]; {
	case !c.cfg.Authorizer:
		why = who.Principal + " is not one of super.users of the controllers, which apply no ACLs without authorizer.class.name."
	case !known:
		why = "Only super.users of the controllers may send this request."
	case c.activeTerm() == nil:
		return notController, ""
	case op != byResource:
		why = c.rights(who).LacksOfCluster(op)
	}
	if why != "" {
		c.logDenial(who, q, nil, why)
		return kerr.ClusterAuthorizationFailed.Code, why
	}
	return 0, ""
}

// rights returns a caller's rights. A direct caller is a super user, since the node refuses all others.
func (c *Controller) rights(who node.Caller) *brokers.Rights {
	if !who.Forwarded || who.Authorised {
		return nil
	}
	var m *image.Image
	if t := c.term.Load(); t != nil {
		m = t.committed.Load()
	} else {
		m = c.view()
	}
	addr, _ := who.Addr.(*net.TCPAddr)
	return brokers.RightsOf(m, who.Principal, addr.AddrPort().Addr(), c.cfg.AllowWithoutACL)
}

// decidedFor is like [decided], for a decision that depends on the client's identity.
func decidedFor[Q kmsg.Request, R kmsg.Response](ctx context.Context, c *Controller, q Q, by decision[Q, R]) kmsg.Response {
	who := node.CallerOf(ctx)
	rights := c.rights(who)
	// A broker forwards only the requests of authenticated clients (ControllerApis.allowTokenRequests).
	client := brokers.Client{Principal: who.Principal, ID: who.ClientID, MayUseTokens: !who.TokenAuthenticated && (who.Forwarded || who.Principal != node.Anonymous)}
	return decided(ctx, c, q, func(m *image.Image, q Q, e *brokers.Env) ([][]byte, R) {
		e.Rights, e.Client = rights, client
		return by(m, q, e)
	})
}

// decidedOnACLs is like [decided], for ACL requests. It refuses them if there is no authorizer, since the ACLs
// would not be enforced.
func decidedOnACLs[Q kmsg.Request, R kmsg.Response](ctx context.Context, c *Controller, q Q, by decision[Q, R]) kmsg.Response {
	if !c.cfg.Authorizer {
		return wire.Failed(q, kerr.SecurityDisabled.Code, "The controllers have no authorizer.class.name.")
	}
	return decided(ctx, c, q, by)
}

// refuseAlter returns a refusal if the client may not change the configuration of a resource.
func refuseAlter(rights *brokers.Rights, r resource) *refusal {
	const op = kmsg.ACLOperationAlterConfigs
	var refused refusal
	switch r.kind {
	case topicResource:
		refused = refusal{kerr.TopicAuthorizationFailed.Code, rights.Lacks(op, kmsg.ACLResourceTypeTopic, r.name)}
	case groupResource:
		refused = refusal{kerr.GroupAuthorizationFailed.Code, rights.Lacks(op, kmsg.ACLResourceTypeGroup, r.name)}
	default:
		refused = refusal{kerr.ClusterAuthorizationFailed.Code, rights.LacksOfCluster(op)}
	}
	if refused.message == "" {
		return nil
	}
	return &refused
}
