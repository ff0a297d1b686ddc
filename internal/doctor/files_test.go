package doctor

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

const (
	firstSegment = "/00000000000000000000.log"
	metadataDir  = "/" + metadata.LogDir
)

func diskOf(node int) records.UUID { return records.UUID{0: 1, 15: byte(node)} }

// disks holds the files of a scene: a configuration N.properties and a directory dN for each node.
type disks map[string]string

// setLog gives nodes a metadata log of one epoch, whose first record has the given time.
func (d disks) setLog(time int64, all []records.Record, nodes ...int) {
	var segment []byte
	for i, r := range all {
		version := map[string]int16{"RegisterBrokerRecord": 3, "PartitionRecord": 1}[records.Name(r)]
		segment = records.AppendBatch(segment, records.Batch{Base: int64(i), Epoch: 1, Time: time + int64(i)}, records.Append(nil, r, version))
	}
	for _, node := range nodes {
		d[fmt.Sprint("d", node, metadataDir, firstSegment)] = string(segment)
	}
}

func (d disks) replace(name, old, with string) { d[name] = strings.Replace(d[name], old, with, 1) }

// flip damages the last byte of a file.
func (d disks) flip(name string) { d[name] = d[name][:len(d[name])-1] + "\x55" }

func registration(node int, epoch int64, level int16, port uint16) *records.RegisterBrokerRecord {
	return &records.RegisterBrokerRecord{
		BrokerID: int32(node), BrokerEpoch: epoch, Fenced: true, LogDirs: []records.UUID{diskOf(node)},
		EndPoints: []records.BrokerEndpoint{{Name: "B", Host: "127.0.0.1", Port: port}},
		Features:  []records.BrokerFeature{{Name: metadata.VersionFeature, MinSupportedVersion: 1, MaxSupportedVersion: level}},
	}
}

// history returns the records of a cluster whose brokers 4 and 5 have the only partition, which 4 leads.
func history(port4 uint16) []records.Record {
	topic, both := records.UUID{0: 7}, []int32{4, 5}
	return []records.Record{
		&records.FeatureLevelRecord{Name: metadata.VersionFeature, FeatureLevel: 20},
		registration(4, 1, 21, port4), registration(5, 2, 21, 5),
		&records.BrokerRegistrationChangeRecord{BrokerID: 4, BrokerEpoch: 1, Fenced: -1}, &records.BrokerRegistrationChangeRecord{BrokerID: 5, BrokerEpoch: 2, Fenced: -1},
		&records.TopicRecord{Name: offsetsTopic, TopicID: topic},
		&records.PartitionRecord{TopicID: topic, Replicas: both, Isr: both, Leader: 4, Directories: []records.UUID{diskOf(4), diskOf(5)}},
	}
}

func newDisks(s scene) disks {
	d := disks(s.files())
	for node := range s {
		role := "controller"
		if node > 3 {
			role = "broker"
			d.addPartition(node, offsetsTopic+"-0", records.UUID{0: 7})
		}
		d[fmt.Sprint(node, ".properties")] = fmt.Sprintf("process.roles=%s\nnode.id=%d\ncontroller.listener.names=C\nlistener.security.protocol.map=B:PLAINTEXT,C:PLAINTEXT\n"+
			"controller.quorum.voters=1@c1:9093,2@c2:9093,3@c3:9093\nlisteners=%s://:9093\n", role, node, strings.ToUpper(role[:1]))
		d[fmt.Sprintf("d%d/meta.properties", node)] = fmt.Sprintf("version=1\nnode.id=%d\ncluster.id=a\ndirectory.id=%s\n", node, diskOf(node))
		d.setLog(1000, history(4), node)
	}
	return d
}

func (d disks) addPartition(node int, name string, topic records.UUID) {
	d[fmt.Sprintf("d%d/%s/partition.metadata", node, name)] = fmt.Sprintf("version: 0\ntopic_id: %s", topic)
	d[fmt.Sprintf("d%d/%s%s", node, name, firstSegment)] = string(records.AppendBatch(nil, records.Batch{}, []byte("message")))
}

func TestFiles(t *testing.T) {
	const exits = "\n[2026-01-02 03:01:00,000] ERROR Exiting Kafka due to fatal exception"
	for name, c := range map[string]struct {
		change         func(d disks)
		want, property string
	}{
		"healthy":            {func(disks) {}, "healthy", ""},
		"another cluster id": {func(d disks) { d.replace("d2/meta.properties", "id=a", "id=b") }, "cluster-id [2]", "membership"},
		"other voters":       {func(d disks) { d.replace("3.properties", ",2@c2:9093", "") }, "voters-differ [1 2 3]", "membership"},
		"a damaged segment":  {func(d disks) { d.replace("d2"+metadataDir+firstSegment, "metadata.version", "metadata.VERSION") }, "damaged-segment [2]", "copies"},
		"a damaged snapshot": {func(d disks) { d["d2"+metadataDir+"/00000000000000000003-0000000001.checkpoint"] = "" }, "damaged-snapshot [2]", "copies"},
		"a cut bootstrap snapshot of a running node": {func(d disks) { d["d4"+metadataDir+"/"+bootstrapSnapshot] = "" }, "healthy", ""},
		"a cut bootstrap snapshot of a failed node": {func(d disks) {
			d["d4"+metadataDir+"/"+bootstrapSnapshot] = ""
			d["4.log"] += exits
		}, "damaged-snapshot [4]", "copies"},
		"an edited meta.properties of a running node": {func(d disks) { d.replace("d4/meta.properties", "version=1", "") }, "healthy", ""},
		"a damaged meta.properties of a failed node": {func(d disks) {
			d.replace("d4/meta.properties", "version=1", "")
			d["4.log"] += exits
		}, "damaged-file [4]", "copies"},
		"an emptied voter": {func(d disks) { d.setLog(900_000, history(4)[:1], 1) }, "lost-records [1]", "copies"},
		"a leader that is no replica": {func(d disks) {
			all := history(4)
			all[6].(*records.PartitionRecord).Isr = []int32{5}
			d.setLog(1000, all, 1, 2, 3, 4, 5)
		}, "broken-rule []", "copies"},
		"a departed broker": {func(d disks) { d.setLog(1000, append(history(4), registration(9, 7, 20, 9)), 1, 2, 3, 4, 5) }, "departed-node [9]", "versions"},
		"a departed broker in a cluster without topics": {func(d disks) {
			d.setLog(1000, append(history(4)[:5], registration(9, 5, 20, 9)), 1, 2, 3, 4, 5)
		}, "departed-node [9]", "brokers-unfenced"},
		"a stray partition":               {func(d disks) { d.addPartition(4, "t-0", records.UUID{0: 8}) }, "stray-partition [4]", "disks"},
		"a partition that was set aside":  {func(d disks) { d.addPartition(4, "t-0.0f-stray", records.UUID{0: 8}) }, "stray-partition [4]", "disks"},
		"a damaged leader":                {func(d disks) { d.flip("d4/" + offsetsTopic + "-0" + firstSegment) }, "lost-partition [4]", "disks"},
		"a damaged follower":              {func(d disks) { d.flip("d5/" + offsetsTopic + "-0" + firstSegment) }, "lost-partition [5]", "disks"},
		"another protocol in a file only": {func(d disks) { d.replace("2.properties", "C:PLAINTEXT", "C:SSL") }, "healthy", ""},
		"another protocol on a node that is missed": {func(d disks) {
			d.replace("2.properties", "C:PLAINTEXT", "C:SSL")
			d["2.log"] += "\n[2026-01-02 03:00:50,000] INFO [RaftManager id=2] Completed transition to ProspectiveState(epoch=1) from FollowerState(epoch=1, leader=1)" +
				"\n[2026-01-02 03:01:40,000] INFO [RaftManager id=2] Node 1 disconnected."
		}, "configuration [2]", "membership"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisks(newScene("1, 2, 3"))
			c.change(d)
			expect(t, examine(t, d), c.want, c.property)
		})
	}
}

// TestConfigurationsWithoutALeader checks the settings that keep a controller out of the quorum.
func TestConfigurationsWithoutALeader(t *testing.T) {
	const config = "process.roles=controller\nnode.id=1\ncontroller.listener.names=C\ncontroller.quorum.voters=1@c1:9093,2@c2:9093\n"
	for more, want := range map[string]string{
		"listeners=C://:9093": "unknown",
		"listeners=C://:9094": "address-moved [1]",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer": "authorization [1]",
	} {
		expect(t, examine(t, disks{"1.properties": config + more}), want, "")
	}
}

// TestOnlyAddressDrops checks a broker whose connections are closed, when no other broker can show that the probe
// speaks the right protocol.
func TestOnlyAddressDrops(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			conn.Close()
		}
	}()
	d := newDisks(newScene("1, 2, 3"))
	d.setLog(1000, history(netip.MustParseAddrPort(l.Addr().String()).Port()), 1, 2, 3, 4, 5)
	expect(t, examineLive(t, d, &Probe{Brokers: []string{l.Addr().String()}, Timeout: time.Minute}), "unreachable [4]", "brokers-reachable")
}

// Records that could not be checked leave no verdict, although the nodes run.
func TestUncheckedMetadata(t *testing.T) {
	noOp := records.Append(nil, &records.NoOpRecord{}, 0)
	for says, c := range map[string]struct {
		base   int64
		record []byte
	}{"no snapshot": {12, noOp}, "a newer Kafka": {0, []byte{1, 77, 0}}} {
		files := newScene("1, 2, 3").files()
		files[fmt.Sprintf("%020d.log", c.base)] = string(records.AppendBatch(nil, records.Batch{Base: c.base, Epoch: 1, Time: 2000}, c.record))
		r := examine(t, files)
		expect(t, r, "unknown", "copies")
		require.Contains(t, r.Summary, says)
	}
}

func TestUnreadSegmentsGiveNoVerdict(t *testing.T) {
	d := newDisks(newScene("1, 2, 3"))
	few := func(c *cluster) { c.segmentBytes = 1 }
	r := examineLive(t, d, nil, few)
	expect(t, r, "unknown", "disks")
	require.Equal(t, []string{allSegments}, r.Bring)
	expect(t, examineLive(t, d, nil, few, AllSegments), "healthy", "")
	d.flip("d4/" + offsetsTopic + "-0" + firstSegment)
	expect(t, examineLive(t, d, nil, few, AllSegments), "lost-partition [4]", "disks")
}
