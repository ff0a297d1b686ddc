//go:build interop

package interop

// This file compares how kraftd and Kafka's controller authorize the requests that brokers forward.

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// authorizer enables ACLs. Nodes and tests are anonymous super users.
var authorizer = map[string]string{
	"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
}

// forward sends a request to a controller as a broker forwards it for a client.
func (m *member) forward(t *testing.T, user, host string, q kmsg.Request) kmsg.Response {
	t.Helper()
	const length, header = 4, 5
	r, err := askWithin(waitTimeout, m.addr, &kmsg.EnvelopeRequest{
		RequestData:       kmsg.NewRequestFormatter(kmsg.FormatterClientID(user)).AppendRequest(nil, q, 1)[length:],
		RequestPrincipal:  (&kmsg.DefaultPrincipalData{Type: "User", Name: user}).AppendTo(nil),
		ClientHostAddress: netip.MustParseAddr(host).AsSlice(),
	})
	require.NoError(t, err)
	outer, inner := r.(*kmsg.EnvelopeResponse), q.ResponseKind()
	require.Zero(t, outer.ErrorCode, "%s: %+v", m.kind(), q)
	require.NoError(t, inner.ReadFrom(outer.ResponseData[header:]))
	return inner
}

// normalize removes the parts of a response in which two controllers may differ: messages, random ids,
// configuration defaults, and list order.
func normalize(t *testing.T, answer any) string {
	var plain func(any) string
	plain = func(v any) string {
		var parts []string
		switch v := v.(type) {
		case nil:
		case map[string]any:
			for name, field := range v {
				if !slices.Contains([]string{"ErrorMessage", "TopicID", "Configs", "UnknownTags"}, name) {
					parts = append(parts, name+":"+plain(field))
				}
			}
		case []any:
			for _, element := range v {
				parts = append(parts, plain(element))
			}
		default:
			return fmt.Sprint(v)
		}
		slices.Sort(parts)
		return fmt.Sprint(parts)
	}
	b, err := json.Marshal(answer)
	require.NoError(t, err)
	var tree any
	require.NoError(t, json.Unmarshal(b, &tree))
	return plain(tree)
}

// acls returns the ACLs that a controller currently enforces.
func (m *member) acls(t *testing.T) string {
	r, err := askWithin(waitTimeout, m.addr, &kmsg.DescribeACLsRequest{Version: 3, ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1})
	require.NoError(t, err)
	return normalize(t, r)
}

// TestAuthorizer forwards the same random requests from three clients to kraftd and to Kafka while the ACLs change.
// Both controllers must return the same responses.
func TestAuthorizer(t *testing.T) {
	t.Run("closed", func(t *testing.T) { sameAnswers(t, false) })
	if testlevel.AtLeast(testlevel.Release) {
		t.Run("open", func(t *testing.T) { sameAnswers(t, true) })
	}
}

func sameAnswers(t *testing.T, open bool) {
	settings := map[string]string{
		"allow.everyone.if.no.acl.found": fmt.Sprint(open), "broker.session.timeout.ms": "3600000", "controller.quorum.append.linger.ms": "0",
	}
	maps.Copy(settings, authorizer)
	ours, theirs := cluster(t, 1, settings)[0], cluster(t, 1, settings)[0]
	ours.formatKraftd(t, stubCluster)
	theirs.formatKraftd(t, stubCluster)
	ours.startKraftd(t)
	theirs.startBusy(t) // Kafka logs refused requests as errors
	theirs.awaitKafka(t)
	for _, m := range []*member{ours, theirs} {
		broker := &stub{id: 4, addr: m.addr}
		eventually(t, "a broker takes part", func() bool { return broker.register() == nil && broker.beat(false) == nil })
		m.forward(t, "ANONYMOUS", "::1", &kmsg.CreateTopicsRequest{
			Version: 7, TimeoutMillis: 60_000, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: keptTopic, NumPartitions: 1, ReplicationFactor: 1}},
		})
	}
	r := requests{rand.New(rand.NewPCG(1, 1))}
	answers := map[string]bool{}
	const n = 2000
	for i := range n {
		user, host, q := oneOf(r, "alice", "alice", "bob", "ANONYMOUS"), oneOf(r, "10.0.0.1", "10.0.0.3", "10.0.0.4", "::1"), r.next()
		if i%20 == 0 {
			user, q = "ANONYMOUS", r.onACLs()
		}
		want := normalize(t, theirs.forward(t, user, host, q))
		require.Equal(t, want, normalize(t, ours.forward(t, user, host, q)), "request %d, of %s at %s: %T%+[4]v", i, user, host, q)
		answers[want] = true
		if key := kmsg.Key(q.Key()); key == kmsg.CreateACLs || key == kmsg.DeleteACLs { // Kafka applies ACL changes after it has responded
			eventually(t, "both have the same ACLs", func() bool { return ours.acls(t) == theirs.acls(t) })
		}
	}
	t.Logf("%d requests were answered alike, in %d ways", n, len(answers))
	validateMetadataLog(t, ours)
}
