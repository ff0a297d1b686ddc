package differential

// This file generates the requests of brokers.

import (
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// newestLevel is the highest metadata.version of Kafka 4.4.
const newestLevel = 33

var features = []string{metadata.VersionFeature, metadata.KRaftVersionFeature, metadata.ELRFeature, "group.version", "share.version", "streams.version", "transaction.version"}

var lost = [16]byte{15: 2}

// directory returns the id of a broker's directory. Each episode has its own, because Kafka remembers
// some deleted partitions of a directory.
func (g *generator) directory(broker int32, n byte) [16]byte {
	id := [16]byte{byte(broker), n}
	binary.BigEndian.PutUint32(id[8:], uint32(g.episode.number))
	return id
}

// registration returns a valid registration of a new process.
func (g *generator) registration(id int32) *kmsg.BrokerRegistrationRequest {
	q := &kmsg.BrokerRegistrationRequest{
		Version: 4, BrokerID: id, ClusterID: ClusterID, IncarnationID: [16]byte{byte(id), byte(1 + g.IntN(200))}, PreviousBrokerEpoch: -1,
		Listeners: []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "localhost", Port: 1}},
		Rack:      oneOf(g, nil, new("r1"), new("r2")), LogDirs: [][16]byte{g.directory(id, 1), g.directory(id, 2)}[:1+g.IntN(2)],
	}
	for _, name := range features {
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: newestLevel})
	}
	return q
}

// startBroker registers a broker if one is missing, and unfences one.
func (g *generator) startBroker() {
	for _, id := range brokerIDs {
		if b := g.m.Brokers[id]; b == nil {
			g.direct(g.registration(id))
		} else if !b.Fenced || b.InControlledShutdown || g.rarely(3) {
			continue
		}
		g.fromBroker(id, g.beat(id))
		return
	}
}

// fromBroker sends a request that may change a broker's registration, followed by a heartbeat. After such a request
// Kafka forgets the broker's offset, which would delay controlled shutdowns until the next heartbeat.
func (g *generator) fromBroker(id int32, q kmsg.Request) {
	g.direct(q)
	for _, b := range g.m.Brokers {
		if b.InControlledShutdown && !b.Fenced && active(g.m.Brokers[id]) {
			g.direct(g.beat(id))
			return
		}
	}
}

// register sends a registration that may be invalid, or may amend an earlier one.
func (g *generator) register() {
	id := mostly(g, oneOf(g, brokerIDs...), 0, 1, -1)
	q := g.registration(id)
	g.diverges(negativeID, id < 0)
	q.Version = mostly[int16](g, 4, 0, 1, 2, 3)
	if b := g.m.Brokers[id]; b != nil {
		q.PreviousBrokerEpoch = oneOf(g, -1, b.BrokerEpoch)
		if !g.rarely(3) && !b.InControlledShutdown { // an amendment makes Kafka forget a shutdown
			q.IncarnationID = b.IncarnationID
			if len(b.LogDirs) > 0 {
				q.LogDirs = nil
			}
			for _, dir := range b.LogDirs {
				q.LogDirs = append(q.LogDirs, dir)
			}
		}
	}
	feature := g.IntN(len(q.Features))
	switch g.IntN(20) {
	case 0:
		q.ClusterID = oneOf(g, "", "other")
	case 1:
		q.IsMigratingZkBroker = true
	case 2:
		q.LogDirs = oneOf(g, nil, [][16]byte{{}}, [][16]byte{{15: 99}}, [][16]byte{g.directory(id, 1), g.directory(id, 1)}, [][16]byte{g.directory(g.broker(), 1)})
	case 3:
		q.Listeners = oneOf(g, nil, []kmsg.BrokerRegistrationRequestListener{
			{Name: oneOf(g, "a", "B"), Host: mostly(g, "localhost", ""), Port: mostly[uint16](g, 1, 0), SecurityProtocol: mostly[int16](g, 3, 4, -1)}, {Name: "C", Host: "localhost", Port: 65535},
		})
	case 4:
		q.Features = slices.Delete(q.Features, feature, feature+1)
	case 5:
		q.Features[feature].MinSupportedVersion = oneOf[int16](g, 1, 2, 22, 33)
	case 6:
		q.Features[1+feature%(len(features)-1)].MaxSupportedVersion = oneOf[int16](g, 0, 1, -1)
	case 7:
		q.Features[0].MaxSupportedVersion = int16(g.m.Version()) - 1
	case 8:
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: "other.version", MinSupportedVersion: int16(g.IntN(2)), MaxSupportedVersion: 1})
	case 9:
		q.Rack = new("")
	}
	g.fromBroker(id, q)
}

// beat returns the heartbeat of a healthy broker.
func (g *generator) beat(id int32) *kmsg.BrokerHeartbeatRequest {
	q := &kmsg.BrokerHeartbeatRequest{Version: 2, BrokerID: id, BrokerEpoch: 1 << 40, CurrentMetadataOffset: g.next - 1}
	if b := g.m.Brokers[id]; b != nil {
		q.BrokerEpoch, q.WantShutdown = b.BrokerEpoch, b.InControlledShutdown
	}
	return q
}

func (g *generator) heartbeat() {
	id := g.broker()
	b := g.m.Brokers[id]
	if b != nil && b.InControlledShutdown && g.rarely(2) {
		for _, other := range g.brokers() {
			if active(g.m.Brokers[other]) {
				g.direct(g.beat(other))
			}
		}
	}
	q := g.beat(id)
	q.Version, q.BrokerEpoch = g.version(0, 2), g.epoch(id)
	switch g.IntN(12) {
	case 0, 1, 2:
		q.WantFence = true
	case 3, 4:
		q.WantShutdown, q.WantFence = true, g.rarely(5)
	case 5:
		if b != nil && b.Fenced {
			q.CurrentMetadataOffset = oneOf(g, -1, b.Offset-1, b.Offset)
		}
	case 6:
		if q.Version >= 1 {
			q.OfflineLogDirs = some(g, func() [16]byte { return g.directory(id, oneOf[byte](g, 1, 2, 3)) })
		}
		if g.collected != nil {
			// A real broker halts when its last directory fails (LogManager.handleLogDirFailure). No record could
			// show that failure, so in a log that is to be checked, the first directory survives.
			q.OfflineLogDirs = slices.DeleteFunc(q.OfflineLogDirs, func(d [16]byte) bool { return d == g.directory(id, 1) })
		}
	case 7:
		if q.Version >= 2 {
			q.CordonedLogDirs = [][16]byte{g.directory(id, 1), g.directory(id, 2)}[:g.IntN(3)]
		}
	case 8:
		q.WantShutdown = mostly(g, q.WantShutdown, false)
	}
	g.diverges(inOrder, q.OfflineLogDirs != nil && b != nil && b.Fenced)
	g.diverges(staleIndex, q.OfflineLogDirs != nil && g.episode.deletedOffline)
	g.diverges(stoppedBroker, b != nil && b.InControlledShutdown && !q.WantShutdown)
	g.fromBroker(id, q)
}

func (g *generator) unregister() {
	id := g.broker()
	for p := range g.m.Partitions() {
		g.diverges(unregistered, g.m.Features[metadata.ELRFeature] > 0 && (slices.Contains(p.Isr, id) || slices.Contains(p.EligibleLeaderReplicas, id)))
	}
	g.ask(&kmsg.UnregisterBrokerRequest{BrokerID: id})
}

func (g *generator) producerIDs() {
	id := g.broker()
	g.direct(&kmsg.AllocateProducerIDsRequest{BrokerID: id, BrokerEpoch: g.epoch(id)})
}

func (g *generator) alterPartition() {
	q := &kmsg.AlterPartitionRequest{Version: g.version(2, 3), BrokerID: g.broker()}
	seen := map[string]bool{}
	q.Topics = some(g, func() kmsg.AlterPartitionRequestTopic {
		name := g.topic()
		return kmsg.AlterPartitionRequestTopic{TopicID: g.topicID(name), Partitions: some(g, func() kmsg.AlterPartitionRequestTopicPartition {
			n, p := g.partition(name)
			if p == nil {
				return kmsg.AlterPartitionRequestTopicPartition{Partition: n}
			}
			if len(seen) == 0 {
				q.BrokerID = mostly(g, p.Leader, p.Leader, q.BrokerID)
			}
			g.diverges(inOrder, repeats(seen, name, n))
			return g.newISR(p)
		})}
	})
	q.BrokerEpoch = g.epoch(q.BrokerID)
	g.direct(q)
}

// newISR returns a leader's request to change a partition's ISR.
func (g *generator) newISR(p *records.PartitionRecord) kmsg.AlterPartitionRequestTopicPartition {
	a := kmsg.AlterPartitionRequestTopicPartition{Partition: p.PartitionID, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch}
	grow := g.rarely(2)
	for _, id := range p.Replicas {
		if id == p.Leader || (active(g.m.Brokers[id]) || g.rarely(8)) && (grow || g.rarely(2)) {
			a.NewISR = append(a.NewISR, id)
		}
	}
	switch g.IntN(25) {
	case 0:
		a.LeaderEpoch += oneOf[int32](g, -1, 1)
	case 1:
		a.PartitionEpoch += oneOf[int32](g, -1, 1)
	case 2, 3:
		a.LeaderRecoveryState = mostly[int8](g, 1, 1, 2)
	case 4:
		a.NewISR = g.replicas(g.IntN(4))
	}
	g.diverges(kafkaThrows, a.LeaderRecoveryState == 2)
	for _, id := range a.NewISR {
		a.NewEpochISR = append(a.NewEpochISR, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: id, BrokerEpoch: g.epoch(id)})
	}
	return a
}

func (g *generator) assignDirectories() {
	id := g.broker()
	b, seen := g.m.Brokers[id], map[string]bool{}
	g.direct(&kmsg.AssignReplicasToDirsRequest{BrokerID: id, BrokerEpoch: g.epoch(id), Directories: some(g, func() kmsg.AssignReplicasToDirsRequestDirectory {
		dir := mostly(g, g.directory(id, oneOf[byte](g, 1, 1, 2)), [16]byte{}, [16]byte{15: 1}, lost)
		if b != nil && dir[1] != 0 && !slices.Contains(b.LogDirs, dir) && len(b.LogDirs) > 0 && !g.rarely(4) {
			dir = b.LogDirs[0]
		}
		g.diverges(foreignDirectory, b != nil && dir[1] != 0 && !slices.Contains(b.LogDirs, dir))
		return kmsg.AssignReplicasToDirsRequestDirectory{ID: dir, Topics: some(g, func() kmsg.AssignReplicasToDirsRequestDirectoryTopic {
			name := g.topic()
			return kmsg.AssignReplicasToDirsRequestDirectoryTopic{TopicID: g.topicID(name), Partitions: some(g, func() kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition {
				n, p := g.partition(name)
				g.diverges(oneChange, p != nil && slices.Contains(p.Replicas, id) && dir == lost)
				g.diverges(inOrder, p != nil && slices.Contains(p.Replicas, id) && repeats(seen, name, n))
				return kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition{Partition: n}
			})}
		})}
	})})
}
