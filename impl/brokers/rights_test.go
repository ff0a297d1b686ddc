package brokers

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// rule parses an ACL such as "allow User:alice * create topic prefixed team-".
func (r *fixture) rule(text string) (c kmsg.CreateACLsRequestCreation) {
	w := strings.Split(text, " ")
	c.Principal, c.Host, c.ResourceName = w[1], w[2], w[6]
	require.NoError(r, c.PermissionType.UnmarshalText([]byte(w[0])))
	require.NoError(r, c.Operation.UnmarshalText([]byte(w[3])))
	require.NoError(r, c.ResourceType.UnmarshalText([]byte(w[4])))
	require.NoError(r, c.ResourcePatternType.UnmarshalText([]byte(w[5])))
	return c
}

// grant creates ACLs, and returns the error of the first one.
func (r *fixture) grant(rules ...string) error {
	q := kmsg.NewPtrCreateACLsRequest()
	for _, text := range rules {
		q.Creations = append(q.Creations, r.rule(text))
	}
	all, resp := CreateACLs(r.m, q, r.at())
	r.write(all)
	return kerr.ErrorForCode(resp.Results[0].ErrorCode)
}

func TestRights(t *testing.T) {
	for _, c := range []struct {
		rules, from string
		may, open   bool // whether alice may describe orders, without and with allow.everyone.if.no.acl.found
	}{
		{"allow User:alice * describe topic literal orders", "10.0.0.1", true, true},
		{"allow User:alice * describe topic literal order", "10.0.0.1", false, true},
		{"allow User:alice * describe group literal orders", "10.0.0.1", false, true},
		{"allow User:bob * describe topic literal orders", "10.0.0.1", false, false},
		{"allow User:* * read topic literal *", "10.0.0.1", true, true},
		{"allow User:alice * all topic prefixed *", "10.0.0.1", false, true},
		{"allow User:alice * create topic prefixed or", "10.0.0.1", false, false},
		{"allow User:alice * all topic prefixed orders;deny User:alice * read topic literal orders", "10.0.0.1", true, true},
		{"allow User:alice * all topic literal orders;deny User:* * all topic prefixed o", "10.0.0.1", false, false},
		{"allow User:alice 10.0.0.1 all topic literal orders", "::ffff:10.0.0.1", true, true},
		{"allow User:alice 10.0.0.0/24 all topic literal orders", "10.0.0.255", true, true},
		{"allow User:alice 10.0.0.0/24 all topic literal orders", "10.0.1.0", false, false},
		{"allow User:alice 0:0:0:0:0:0:0:1 all topic literal orders", "::1", true, true},
		{"allow User:alice 2001:DB8::05 all topic literal orders", "2001:db8::5", true, true},
		{"allow User:alice 2001:db8::5 all topic literal orders", "2001:db8::6", false, false},
		{"allow User:alice fe80::1%eth0 all topic literal orders", "fe80::1%2", true, true},
		{"allow User:alice * all topic literal orders;deny User:alice 2001:db8::5 all topic literal orders", "2001:db8::5", false, false},
		{"allow User:alice * all topic literal orders;deny User:alice ::ffff:10.0.0.1 all topic literal orders", "10.0.0.1", false, false},
		{"allow User:alice * all topic literal orders;deny User:alice 010.0.0.01 all topic literal orders", "10.0.0.1", false, false},
	} {
		r := newFixture(t)
		require.NoError(t, r.grant(strings.Split(c.rules, ";")...))
		for open, want := range map[bool]bool{false: c.may, true: c.open} {
			rights := RightsOf(r.m, "User:alice", netip.MustParseAddr(c.from), open)
			assert.Equal(t, want, rights.May(kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, "orders"), "%s, open %t", c.rules, open)
		}
	}
}

// A client that may not describe a topic learns neither its name nor whether it exists.
func TestHiddenTopic(t *testing.T) {
	r := newFixture(t)
	r.start(1)
	r.topic([]int32{1})
	q := kmsg.NewPtrDeleteTopicsRequest()
	q.Topics = []kmsg.DeleteTopicsRequestTopic{{TopicID: orders}, {Topic: new("orders")}, {Topic: new("none")}}
	r.env.Rights = RightsOf(r.m, "User:alice", netip.IPv6Loopback(), false)
	all, resp := DeleteTopics(r.m, q, r.at())
	require.Empty(t, all)
	for i, out := range resp.Topics {
		assert.Equal(t, kerr.TopicAuthorizationFailed.Code, out.ErrorCode)
		assert.Equal(t, q.Topics[i], kmsg.DeleteTopicsRequestTopic{Topic: out.Topic, TopicID: out.TopicID})
		assert.NotContains(t, *out.ErrorMessage, "orders")
	}
}

// The controller never writes records that would crash a Kafka node: a duplicate ACL, a duplicate removal, or a
// name that Java would decode differently.
func TestACLsThatKafkaReplays(t *testing.T) {
	const rule = "allow User:alice * read topic literal "
	r := newFixture(t)
	require.NoError(t, r.grant(rule+"a", rule+"a"))
	require.NoError(t, r.grant(rule+"a"))
	require.ErrorIs(t, r.grant(rule+"\xff"), kerr.InvalidRequest)
	require.ErrorIs(t, r.grant(rule+strings.Repeat("x", configdef.MaxText+1)), kerr.InvalidRequest)
	require.Len(t, slices.Collect(r.m.ACLs()), 1)

	every := kmsg.DeleteACLsRequestFilter{ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1}
	q := &kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{every, every}}
	all, resp := DeleteACLs(r.m, q, r.at())
	require.Len(t, all, 1)
	require.Len(t, resp.Results[1].MatchingACLs, 1)

	var many []string
	for i := range MaxRecords + 1 {
		many = append(many, fmt.Sprint(rule, i))
	}
	require.ErrorIs(t, r.grant(many...), kerr.InvalidRequest)
	require.NoError(t, r.grant(many[1:]...))
	q.Filters = q.Filters[:1]
	all, resp = DeleteACLs(r.m, q, r.at())
	require.Empty(t, all)
	require.Empty(t, resp.Results[0].MatchingACLs)
	require.Contains(t, *resp.Results[0].ErrorMessage, "at most 10000 ACLs")
}
