package differential

// This file generates the requests about the cluster itself: its features, its controllers and its quorum, and envelopes
// that no broker would send.

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
)

func setFeature(name string, level int16, how int8) kmsg.Request {
	return &kmsg.UpdateFeaturesRequest{Version: 2, TimeoutMillis: timeout, FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: name, MaxVersionLevel: level, UpgradeType: how}}}
}

// enableFeatures turns eligible leader replicas on in most episodes.
func (g *generator) enableFeatures() {
	if !g.rarely(3) {
		g.direct(setFeature(metadata.ELRFeature, 1, 1))
	}
}

// upgrade raises metadata.version by one level.
func (g *generator) upgrade() {
	g.direct(setFeature(metadata.VersionFeature, int16(g.m.Version())+1, 1))
	g.awaitRegistration()
}

// updateFeatures changes any feature but kraft.version and metadata.version, whose changes are only validated
// because they cannot be undone.
func (g *generator) updateFeatures() {
	q := &kmsg.UpdateFeaturesRequest{Version: g.version(0, 2), TimeoutMillis: timeout, ValidateOnly: g.rarely(5)}
	q.FeatureUpdates = some(g, func() kmsg.UpdateFeaturesRequestFeatureUpdate {
		u := kmsg.UpdateFeaturesRequestFeatureUpdate{
			Feature: mostly(g, oneOf(g, features...), "", "other.version"), MaxVersionLevel: mostly(g, oneOf[int16](g, 0, 1, 2), -1, 3),
			UpgradeType: mostly(g, oneOf[int8](g, 1, 1, 2, 3), 0, 4), AllowDowngrade: g.rarely(2),
		}
		switch u.Feature {
		case metadata.VersionFeature:
			u.MaxVersionLevel = oneOf(g, int16(g.m.Version())+int16(g.IntN(5)-2), int16(g.IntN(38)))
			q.Version, q.ValidateOnly = max(q.Version, 1), true
		case metadata.KRaftVersionFeature:
			u.MaxVersionLevel = oneOf[int16](g, 0, 0, -1, 2)
		case metadata.ELRFeature:
			if u.MaxVersionLevel == 0 && g.hasEmptyISR() {
				g.tolerated = needsELR
			}
		}
		g.diverges(oldDowngrade, q.Version == 0 && u.AllowDowngrade && u.MaxVersionLevel < g.m.Features[u.Feature])
		return u
	})
	g.ask(q)
}

func (g *generator) hasEmptyISR() bool {
	for p := range g.m.PartitionsIn(image.Offline) {
		if len(p.Isr) == 0 {
			return true
		}
	}
	return false
}

// otherController is the id of a scripted controller that is not a voter.
const otherController = 8

func (g *generator) controllerRegistration(id int32) *kmsg.ControllerRegistrationRequest {
	q := &kmsg.ControllerRegistrationRequest{
		ControllerID: id, IncarnationID: [16]byte{byte(id)}, Listeners: []kmsg.ControllerRegistrationRequestListener{{Name: "CONTROLLER", Host: "localhost", Port: 1}},
	}
	for _, name := range features {
		q.Features = append(q.Features, kmsg.ControllerRegistrationRequestFeature{Name: name, MaxSupportedVersion: newestLevel})
	}
	return q
}

func (g *generator) controller() {
	if g.rarely(2) {
		g.ask(&kmsg.UnregisterControllerRequest{ControllerID: oneOf[int32](g, 1, otherController, otherController, 99, -1)})
		return
	}
	q := g.controllerRegistration(otherController)
	q.IncarnationID[1], q.ZkMigrationReady = byte(g.IntN(2)), g.rarely(4)
	q.Listeners[0].SecurityProtocol = mostly[int16](g, 0, 1, 3, 4)
	g.diverges(kafkaThrows, q.Listeners[0].SecurityProtocol == 4)
	q.Features = q.Features[:mostly(g, len(features), 0, 1, 3)]
	g.direct(q)
}

// quorum describes the quorum, and requests voter changes that cannot succeed.
func (g *generator) quorum() {
	cluster := g.clusterID()
	voter, dir := mostly[int32](g, 5, 1, -1), mostly(g, g.directory(5, 1), [16]byte{})
	switch g.IntN(6) {
	case 0:
		g.direct(&kmsg.ApiVersionsRequest{Version: g.version(0, 4), ClientSoftwareName: mostly(g, "test", "", "a b"), ClientSoftwareVersion: "1.0"})
	case 1:
		g.diverges(describesCluster, g.m.Version() < metadata.RegistersControllers)
		g.direct(&kmsg.DescribeClusterRequest{Version: g.version(0, 2), EndpointType: mostly[int8](g, 2, 0, 1, 3), IncludeClusterAuthorizedOperations: g.rarely(2), IncludeFencedBrokers: g.rarely(2)})
	case 2:
		g.ask(&kmsg.AddRaftVoterRequest{
			Version: g.version(0, 1), ClusterID: cluster, TimeoutMillis: timeout, VoterID: voter, VoterDirectoryID: dir, AckWhenCommitted: true,
			Listeners: some(g, func() kmsg.AddRaftVoterRequestListener {
				return kmsg.AddRaftVoterRequestListener{Name: mostly(g, "CONTROLLER", "OTHER"), Host: "localhost"}
			}),
		})
	case 3:
		g.ask(&kmsg.RemoveRaftVoterRequest{ClusterID: cluster, VoterID: voter, VoterDirectoryID: dir})
	default:
		g.ask(&kmsg.DescribeQuorumRequest{Version: g.version(0, 2), Topics: some(g, func() kmsg.DescribeQuorumRequestTopic {
			return kmsg.DescribeQuorumRequestTopic{Topic: g.metadataTopic(), Partitions: some(g, func() kmsg.DescribeQuorumRequestTopicPartition {
				return kmsg.DescribeQuorumRequestTopicPartition{Partition: g.metadataPartition()}
			})}
		})})
	}
}

// envelope forwards a request that brokers never forward.
func (g *generator) envelope() {
	id := g.broker()
	c := g.client(oneOf[kmsg.Request](g,
		g.registration(15), g.beat(id), g.controllerRegistration(otherController), &kmsg.AllocateProducerIDsRequest{BrokerID: id, BrokerEpoch: g.epoch(id)},
		&kmsg.AlterPartitionRequest{Version: 3}, &kmsg.AssignReplicasToDirsRequest{}, &kmsg.DescribeConfigsRequest{Version: 4}, &kmsg.DescribeClusterRequest{Version: 1, EndpointType: 2},
		&kmsg.DescribeACLsRequest{Version: 3, ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1}, &kmsg.ApiVersionsRequest{}, &kmsg.EnvelopeRequest{},
	))
	c.user = oneOf(g, "ANONYMOUS", "alice")
	g.send(c)
}
