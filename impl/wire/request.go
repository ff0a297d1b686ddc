package wire

import (
	"math"

	"github.com/quorate/quorate/impl/core"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Request is a decoded request.
type Request struct {
	Header
	// Refused is the error code for a request that must be answered with AppendRefusal. The other fields are then
	// meaningless.
	Refused core.ErrorCode
	// ClusterID is the sender's cluster id, if the request is refused because of that id.
	ClusterID string
	// StatedClusterID is the cluster id in a request for the core, if it has one.
	StatedClusterID string
	// Message is the message for the core; its Kind is 0 for other requests. If Invalid is set, no correct replica
	// would send the message: it does not go to the core, and Answer returns the response.
	Message core.Message
	Invalid bool
	// Body is a request that is neither for the core nor ApiVersions. It is answered by
	// AppendDescribeQuorum, AppendDescribeCluster or AppendBody.
	Body kmsg.Request
	// Sender is the process that an ApiVersions request names, or nil.
	Sender *Process

	// topic and partition name the unknown partition of a FetchSnapshot request.
	topic     string
	partition int32
}

// AppendRequest appends the frame of a request. The version in the header must be one of Supported. The
// error is UnsupportedVersion if that version cannot express a pre-vote, and InvalidRequest if a string is too long.
func (c *Codec) AppendRequest(dst []byte, h Header, m *core.Message) ([]byte, core.ErrorCode) {
	h.API = apis[m.Kind]
	if m.Kind == core.Vote && m.PreVote && h.Version < 2 {
		return dst, core.UnsupportedVersion
	}
	dst, start := beginFrame(dst)
	dst = tagFetch(appendRequestHeader(dst, h), m)
	if dst = endFrame(dst, c.appendRequestBody(dst, h.Version, m), start); len(dst) == start {
		return dst, core.InvalidRequest
	}
	return dst, core.None
}

func (c *Codec) appendVoteRequest(dst []byte, version int16, m *core.Message) []byte {
	p := kmsg.NewVoteRequestTopicPartition()
	p.CandidateEpoch, p.CandidateID, p.CandidateDirectoryID = int32(m.Epoch), int32(m.From.ID), m.From.Directory
	p.VoterDirectoryID = m.To.Directory
	p.LastOffset, p.LastOffsetEpoch, p.PreVote = int64(m.Offset), int32(m.LastEpoch), m.PreVote
	r := kmsg.NewVoteRequest()
	r.Version, r.ClusterID, r.VoterID = version, c.clusterID(), int32(m.To.ID)
	r.Topics = []kmsg.VoteRequestTopic{{Topic: topicName, Partitions: []kmsg.VoteRequestTopicPartition{p}}}
	return r.AppendTo(dst)
}

func (c *Codec) appendBeginRequest(dst []byte, version int16, m *core.Message) []byte {
	p := kmsg.NewBeginQuorumEpochRequestTopicPartition()
	p.LeaderID, p.LeaderEpoch, p.VoterDirectoryID = int32(m.From.ID), int32(m.Epoch), m.To.Directory
	r := kmsg.NewBeginQuorumEpochRequest()
	r.Version, r.ClusterID, r.VoterID = version, c.clusterID(), int32(m.To.ID)
	r.Topics = []kmsg.BeginQuorumEpochRequestTopic{{Topic: topicName, Partitions: []kmsg.BeginQuorumEpochRequestTopicPartition{p}}}
	for _, e := range c.ownListeners(m.From.ID) {
		endpoint := kmsg.BeginQuorumEpochRequestLeaderEndpoint{Name: e.Name, Host: e.Host, Port: e.Port}
		r.LeaderEndpoints = append(r.LeaderEndpoints, endpoint)
	}
	return r.AppendTo(dst)
}

func (c *Codec) appendEndRequest(dst []byte, version int16, m *core.Message) []byte {
	p := kmsg.NewEndQuorumEpochRequestTopicPartition()
	p.LeaderID, p.LeaderEpoch = int32(m.From.ID), int32(m.Epoch)
	for _, k := range m.Preferred {
		p.PreferredCandidates = append(p.PreferredCandidates, kmsg.EndQuorumEpochRequestTopicPartitionPreferredCandidate{
			CandidateID: int32(k.ID), CandidateDirectoryID: k.Directory,
		})
	}
	r := kmsg.NewEndQuorumEpochRequest()
	r.Version, r.ClusterID = version, c.clusterID()
	r.Topics = []kmsg.EndQuorumEpochRequestTopic{{Topic: topicName, Partitions: []kmsg.EndQuorumEpochRequestTopicPartition{p}}}
	for _, e := range c.ownListeners(m.From.ID) {
		endpoint := kmsg.EndQuorumEpochRequestLeaderEndpoint{Name: e.Name, Host: e.Host, Port: e.Port}
		r.LeaderEndpoints = append(r.LeaderEndpoints, endpoint)
	}
	return r.AppendTo(dst)
}

func (c *Codec) appendFetchRequest(dst []byte, version int16, m *core.Message) []byte {
	p := kmsg.NewFetchRequestTopicPartition()
	p.CurrentLeaderEpoch, p.FetchOffset, p.LastFetchedEpoch = int32(m.Epoch), int64(m.Offset), int32(m.LastEpoch)
	p.PartitionMaxBytes = 0 // as Kafka does; only MaxBytes counts
	// Check the version, because kmsg writes tagged fields in every version.
	if version >= 17 {
		p.ReplicaDirectoryID = m.From.Directory
	}
	if version >= 18 {
		p.HighWatermark = int64(m.HighWatermark)
	}
	r := kmsg.NewFetchRequest()
	r.Version, r.ClusterID = version, c.clusterID()
	if version >= 15 {
		r.ReplicaState.ID = int32(m.From.ID)
	} else {
		r.ReplicaID = int32(m.From.ID)
	}
	r.MaxWaitMillis, r.MinBytes, r.MaxBytes = int32(min(m.MaxWait, math.MaxInt32)), 0, m.MaxBytes
	r.SessionEpoch = -1
	r.Topics = []kmsg.FetchRequestTopic{{TopicID: topicID, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return r.AppendTo(dst)
}

// ReadRequest reads the frame of a request into req, which keeps no part of it. After an error the
// connection must be closed, but a [*LimitError] may be answered first.
func (c *Codec) ReadRequest(frame []byte, req *Request) error {
	h, body, err := readRequestHeader(frame, req.ClientID)
	*req = Request{Header: h}
	if err != nil {
		return err
	}
	supported := c.Supported(h.API)
	if h.API == ApiVersions {
		if !supported.has(h.Version) {
			req.Refused = core.UnsupportedVersion
			return nil
		}
		if err = checkLimits(h, body); err == nil {
			req.Refused, err = readApiVersionsRequest(body, h.Version, req)
		}
		return bodyError(h, err)
	}
	if !supported.has(h.Version) {
		return malformed("API %d version %d is not served", h.API, h.Version)
	}
	m := core.Message{Kind: kindOfRequest(h, body), To: core.NoKey}
	if m.Kind == 0 {
		return bodyError(h, readExtra(body, req))
	}
	if len(frame) > MaxMessage {
		return malformed("request of API %d has %d bytes, at most %d are allowed", h.API, len(frame), MaxMessage)
	}
	if h.API == Fetch {
		err = readFetchTag(frame[10+len(h.ClientID):], &m)
	}
	if err == nil {
		req.Refused, err = c.readRequestBody(body, h.Version, req, &m)
	}
	if err != nil {
		return bodyError(h, err)
	}
	if req.Refused == core.None {
		req.Message, req.Invalid = m, invalid(&m)
	}
	return nil
}

func bodyError(h Header, err error) error {
	if _, limit := err.(*LimitError); limit || err == nil {
		return err
	}
	return malformed("body of API %d version %d: %v", h.API, h.Version, err)
}

func (c *Codec) readVoteRequest(body []byte, version int16, req *Request, m *core.Message) (core.ErrorCode, error) {
	r := kmsg.NewVoteRequest()
	r.Version = version
	if err := r.ReadFrom(body); err != nil {
		return 0, err
	}
	if c.foreignCluster(req, r.ClusterID) {
		return InconsistentClusterID, nil
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
		r.Topics[0].Topic != topicName || r.Topics[0].Partitions[0].Partition != 0 {
		return core.InvalidRequest, nil
	}
	p := &r.Topics[0].Partitions[0]
	m.From = replicaKey(p.CandidateID, p.CandidateDirectoryID)
	m.To = replicaKey(r.VoterID, p.VoterDirectoryID)
	m.Epoch, m.Offset, m.LastEpoch = core.Epoch(p.CandidateEpoch), core.Offset(p.LastOffset), core.Epoch(p.LastOffsetEpoch)
	m.PreVote = p.PreVote
	return core.None, nil
}

func (c *Codec) readBeginRequest(body []byte, version int16, req *Request, m *core.Message) (core.ErrorCode, error) {
	r := kmsg.NewBeginQuorumEpochRequest()
	r.Version = version
	if err := r.ReadFrom(body); err != nil {
		return 0, err
	}
	if c.foreignCluster(req, r.ClusterID) {
		return InconsistentClusterID, nil
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
		r.Topics[0].Topic != topicName || r.Topics[0].Partitions[0].Partition != 0 {
		return core.InvalidRequest, nil
	}
	p := &r.Topics[0].Partitions[0]
	m.From = replicaKey(p.LeaderID, [16]byte{})
	m.To = replicaKey(r.VoterID, p.VoterDirectoryID)
	m.Epoch = core.Epoch(p.LeaderEpoch)
	for _, e := range r.LeaderEndpoints {
		if e.Name == c.listener() {
			c.learnEndpoint(p.LeaderID, e.Host, int32(e.Port))
		}
	}
	return core.None, nil
}

func (c *Codec) readEndRequest(body []byte, version int16, req *Request, m *core.Message) (core.ErrorCode, error) {
	r := kmsg.NewEndQuorumEpochRequest()
	r.Version = version
	if err := r.ReadFrom(body); err != nil {
		return 0, err
	}
	if c.foreignCluster(req, r.ClusterID) {
		return InconsistentClusterID, nil
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
		r.Topics[0].Topic != topicName || r.Topics[0].Partitions[0].Partition != 0 {
		return core.InvalidRequest, nil
	}
	p := &r.Topics[0].Partitions[0]
	m.From = replicaKey(p.LeaderID, [16]byte{})
	m.Epoch = core.Epoch(p.LeaderEpoch)
	for _, e := range r.LeaderEndpoints {
		if e.Name == c.listener() {
			c.learnEndpoint(p.LeaderID, e.Host, int32(e.Port))
		}
	}
	for _, k := range p.PreferredCandidates {
		m.Preferred = append(m.Preferred, replicaKey(k.CandidateID, k.CandidateDirectoryID))
	}
	return core.None, nil
}

func (c *Codec) readFetchRequest(body []byte, version int16, req *Request, m *core.Message) (core.ErrorCode, error) {
	cluster := c.Cluster()
	if version != 18 || !readUsualFetchRequest(body, cluster, m) {
		return c.readAnyFetchRequest(body, version, req, m)
	}
	if c.foreignCluster(req, &cluster) { // the node may have learned its id meanwhile
		return InconsistentClusterID, nil
	}
	return core.None, nil
}

func (c *Codec) readAnyFetchRequest(b []byte, version int16, req *Request, m *core.Message) (core.ErrorCode, error) {
	r := kmsg.NewFetchRequest()
	r.Version = version
	if err := r.ReadFrom(b); err != nil {
		return 0, err
	}
	if c.foreignCluster(req, r.ClusterID) {
		return InconsistentClusterID, nil
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
		r.Topics[0].TopicID != topicID || r.Topics[0].Partitions[0].Partition != 0 {
		return core.InvalidRequest, nil
	}
	p := &r.Topics[0].Partitions[0]
	id := r.ReplicaID
	if version >= 15 {
		id = r.ReplicaState.ID
	}
	m.From = replicaKey(id, p.ReplicaDirectoryID)
	m.Epoch, m.Offset, m.LastEpoch = core.Epoch(p.CurrentLeaderEpoch), core.Offset(p.FetchOffset), core.Epoch(p.LastFetchedEpoch)
	m.HighWatermark = max(core.Offset(p.HighWatermark), core.UnknownOffset) // the default is NoHighWatermark
	if version < 18 {
		m.HighWatermark = core.NoHighWatermark
	}
	m.MaxWait, m.MaxBytes = core.Ticks(r.MaxWaitMillis), min(max(r.MaxBytes, 0), MaxRecords)
	return core.None, nil
}
