package differential

// This file generates the requests about clients: their ACLs, quotas, SCRAM credentials and delegation tokens.

import (
	"bytes"
	"cmp"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (g *generator) acl() kmsg.CreateACLsRequestCreation {
	c := kmsg.CreateACLsRequestCreation{
		ResourceType:        mostly(g, oneOf[kmsg.ACLResourceType](g, 2, 2, 3, 4, 7), 0, 1, 5, 6, 8),
		ResourceName:        mostly(g, oneOf(g, "a", "ab", "b", "c", "*"), "", " ", "kafka-cluster"),
		ResourcePatternType: mostly(g, oneOf(g, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed), 0, 1, 2, 5),
		Principal:           mostly(g, oneOf(g, "User:alice", "User:alice", "User:bob", "User:*"), "alice", "", ":", "user:alice", "Group:*", "User:"),
		Host:                oneOf(g, "*", "*", "*", g.host()),
		Operation:           mostly(g, oneOf(g, kmsg.ACLOperationAll, kmsg.ACLOperation(3+g.IntN(13)), kmsg.ACLOperation(5+g.IntN(4)), kmsg.ACLOperationAlterConfigs), 0, 1, 16),
		PermissionType:      mostly(g, oneOf[kmsg.ACLPermissionType](g, 3, 3, 3, 2), 0, 1, 4),
	}
	g.diverges(kafkaThrows, c.ResourceType%8 == 0 || c.ResourcePatternType%5 == 0 || c.Operation%16 == 0 || c.PermissionType%4 == 0) // unknown values
	switch c.ResourceType {
	case kmsg.ACLResourceTypeCluster:
		c.ResourceName = mostly(g, "kafka-cluster", c.ResourceName)
	case kmsg.ACLResourceTypeUser:
		c.ResourceName = oneOf(g, "User:bob", "bob", "*")
	}
	return c
}

func (g *generator) filter() kmsg.DeleteACLsRequestFilter {
	const all = 1
	c := g.acl()
	return kmsg.DeleteACLsRequestFilter{
		ResourceType: oneOf(g, all, c.ResourceType), ResourceName: g.maybe(c.ResourceName),
		ResourcePatternType: oneOf(g, all, kmsg.ACLResourcePatternTypeMatch, c.ResourcePatternType),
		Principal:           g.maybe(c.Principal), Host: oneOf(g, nil, g.maybe(c.Host)),
		Operation: oneOf(g, all, all, c.Operation), PermissionType: oneOf(g, all, c.PermissionType),
	}
}

// grant gives a client broad rights, so that later requests get past authorization.
func (g *generator) grant() {
	q := &kmsg.CreateACLsRequest{Version: 3}
	for _, kind := range []kmsg.ACLResourceType{2, 3, 4, 7} {
		c := kmsg.CreateACLsRequestCreation{
			ResourceType: kind, ResourceName: "*", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Principal: oneOf(g, "User:alice", "User:*"),
			Host: oneOf(g, "*", "*", g.host()), Operation: oneOf(g, kmsg.ACLOperationAll, kmsg.ACLOperation(5+g.IntN(9))), PermissionType: kmsg.ACLPermissionTypeAllow,
		}
		if kind == kmsg.ACLResourceTypeCluster {
			c.ResourceName = "kafka-cluster"
		}
		q.Creations = append(q.Creations, c)
	}
	g.direct(q)
}

func (g *generator) acls() {
	switch version := g.version(1, 3); g.IntN(4) {
	case 0:
		g.ask(&kmsg.DeleteACLsRequest{Version: version, Filters: some(g, g.filter)})
	case 1:
		f := g.filter()
		g.direct(&kmsg.DescribeACLsRequest{
			Version: version, ResourceType: f.ResourceType, ResourceName: f.ResourceName, ResourcePatternType: f.ResourcePatternType,
			Principal: f.Principal, Host: f.Host, Operation: f.Operation, PermissionType: f.PermissionType,
		})
	default:
		g.ask(&kmsg.CreateACLsRequest{Version: version, Creations: some(g, g.acl)})
	}
}

func (g *generator) quotas() {
	q := &kmsg.AlterClientQuotasRequest{Version: g.version(0, 1), ValidateOnly: g.rarely(8)}
	seen := map[string]bool{}
	q.Entries = some(g, func() (entry kmsg.AlterClientQuotasRequestEntry) {
		values := []float64{10, 20, 1e10, 0.5, 1.0000001, 0, -1, 1e19, math.Inf(1), math.NaN()}
		keys := []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"}
		for _, kind := range mostly(g, oneOf(g, []string{"user"}, []string{"client-id"}, []string{"user", "client-id"}, []string{"client-id", "user"}, []string{"ip"}),
			nil, []string{"ip", "user"}, []string{"rack"}, []string{"USER"}, []string{"user", "user"}) {
			name := mostly(g, new(oneOf(g, "carol", "dave")), nil, nil, new(""), new("<default>"), new("a b/é"))
			if kind == "ip" {
				name, keys = mostly(g, new(oneOf(g, "10.0.0.8", "2001:db8::1")), nil, new(""), new("[2001:db8::1]")), []string{"connection_creation_rate"}
			}
			if name == nil { // a default also applies to the test's own requests
				values = []float64{2e9, 0}
			}
			entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: kind, Name: name})
		}
		parts := map[string]string{}
		for _, e := range entry.Entity {
			parts[e.Type] = fmt.Sprint(e.Name == nil, *cmp.Or(e.Name, new("")))
		}
		g.diverges(repeatedEntity, repeats(seen, parts))
		entry.Ops = some(g, func() kmsg.AlterClientQuotasRequestEntryOp {
			return kmsg.AlterClientQuotasRequestEntryOp{
				Key: mostly(g, oneOf(g, keys...), "other", "", "connection_creation_rate", "producer_byte_rate"), Value: oneOf(g, values[0], oneOf(g, values...)), Remove: g.rarely(4),
			}
		})
		return entry
	})
	g.ask(q)
}

// limitMutations lets forwarded requests change a few partitions. The quota refills too slowly to matter.
func (g *generator) limitMutations() {
	const window = 100_000 // seconds
	g.episode.limited = true
	g.direct(&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: new(g.limitedClient())}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "controller_mutation_rate", Value: oneOf(g, 0.5, 3.5) / window}},
	}}})
}

func (g *generator) credentials() {
	q := new(kmsg.AlterUserSCRAMCredentialsRequest)
	for range oneOf(g, 0, 1, 1, 1, 2, 2, 3) {
		user, mechanism := mostly(g, oneOf(g, "alice", "bob", "carol"), "", " ", "é"), mostly(g, oneOf[int8](g, 1, 2), 0, 3)
		if g.rarely(3) {
			q.Deletions = append(q.Deletions, kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: user, Mechanism: mechanism})
			continue
		}
		size := 32 * max(1, int(mechanism)) // SHA-256 is 1, and SHA-512 is 2
		u := kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			Name: user, Mechanism: mechanism, Iterations: mostly(g, oneOf[int32](g, 4096, 16384), 4095, 16385, 0, -1),
			Salt: []byte(mostly(g, "salt", "")), SaltedPassword: bytes.Repeat([]byte(oneOf(g, "p", "q")), mostly(g, size, size, 1, 0)),
		}
		g.diverges(secretLengths, len(u.SaltedPassword) != size)
		q.Upsertions = append(q.Upsertions, u)
	}
	g.ask(q)
}

func (g *generator) tokens() {
	const hour = 3_600_000
	period, mac := oneOf[int64](g, -1, -1, 2*hour, 20*hour, 1000*hour, math.MaxInt64), []byte("unknown")
	var q kmsg.Request
	if n := len(g.episode.tokens); n > 0 && !g.rarely(8) {
		mac = tokenHMAC(g.episode.tokens[g.IntN(n)])
	}
	switch g.IntN(3) {
	case 0:
		q = &kmsg.CreateDelegationTokenRequest{
			Version: g.version(1, 3), MaxLifetimeMillis: mostly(g, period, 0), OwnerPrincipalType: new("User"), OwnerPrincipalName: g.maybe(oneOf(g, "alice", "bob", "")),
			Renewers: some(g, func() kmsg.CreateDelegationTokenRequestRenewer {
				return kmsg.CreateDelegationTokenRequestRenewer{PrincipalType: mostly(g, "User", "Group", "user"), PrincipalName: oneOf(g, "alice", "bob", "carol")}
			}),
		}
	case 1:
		q = &kmsg.RenewDelegationTokenRequest{Version: g.version(1, 2), HMAC: mac, RenewTimeMillis: mostly(g, period, 0)}
	default:
		q = &kmsg.ExpireDelegationTokenRequest{Version: g.version(1, 2), HMAC: mac, ExpiryPeriodMillis: period}
	}
	c := g.client(q)
	c.byToken = c.user != "" && g.rarely(10)
	g.send(c)
}

// host returns a host of an ACL, which may be invalid.
func (g *generator) host() string {
	return oneOf(g, "", "10.0.0.1", "10.0.0.0/30", "010.000.000.000/8", "10.0.0.0/08", "10.0.0.3/32", "0.0.0.0/0", "10.0.0.0/33", "10.0.0/8",
		"10.0.0.0/+8", "0010.0.0.0/8", "10.0.0.0/008", "256.0.0.0/8", "/", "::1", "0:0:0:0:0:0:0:1", "::/64", "::1/+128", "[::1]/128", "::0001/0128", "::/129", "::ffff:10.0.0.0/104")
}
