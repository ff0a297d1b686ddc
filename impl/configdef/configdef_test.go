package configdef

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSensitive(t *testing.T) {
	for name, want := range map[string]Type{
		"ssl.keystore.password": Password, "ssl.keystore.key": Password, "ssl.truststore.certificates": Password, "sasl.jaas.config": Password,
		"listener.name.external.ssl.key.password": Password, "listener.name.external.scram-sha-256.sasl.jaas.config": Password,
		"listener.name.external.ssl.keystore.location": String, "log.retention.ms": Long, "listeners": List, "my.plugin.token": Unknown, "": Unknown,
		"listener.name.external.none": Unknown, "log.cleaner.dedupe.buffer.size": Long, "authorizer.class.name": String,
	} {
		require.Equal(t, want, TypeOf(Broker, name), name)
		require.Equal(t, want == Password || want == Unknown, Sensitive(Broker, name), name)
	}
	require.False(t, Sensitive(Topic, "retention.ms"))
	require.True(t, Sensitive(Topic, "ssl.keystore.location"), "a topic has none of this name")
	require.False(t, Sensitive(Metrics, "match"))
	require.False(t, Sensitive(Group, "share.auto.offset.reset"))
	require.True(t, Sensitive(99, "match"))
	for kind, least := range map[int8]int{Topic: 30, Broker: 300, Metrics: 3, Group: 20} {
		require.GreaterOrEqual(t, len(definitions()[kind]), least)
		for name, all := range definitions()[kind] {
			for _, d := range all {
				require.NotEqual(t, Unknown, d.kind, name)
				if kind != Broker && d.validator != "" {
					require.Contains(t, validators, d.validator, name)
				}
				if d.initial != nil && kind != Broker {
					require.Empty(t, d.check(*d.initial), name)
				}
			}
		}
	}
}

// A broker removes duplicates from the lists of a topic, but fails on those in its own.
func TestDuplicatesInLists(t *testing.T) {
	require.Empty(t, Wrong(Broker, "log.cleanup.policy", "compact,delete"))
	require.Contains(t, Wrong(Broker, "log.cleanup.policy", "delete,compact,delete"), "want a list without duplicates")
	require.Empty(t, Wrong(Topic, "cleanup.policy", "delete,compact,delete"))
}

func TestStoredThrottledReplicas(t *testing.T) {
	const name = "leader.replication.throttled.replicas"
	for value, want := range map[string]string{
		"": "", "*": "*", "*,": "*", "0:1,1:2": "0:1,1:2", ",0:1 ,, 1:2": "0:1,1:2", "0:99999999999,1:2": "1:2",
	} {
		require.Empty(t, Wrong(Topic, name, value))
		require.Equal(t, want, Stored(Topic, name, value))
	}
}
