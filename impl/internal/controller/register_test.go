package controller

import (
	"context"
	"encoding/hex"
	"testing"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// registered is a RegisterControllerRecord that a Kafka 4.4.0 controller wrote.
const registered = "011b00" + "00000003" + "3ce7d5f38e6a45999ce5acd9a9f3fc47" + "00" +
	"02" + "0b434f4e54524f4c4c4552" + "0a3132372e302e302e31" + "24b1" + "0000" + "00" +
	"08" + "0e67726f75702e76657273696f6e" + "0000" + "0001" + "00" +
	"0e6b726166742e76657273696f6e" + "0000" + "0001" + "00" +
	"116d657461646174612e76657273696f6e" + "0007" + "0021" + "00" +
	"0e73686172652e76657273696f6e" + "0000" + "0002" + "00" +
	"1073747265616d732e76657273696f6e" + "0000" + "0001" + "00" +
	"147472616e73616374696f6e2e76657273696f6e" + "0000" + "0002" + "00" +
	"21656c696769626c652e6c65616465722e7265706c696361732e76657273696f6e" + "0000" + "0001" + "00" + "00"

// asRegistered returns the request from which Kafka wrote that record.
func asRegistered() *kmsg.ControllerRegistrationRequest {
	q := kmsg.NewPtrControllerRegistrationRequest()
	q.ControllerID = 3
	q.IncarnationID = [16]byte{0x3c, 0xe7, 0xd5, 0xf3, 0x8e, 0x6a, 0x45, 0x99, 0x9c, 0xe5, 0xac, 0xd9, 0xa9, 0xf3, 0xfc, 0x47}
	q.Listeners = []kmsg.ControllerRegistrationRequestListener{{Name: "CONTROLLER", Host: "127.0.0.1", Port: 9393}}
	for _, f := range []struct {
		name     string
		min, max int16
	}{
		{"group.version", 0, 1}, {"kraft.version", 0, 1}, {"metadata.version", 7, 33}, {"share.version", 0, 2},
		{"streams.version", 0, 1}, {"transaction.version", 0, 2}, {"eligible.leader.replicas.version", 0, 1},
	} {
		q.Features = append(q.Features, kmsg.ControllerRegistrationRequestFeature{Name: f.name, MinSupportedVersion: f.min, MaxSupportedVersion: f.max})
	}
	return q
}

func register(t *testing.T, c *Controller, q *kmsg.ControllerRegistrationRequest) int16 {
	t.Helper()
	r, ok := c.Handle(context.Background(), q).(*kmsg.ControllerRegistrationResponse)
	require.True(t, ok)
	return r.ErrorCode
}

// Registrations follow the bootstrap records in the log, and match the records that Kafka writes. A snapshot
// contains only each controller's latest registration.
func TestRegistration(t *testing.T) {
	c := New(Config{})
	require.EqualValues(t, 41, register(t, c, asRegistered()), "no node yet")
	q := &quorum{c: c, epoch: 5}
	c.Use(q)
	require.EqualValues(t, 41, register(t, c, asRegistered()))
	require.Empty(t, q.records)
	c.LeaderChange(node.Leadership{Epoch: 5, Self: true})
	require.Zero(t, register(t, c, asRegistered()))
	version := "010c00" + "116d657461646174612e76657273696f6e" + "0021" + "00"
	require.Equal(t, []string{"011700" + "01001" + "2" + "12" + hex.EncodeToString([]byte("Bootstrap records")), version, "01180000", registered}, hexOf(q.records))
	again := asRegistered()
	again.IncarnationID[0], again.ZkMigrationReady = 9, true
	other := asRegistered()
	other.ControllerID = 300
	require.Zero(t, register(t, c, again))
	require.Zero(t, register(t, c, other))
	require.Len(t, q.records, 6)

	bad := asRegistered()
	bad.Listeners[0].SecurityProtocol = 4
	require.EqualValues(t, 119, register(t, c, bad))
	q.epoch = 6
	require.EqualValues(t, 41, register(t, c, other), "deposed")

	require.EqualValues(t, 33, supportOf(c.image.Controllers[3].Features, "metadata.version").MaxSupportedVersion)
	write, err := c.Snapshot()
	require.NoError(t, err)
	var m memory
	require.NoError(t, write(&m))
	loaded := New(Config{})
	require.NoError(t, loaded.Load(m))
	require.Equal(t, hexOf(q.records[4:]), hexOf(m[1:]))
	require.Equal(t, c.image.Controllers, loaded.image.Controllers)
}

// An unregistered controller is removed from the metadata and from snapshots.
func TestUnregister(t *testing.T) {
	c := New(Config{})
	require.NoError(t, c.LoadBootstrap(memory{mv(32)}))
	q := lead(t, c)
	require.Zero(t, register(t, c, asRegistered()))
	unregister := func(id int32) int16 {
		r := kmsg.NewPtrUnregisterControllerRequest()
		r.ControllerID = id
		return c.Handle(context.Background(), r).(*kmsg.UnregisterControllerResponse).ErrorCode
	}
	require.EqualValues(t, unsupportedVersion, unregister(3))
	code, message := update(c, "metadata.version", 33, upgrade)
	require.Zero(t, code, message)
	require.EqualValues(t, notRegistered, unregister(4))
	c.cfg.Voters = func() ([]node.Voter, bool) { return []node.Voter{{ID: 3}}, true }
	require.EqualValues(t, invalidRequest, unregister(3), "an upgrade could then pass the voter by")
	c.cfg.Voters = nil
	require.Zero(t, unregister(3))
	require.Equal(t, "011d0000000003"+"00", hexOf(q.records)[len(q.records)-1])
	require.EqualValues(t, notRegistered, unregister(3))
	write, err := c.Snapshot()
	require.NoError(t, err)
	var m memory
	require.NoError(t, write(&m))
	require.Equal(t, texts(memory{mv(33)}), texts(m))
}

// A snapshot's records are in Kafka's order (MetadataImage.write), whatever their order in the log.
func TestOrderOfSnapshot(t *testing.T) {
	c := New(Config{})
	lead(t, c, mv(33), credential("a"), setting("a", "1"), records.Append(nil, &records.TopicRecord{Name: "t"}, 0),
		records.Append(nil, &records.RegisterControllerRecord{}, 0), records.Append(nil, &records.RegisterBrokerRecord{Fenced: true}, 4))
	write, err := c.Snapshot()
	require.NoError(t, err)
	var m memory
	require.NoError(t, write(&m))
	var names []string
	for _, b := range m {
		r, _, err := records.Decode(b)
		require.NoError(t, err)
		names = append(names, records.Name(r))
	}
	require.Equal(t, []string{"FeatureLevelRecord", "RegisterBrokerRecord", "RegisterControllerRecord", "TopicRecord", "ConfigRecord", "UserScramCredentialRecord"}, names)
}

func hexOf(records [][]byte) (out []string) {
	for _, r := range records {
		out = append(out, hex.EncodeToString(r))
	}
	return out
}

// A truncated registration record is rejected.
func TestRegistrationCutOff(t *testing.T) {
	b, err := hex.DecodeString(registered)
	require.NoError(t, err)
	r, err := metadata.Decode(b)
	require.NoError(t, err)
	require.EqualValues(t, 3, r.Controller)
	_, err = metadata.Decode(b[:6])
	require.ErrorIs(t, err, metadata.ErrRecord)
	for n := range b {
		_, err = metadata.ControllerFeatures(b[:n])
		require.ErrorIs(t, err, metadata.ErrRecord, "%d bytes", n)
	}
}
