package wire

import (
	"math"
	"sync/atomic"

	"github.com/quorate/quorate/impl/core"
)

// API is a Kafka API key.
type API int16

// These are the APIs that a replica serves.
const (
	Fetch            API = 1
	ApiVersions      API = 18
	Vote             API = 52
	BeginQuorumEpoch API = 53
	EndQuorumEpoch   API = 54
	FetchSnapshot    API = 59
	Envelope         API = 58 // listed by a service that accepts forwarded requests
)

// InconsistentClusterID is returned by this package; the core never sees such requests.
const InconsistentClusterID core.ErrorCode = 104

// topicName is the topic of the partition that a quorum replicates.
const topicName = "__cluster_metadata"

// topicID is AAAAAAAAAAAAAAAAAAAAAQ, the id that Kafka reserves for the topic.
var topicID = [16]byte{15: 1}

// Endpoint is a replica's address on the quorum's listener.
type Endpoint struct {
	Host string
	Port uint16
}

// NamedEndpoint is a replica's address on any of its listeners.
type NamedEndpoint struct {
	Name string
	Endpoint
}

// Codec encodes messages as frames and decodes them. All replicas of a quorum use equal codecs, except for the
// versions during an upgrade. It is safe for concurrent use as long as its fields are not modified.
type Codec struct {
	// ClusterID is sent in requests, and compared with the id in received requests if both are set. If it is empty,
	// the node has no id until LearnClusterID is called.
	ClusterID string
	// PreVote enables Vote up to version 2. Without it, Vote is as before Kafka 4.0.
	PreVote bool
	// MaxFetch is the highest Fetch version: 17 or 18. In version 18, a follower sends its high watermark and is
	// notified of a higher one immediately (KIP-1166). Zero means 18.
	MaxFetch int16

	// Endpoints are the replicas' addresses until UseVoters is called. Responses include the leader's endpoint.
	Endpoints map[core.ReplicaID]Endpoint
	// Known, if not nil, returns the endpoint of a leader that is not a voter. A node always knows its
	// own, and Kafka's replicas cannot follow a leader without an address.
	Known func(core.ReplicaID) (Endpoint, bool)
	// OtherListeners, if not nil, returns this replica's listeners besides the quorum's. A leader announces them too,
	// because a Kafka voter exits unless it is told the one that it uses (FollowerState.leaderNode).
	OtherListeners func() []NamedEndpoint
	// Told, if not nil, is called with the endpoint of a leader that a message has named.
	Told func(core.ReplicaID, Endpoint)
	// Node, if not nil, is reported in ApiVersions responses: see nodeTag.
	Node *core.ReplicaID
	// Directory and Run, a random number, complete Node to the result of [Codec.Process].
	Directory core.DirectoryID
	Run       uint64
	// Extra lists further APIs that the caller serves (see Request.Body). They cannot override the quorum's APIs.
	Extra map[API]Versions
	// Listener is the name of the quorum's listener (controller.listener.names), which all voters must
	// have. The default is CONTROLLER.
	Listener string
	// Features are listed in ApiVersions responses, besides kraft.version.
	Features []Feature
	// FinalizedFeatures, if not nil, returns the levels in use as of a committed offset. With offset -1
	// the node has none yet, and none are listed (KAFKA-19964). If it is nil, the levels are those of
	// Features.
	FinalizedFeatures func() (levels []Feature, offset int64)

	learned atomic.Pointer[string]
	voters  atomic.Pointer[voters]
}

// voters holds the voter set from the log.
type voters struct {
	endpoints map[core.ReplicaID]Endpoint
}

// UseVoters sets the endpoints of a dynamic voter set, which implies kraft.version 1.
func (c *Codec) UseVoters(endpoints map[core.ReplicaID]Endpoint) { c.voters.Store(&voters{endpoints}) }

// UseStaticVoters undoes UseVoters: kraft.version is 0, and Endpoints apply.
func (c *Codec) UseStaticVoters() { c.voters.Store(nil) }

// endpointsByID returns the current endpoints of the replicas.
func (c *Codec) endpointsByID() map[core.ReplicaID]Endpoint {
	if v := c.voters.Load(); v != nil {
		return v.endpoints
	}
	return c.Endpoints
}

// leaderEndpoint returns the endpoint of a leader.
func (c *Codec) leaderEndpoint(leader core.ReplicaID) (Endpoint, bool) {
	e, ok := c.endpointsByID()[leader]
	if !ok && leader >= 0 && c.Known != nil {
		return c.Known(leader)
	}
	return e, ok
}

// ownListeners returns the endpoints that this replica announces as a leader, beginning with the quorum's.
func (c *Codec) ownListeners(self core.ReplicaID) []NamedEndpoint {
	e, ok := c.leaderEndpoint(self)
	if !ok {
		return nil // Kafka consults its voter set only if the list is empty
	}
	all := []NamedEndpoint{{c.listener(), e}}
	if c.OtherListeners != nil {
		all = append(all, c.OtherListeners()...)
	}
	return all
}

// KRaftVersion returns the current kraft.version.
func (c *Codec) KRaftVersion() int16 {
	if c.voters.Load() != nil {
		return 1
	}
	return 0
}

func (c *Codec) learnEndpoint(id int32, host string, port int32) {
	if c.Told != nil && id >= 0 && host != "" && port > 0 && port <= math.MaxUint16 {
		c.Told(core.ReplicaID(id), Endpoint{host, uint16(port)})
	}
}

// Feature is a cluster feature, as used by UpdateFeatures.
type Feature struct {
	Name string
	// Min and Max bound the supported levels. Finalized is the level in use, or 0.
	Min, Max, Finalized int16
}

// MaxKRaftVersion is the highest supported kraft.version. Before adding a voter, a leader checks that the voter
// supports the current level.
const MaxKRaftVersion = 1

func (c *Codec) kraftVersion() Feature {
	return Feature{Name: "kraft.version", Max: MaxKRaftVersion, Finalized: c.KRaftVersion()}
}

// Versions is a range of API versions. The zero value means that the API is not supported.
type Versions struct {
	Min, Max int16
	OK       bool
}

// Supported returns the versions of an API that are sent and accepted.
func (c *Codec) Supported(api API) Versions {
	switch api {
	case ApiVersions:
		return Versions{0, 5, true}
	case Fetch:
		if c.MaxFetch != 0 {
			return Versions{13, c.MaxFetch, true}
		}
		return Versions{13, 18, true}
	case Vote:
		if c.PreVote {
			return Versions{0, 2, true}
		}
		return Versions{0, 1, true}
	case BeginQuorumEpoch, EndQuorumEpoch:
		return Versions{1, 1, true}
	case DescribeQuorum:
		return Versions{0, 2, true}
	case FetchSnapshot:
		return Versions{0, 1, true}
	case DescribeCluster:
		return Versions{0, 2, true}
	case AddRaftVoter:
		return Versions{0, 1, true}
	case RemoveRaftVoter, UpdateRaftVoter:
		return Versions{0, 0, true}
	}
	return c.Extra[api]
}

// served lists the APIs in the order of an ApiVersions response.
var served = [...]API{Fetch, ApiVersions, Vote, BeginQuorumEpoch, EndQuorumEpoch, DescribeQuorum, FetchSnapshot, DescribeCluster, AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter}

func (v Versions) has(version int16) bool { return v.OK && version >= v.Min && version <= v.Max }

// Negotiated maps each API to the newest version that both ends of a connection support. APIs without a common
// version are absent.
type Negotiated map[API]int16

// LearnClusterID sets the cluster id of a node that started without one (KIP-1262). All later requests carry it,
// including those on existing connections.
func (c *Codec) LearnClusterID(id string) { c.learned.Store(&id) }

// Cluster returns the node's cluster id, or "" if it is unknown.
func (c *Codec) Cluster() string {
	if id := c.learned.Load(); id != nil {
		return *id
	}
	return c.ClusterID
}

func (c *Codec) clusterID() *string {
	id := c.Cluster()
	if id == "" {
		return nil
	}
	return &id
}

func (c *Codec) inconsistent(id *string) bool {
	own := c.Cluster()
	return id != nil && own != "" && *id != own
}

// foreignCluster reports whether a request comes from another cluster, and stores that cluster's id in req.
func (c *Codec) foreignCluster(req *Request, id *string) bool {
	if id != nil {
		req.StatedClusterID = *id
	}
	if !c.inconsistent(id) {
		return false
	}
	req.ClusterID = *id
	return true
}

func (c *Codec) listener() string {
	if c.Listener == "" {
		return "CONTROLLER"
	}
	return c.Listener
}

func replicaKey(id int32, directory [16]byte) core.ReplicaKey {
	if id < 0 {
		return core.NoKey
	}
	return core.ReplicaKey{ID: core.ReplicaID(id), Directory: directory}
}
