package brokers

import (
	"strconv"
	"testing"
	"time"

	"github.com/quorate/quorate/kafka/records"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Only changes are written. An invalid quota is refused together with the others of its entity.
func TestQuotas(t *testing.T) {
	type op = kmsg.AlterClientQuotasRequestEntryOp
	rate, gone := op{Key: "producer_byte_rate", Value: 1000}, op{Key: "producer_byte_rate", Remove: true}
	r := newFixture(t)
	for i, c := range []struct {
		kind    string
		ops     []op
		records int
		says    string
	}{
		{"user", []op{gone}, 0, ""},
		{"user", []op{rate, {Key: mutationRate, Value: -5}}, 0, "want more than 0"},
		{"user", []op{rate}, 1, ""},
		{"user", []op{rate}, 0, ""},
		{"user", []op{gone}, 1, ""},
		{"ip", []op{{Key: "connection_creation_rate", Value: 5}}, 0, "not an IP address"},
	} {
		entry := kmsg.AlterClientQuotasRequestEntry{Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: c.kind, Name: new("alice")}}, Ops: c.ops}
		all, resp := AlterQuotas(r.m, &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{entry}}, r.at())
		r.write(all)
		require.Len(t, all, c.records, i)
		if c.says == "" {
			require.Zero(t, resp.Entries[0].ErrorCode, i)
		} else {
			require.Contains(t, *resp.Entries[0].ErrorMessage, c.says)
		}
	}
}

func TestMutationQuota(t *testing.T) {
	r := newFixture(t)
	r.start(1)
	r.commit(
		&records.ClientQuotaRecord{Entity: []records.EntityData{{EntityType: "user"}}, Key: mutationRate, Value: 2},
		&records.ClientQuotaRecord{Entity: []records.EntityData{{EntityType: "user", EntityName: new("admin")}}, Key: mutationRate, Value: 1000},
	)
	for i, c := range []struct {
		wait       time.Duration
		user       string
		version    int16
		partitions int32
		code       int16
		throttle   int32
	}{
		{0, "alice", 7, 30, 0, 0}, // the burst is 22
		{0, "alice", 7, 1, kerr.ThrottlingQuotaExceeded.Code, 4000},
		{0, "bob", 7, 1, 0, 0},
		{0, "admin", 7, 100, 0, 0},
		{0, "admin", 7, 100, 0, 0},
		{time.Second, "alice", 5, 2, 0, 4000}, // an old client is only delayed
		{4 * time.Second, "alice", 7, 1, 0, 0},
	} {
		r.now, r.env.Client = r.now.Add(c.wait), Client{Principal: "User:" + c.user}
		all, resp := CreateTopics(r.m, &kmsg.CreateTopicsRequest{Version: c.version, Topics: []newTopic{topicOf(strconv.Itoa(i), c.partitions, 1)}}, r.at())
		r.write(all)
		require.Equal(t, c.code, resp.Topics[0].ErrorCode, i)
		require.Equal(t, c.throttle, resp.ThrottleMillis, i)
		require.Equal(t, c.code == 0, len(all) > 0, i)
	}
}

// Kafka's controller may have stored a quota for a host name.
func TestRemovesQuotaOfHostName(t *testing.T) {
	r := newFixture(t)
	host := new("localhost")
	r.commit(&records.ClientQuotaRecord{Entity: []records.EntityData{{EntityType: "ip", EntityName: host}}, Key: connectionRate, Value: 2})
	all, resp := AlterQuotas(r.m, &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "ip", Name: host}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: connectionRate, Remove: true}},
	}}}, r.at())
	r.write(all)
	require.Zero(t, resp.Entries[0].ErrorCode)
	require.False(t, r.m.Has(new(records.ClientQuotaRecord)))
}
