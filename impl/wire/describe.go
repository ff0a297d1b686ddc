package wire

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These requests describe the quorum and the cluster. They are served outside the core.
const (
	DescribeQuorum  API = 55
	DescribeCluster API = 60
)

// These are the error codes of the describe requests.
const (
	unknownTopicOrPartition = 3
	mismatchedEndpointType  = 114
	unsupportedEndpointType = 115
)

// CauseTag is the tagged field of a DescribeQuorum response's partition that holds [Quorum.Cause]. Kafka ignores it.
const CauseTag = 0x71756f

// Quorum is the content of a DescribeQuorum response. Times are milliseconds since 1970, -1 if there was
// none.
type Quorum struct {
	// Error is NotLeaderOrFollower if the replica is not the leader. Voters and Observers then contain only the
	// replica's own log end offset.
	Error core.ErrorCode
	// Message describes a known problem of the quorum, if any.
	Message string
	// Cause names the problem, if it has a name. It is sent in the tagged field CauseTag.
	Cause             string
	Leader            core.ReplicaID
	Epoch             core.Epoch
	HighWatermark     core.Offset
	Voters, Observers []QuorumReplica
	// Listeners has all endpoints of the voters. Without it, they are described only by the codec's listener.
	Listeners map[core.ReplicaID][]NamedEndpoint
}

// QuorumReplica describes one replica in a Quorum.
type QuorumReplica struct {
	Key                     core.ReplicaKey
	LogEnd                  core.Offset
	LastFetch, LastCaughtUp int64
}

// DescribeQuorumRequest returns a request for the metadata partition.
func DescribeQuorumRequest() kmsg.Request {
	r := kmsg.NewPtrDescribeQuorumRequest()
	r.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: topicName, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{Partition: 0}}}}
	return r
}

// AppendDescribeQuorum appends the frame of a DescribeQuorum response. A request for anything other than the
// metadata partition gets an error for each partition that it names. Unlike in Kafka, an error response also has
// the voters' endpoints, so that the client can find the leader.
func (c *Codec) AppendDescribeQuorum(dst []byte, req *Request, q *Quorum) []byte {
	r := kmsg.NewDescribeQuorumResponse()
	r.Version = req.Version
	in := req.Body.(*kmsg.DescribeQuorumRequest).Topics
	if len(in) != 1 || in[0].Topic != topicName || len(in[0].Partitions) != 1 || in[0].Partitions[0].Partition != 0 {
		for _, t := range in {
			out := kmsg.DescribeQuorumResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				out.Partitions = append(out.Partitions, kmsg.DescribeQuorumResponseTopicPartition{Partition: p.Partition, ErrorCode: unknownTopicOrPartition})
			}
			r.Topics = append(r.Topics, out)
		}
	} else {
		p := kmsg.NewDescribeQuorumResponseTopicPartition()
		p.ErrorCode, p.LeaderID, p.LeaderEpoch, p.HighWatermark = int16(q.Error), int32(q.Leader), int32(q.Epoch), int64(q.HighWatermark)
		r.ErrorMessage = new("") // as in Kafka, success has empty messages
		if q.Message != "" || q.Error == 0 {
			p.ErrorMessage = &q.Message
		}
		if q.Cause != "" {
			p.UnknownTags.Set(CauseTag, []byte(q.Cause))
		}
		p.CurrentVoters, p.Observers = quorumReplicas(q.Voters), quorumReplicas(q.Observers)
		r.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: topicName, Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
		r.Nodes = c.quorumNodes(q.Listeners)
	}
	dst, start := beginFrame(dst)
	dst = appendResponseHeader(dst, req.Header)
	return endFrame(dst, r.AppendTo(dst), start)
}

// quorumNodes describes the voters' endpoints. The codec's listener comes first, since the client is known to use it.
func (c *Codec) quorumNodes(listeners map[core.ReplicaID][]NamedEndpoint) (nodes []kmsg.DescribeQuorumResponseNode) {
	described := map[core.ReplicaID][]kmsg.DescribeQuorumResponseNodeListener{}
	add := func(id core.ReplicaID, name string, e Endpoint) {
		described[id] = append(described[id], kmsg.DescribeQuorumResponseNodeListener{Name: name, Host: e.Host, Port: e.Port})
	}
	for id, e := range c.endpointsByID() {
		add(id, c.listener(), e)
	}
	for id, all := range listeners {
		for _, e := range all {
			if e.Name != c.listener() {
				add(id, e.Name, e.Endpoint)
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(described)) {
		nodes = append(nodes, kmsg.DescribeQuorumResponseNode{NodeID: int32(id), Listeners: described[id]})
	}
	return nodes
}

func quorumReplicas(all []QuorumReplica) (out []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) {
	for _, q := range all {
		r := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		r.ReplicaID, r.ReplicaDirectoryID, r.LogEndOffset = int32(q.Key.ID), q.Key.Directory, int64(q.LogEnd)
		r.LastFetchTimestamp, r.LastCaughtUpTimestamp = q.LastFetch, q.LastCaughtUp
		out = append(out, r)
	}
	return out
}

// AppendDescribeCluster appends the frame of a DescribeCluster response, with the quorum's nodes and its leader.
// The request must ask for controllers (ControllerApis.handleDescribeCluster); version 0 can only ask for brokers.
func (c *Codec) AppendDescribeCluster(dst []byte, req *Request, leader core.ReplicaID) []byte {
	return c.AppendDescribeControllers(dst, req, leader, nil)
}

// AppendDescribeControllers is like [Codec.AppendDescribeCluster], and also lists other controllers.
func (c *Codec) AppendDescribeControllers(dst []byte, req *Request, leader core.ReplicaID, others map[core.ReplicaID]Endpoint) []byte {
	const controllers = 2
	r := kmsg.NewDescribeClusterResponse()
	r.Version, r.ControllerID = req.Version, -1
	switch q := req.Body.(*kmsg.DescribeClusterRequest); q.EndpointType {
	case controllers:
		r.EndpointType, r.ClusterID, r.ControllerID = controllers, c.Cluster(), int32(leader)
		if q.IncludeClusterAuthorizedOperations { // a client that may use the listener may do everything
			r.ClusterAuthorizedOperations = 1<<kmsg.ACLOperationCreate | 1<<kmsg.ACLOperationAlter | 1<<kmsg.ACLOperationDescribe | 1<<kmsg.ACLOperationClusterAction |
				1<<kmsg.ACLOperationDescribeConfigs | 1<<kmsg.ACLOperationAlterConfigs | 1<<kmsg.ACLOperationIdempotentWrite
		}
		all := map[core.ReplicaID]Endpoint{}
		maps.Copy(all, others)
		maps.Copy(all, c.endpointsByID())
		for _, id := range slices.Sorted(maps.Keys(all)) {
			e := all[id]
			r.Brokers = append(r.Brokers, kmsg.DescribeClusterResponseBroker{NodeID: int32(id), Host: e.Host, Port: int32(e.Port)})
		}
	case 1:
		r.ErrorCode = mismatchedEndpointType
		if req.Version == 0 { // version 0 lacks this error code
			r.ErrorCode = int16(core.InvalidRequest)
		}
	default:
		r.ErrorCode = unsupportedEndpointType
	}
	dst, start := beginFrame(dst)
	dst = appendResponseHeader(dst, req.Header)
	return endFrame(dst, r.AppendTo(dst), start)
}
