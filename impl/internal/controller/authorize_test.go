package controller

import (
	"testing"

	"github.com/quorate/quorate/impl/node"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Without an authorizer ACLs grant nothing, and they never grant the requests that only brokers may send.
func TestAuthorize(t *testing.T) {
	k := newCluster(t)
	all := &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeCluster, ResourceName: "kafka-cluster", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:alice", Host: "*", Operation: kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}}
	grant := func() error {
		return kerr.ErrorForCode(k.c.Handle(t.Context(), all).(*kmsg.CreateACLsResponse).Results[0].ErrorCode)
	}
	asks := func(q kmsg.Request) error {
		code, _ := k.c.Authorize(node.Caller{Principal: "User:alice", Forwarded: true}, q)
		return kerr.ErrorForCode(code)
	}
	require.ErrorIs(t, grant(), kerr.SecurityDisabled)
	require.ErrorIs(t, asks(new(kmsg.CreateTopicsRequest)), kerr.ClusterAuthorizationFailed)

	k.c.cfg.Authorizer = true
	require.ErrorIs(t, asks(all), kerr.ClusterAuthorizationFailed)
	require.NoError(t, grant())
	require.NoError(t, asks(all))
	require.ErrorIs(t, asks(asBroker(7)), kerr.ClusterAuthorizationFailed)
	k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch + 1, Leader: 9})
	require.ErrorIs(t, asks(all), kerr.NotController)
}
