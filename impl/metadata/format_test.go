package metadata

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/kafka/records"
)

// TestFormat covers the output that Kafka's tool does not have. TestDump in interop compares the rest with that
// tool.
func TestFormat(t *testing.T) {
	topic := records.Append(nil, &records.TopicRecord{Name: "orders", TopicID: records.UUID{15: 1}}, 0)
	fields := `"data":{"name":"orders","topicId":"AAAAAAAAAAAAAAAAAAAAAQ"}`
	for record, want := range map[string]string{
		string(topic): `{"type":"TOPIC_RECORD","version":0,` + fields + `,"bytes":24}`,
		string(topic[:len(topic)-1]) + "\x01\x07\x00": `{"type":"TOPIC_RECORD","version":0,` + fields +
			`,"bytes":26,"error":"unknown field (tag 7) in version 0 of TopicRecord"}`,
		string(topic[:12]): `{"type":"TOPIC_RECORD","version":0,"bytes":9,"error":"not a metadata record: TopicRecord: 14 bytes are missing"}`,
		"\x01\xe7\x07\x02": `{"type":"type 999","version":2,"bytes":0,"error":"unknown record type 999, version 2"}`,
		string(records.Append(nil, &records.PartitionChangeRecord{Leader: -1, LeaderRecoveryState: -1, Isr: []int32{}}, 2)): `{"type":` +
			`"PARTITION_CHANGE_RECORD","version":2,"data":{"partitionId":0,"topicId":"AAAAAAAAAAAAAAAAAAAAAA","isr":[],"leader":-1},"bytes":30}`,
		// A secret stays hidden in a version that is newer than the schemas.
		string(records.Append(nil, &records.ConfigRecord{ResourceType: 4, Name: "ssl.key.password", Value: new("x")}, 1)): `{"type":` +
			`"CONFIG_RECORD","version":1,"data":{"resourceType":4,"resourceName":"","name":"ssl.key.password","value":"(hidden)"},"bytes":22}`,
	} {
		have, err := Format([]byte(record))
		require.NoError(t, err)
		require.Equal(t, want, have)
	}
}
