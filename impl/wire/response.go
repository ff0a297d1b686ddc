package wire

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AppendResponse appends the frame of the response to a request with header h.
func (c *Codec) AppendResponse(dst []byte, h Header, m *core.Message) []byte {
	dst, start := beginFrame(dst)
	dst = appendResponseHeader(dst, h)
	return endFrame(dst, c.appendResponseBody(dst, h, m), start)
}

// namedLeader returns the leader endpoint to include in a response, if any.
func (c *Codec) namedLeader(m *core.Message) (Endpoint, bool) { return c.leaderEndpoint(m.Leader) }

func (c *Codec) appendVoteResponse(dst []byte, version int16, m *core.Message) []byte {
	p := kmsg.NewVoteResponseTopicPartition()
	p.ErrorCode, p.LeaderID, p.LeaderEpoch, p.VoteGranted = int16(m.Error), int32(m.Leader), int32(m.Epoch), m.Granted
	r := kmsg.NewVoteResponse()
	r.Version = version
	r.Topics = []kmsg.VoteResponseTopic{{Topic: topicName, Partitions: []kmsg.VoteResponseTopicPartition{p}}}
	if e, ok := c.namedLeader(m); ok && version >= 1 {
		r.NodeEndpoints = []kmsg.VoteResponseNodeEndpoint{{NodeID: int32(m.Leader), Host: e.Host, Port: e.Port}}
	}
	return r.AppendTo(dst)
}

func (c *Codec) appendBeginResponse(dst []byte, version int16, m *core.Message) []byte {
	p := kmsg.NewBeginQuorumEpochResponseTopicPartition()
	p.ErrorCode, p.LeaderID, p.LeaderEpoch = int16(m.Error), int32(m.Leader), int32(m.Epoch)
	r := kmsg.NewBeginQuorumEpochResponse()
	r.Version = version
	r.Topics = []kmsg.BeginQuorumEpochResponseTopic{{Topic: topicName, Partitions: []kmsg.BeginQuorumEpochResponseTopicPartition{p}}}
	if e, ok := c.namedLeader(m); ok {
		r.NodeEndpoints = []kmsg.BeginQuorumEpochResponseNodeEndpoint{{NodeID: int32(m.Leader), Host: e.Host, Port: e.Port}}
	}
	return r.AppendTo(dst)
}

func (c *Codec) appendEndResponse(dst []byte, version int16, m *core.Message) []byte {
	p := kmsg.NewEndQuorumEpochResponseTopicPartition()
	p.ErrorCode, p.LeaderID, p.LeaderEpoch = int16(m.Error), int32(m.Leader), int32(m.Epoch)
	r := kmsg.NewEndQuorumEpochResponse()
	r.Version = version
	r.Topics = []kmsg.EndQuorumEpochResponseTopic{{Topic: topicName, Partitions: []kmsg.EndQuorumEpochResponseTopicPartition{p}}}
	if e, ok := c.namedLeader(m); ok {
		r.NodeEndpoints = []kmsg.EndQuorumEpochResponseNodeEndpoint{{NodeID: int32(m.Leader), Host: e.Host, Port: e.Port}}
	}
	return r.AppendTo(dst)
}

// Expect holds the facts about a request that are needed to decode its response.
type Expect struct {
	Header
	PreVote bool
	Read    int64
	// Offset is where the records of a Fetch response must begin.
	Offset core.Offset
	// Epoch is the epoch of a FetchSnapshot request.
	Epoch core.Epoch
}

// ExpectFor returns the Expect for a request.
func ExpectFor(h Header, m *core.Message) Expect {
	h.API = apis[m.Kind]
	e := Expect{Header: h, PreVote: m.PreVote, Read: m.Read}
	if m.Kind == core.Fetch {
		e.Offset = m.Offset
	}
	if m.Kind == core.FetchSnapshot {
		e.Epoch = m.Epoch
	}
	return e
}

// Limit returns the maximum size of the response frame in bytes.
func (e Expect) Limit() int {
	if e.API == Fetch || e.API == FetchSnapshot {
		return MaxResponse
	}
	return MaxRequest
}

// ReadResponse reads the frame of a response into m. The Records of m alias the frame, and the caller fills in
// Batches after validating them. A nonzero code is a top-level error, and m is then meaningless. After an error,
// the connection must be closed.
func (c *Codec) ReadResponse(frame []byte, e Expect, m *core.Message) (core.ErrorCode, error) {
	*m = core.Message{Kind: kindOf(e.API), Response: true, From: core.NoKey, To: core.NoKey, PreVote: e.PreVote, Read: e.Read}
	body, err := readResponseHeader(frame, e.Header)
	if err != nil {
		return 0, err
	}
	code, err := c.readResponseBody(body, e, m)
	if err == nil && e.API == Fetch {
		err = readFetchTag(frame[4:], m)
	}
	if err != nil {
		return 0, bodyError(e.Header, err)
	}
	if code != core.None {
		return code, nil
	}
	if m.Epoch < 0 || m.Epoch > core.MaxEpoch || m.Leader < core.NoReplica || m.HighWatermark < core.UnknownOffset ||
		m.Diverging.Epoch < -1 || m.Diverging.Epoch >= 0 && m.Diverging.End < 0 {
		return 0, malformed("response of API %d: leader %d, epoch %d, high watermark %d, diverging epoch %d at %d",
			e.API, m.Leader, m.Epoch, m.HighWatermark, m.Diverging.Epoch, m.Diverging.End)
	}
	return core.None, nil
}

var (
	errPartitions = malformed("the response does not contain exactly the requested partition")
	errSnapshot   = malformed("the response has a snapshot that ends at offset 0, or both records and a snapshot")
)

func answer(m *core.Message, code int16, leader, epoch int32) {
	m.Error, m.Leader, m.Epoch = core.ErrorCode(code), core.ReplicaID(leader), core.Epoch(epoch)
}

func (c *Codec) readVoteResponse(body []byte, version int16, m *core.Message) (core.ErrorCode, error) {
	r := kmsg.NewVoteResponse()
	r.Version = version
	if err := r.ReadFrom(body); err != nil {
		return 0, err
	}
	if r.ErrorCode != 0 {
		return core.ErrorCode(r.ErrorCode), nil
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 || r.Topics[0].Partitions[0].Partition != 0 {
		return 0, errPartitions
	}
	p := &r.Topics[0].Partitions[0]
	answer(m, p.ErrorCode, p.LeaderID, p.LeaderEpoch)
	for _, e := range r.NodeEndpoints {
		c.learnEndpoint(e.NodeID, e.Host, int32(e.Port))
	}
	m.Granted = p.VoteGranted
	return core.None, nil
}

func (c *Codec) readBeginResponse(body []byte, version int16, m *core.Message) (core.ErrorCode, error) {
	r := kmsg.NewBeginQuorumEpochResponse()
	r.Version = version
	if err := r.ReadFrom(body); err != nil {
		return 0, err
	}
	if r.ErrorCode != 0 {
		return core.ErrorCode(r.ErrorCode), nil
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 || r.Topics[0].Partitions[0].Partition != 0 {
		return 0, errPartitions
	}
	p := &r.Topics[0].Partitions[0]
	answer(m, p.ErrorCode, p.LeaderID, p.LeaderEpoch)
	for _, e := range r.NodeEndpoints {
		c.learnEndpoint(e.NodeID, e.Host, int32(e.Port))
	}
	return core.None, nil
}

func (c *Codec) readEndResponse(body []byte, version int16, m *core.Message) (core.ErrorCode, error) {
	r := kmsg.NewEndQuorumEpochResponse()
	r.Version = version
	if err := r.ReadFrom(body); err != nil {
		return 0, err
	}
	if r.ErrorCode != 0 {
		return core.ErrorCode(r.ErrorCode), nil
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 || r.Topics[0].Partitions[0].Partition != 0 {
		return 0, errPartitions
	}
	p := &r.Topics[0].Partitions[0]
	answer(m, p.ErrorCode, p.LeaderID, p.LeaderEpoch)
	for _, e := range r.NodeEndpoints {
		c.learnEndpoint(e.NodeID, e.Host, int32(e.Port))
	}
	return core.None, nil
}

func (c *Codec) readFetchResponse(body []byte, e Expect, m *core.Message) (core.ErrorCode, error) {
	if c.readUsualFetchResponse(body, e, m) {
		return core.None, nil
	}
	return c.readAnyFetchResponse(body, e, m)
}

func (c *Codec) readAnyFetchResponse(body []byte, e Expect, m *core.Message) (core.ErrorCode, error) {
	r := kmsg.NewFetchResponse()
	r.Version = e.Version
	if err := r.UnsafeReadFrom(body); err != nil {
		return 0, err
	}
	if r.ErrorCode != 0 {
		return core.ErrorCode(r.ErrorCode), nil
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
		r.Topics[0].TopicID != topicID || r.Topics[0].Partitions[0].Partition != 0 {
		return 0, errPartitions
	}
	p := &r.Topics[0].Partitions[0]
	if p.SnapshotID.EndOffset >= 0 && p.SnapshotID.Epoch >= 0 { // the same condition as in Kafka
		m.SnapshotID = snapshotID(p.SnapshotID.EndOffset, p.SnapshotID.Epoch)
		if m.SnapshotID == core.NoSnapshot || len(p.RecordBatches) > 0 {
			return 0, errSnapshot
		}
	}
	answer(m, p.ErrorCode, p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch)
	for _, e := range r.Brokers { // NodeEndpoints
		c.learnEndpoint(e.NodeID, e.Host, e.Port)
	}
	m.HighWatermark = core.Offset(p.HighWatermark)
	m.Diverging = core.EpochEnd{Epoch: core.Epoch(p.DivergingEpoch.Epoch), End: core.Offset(p.DivergingEpoch.EndOffset)}
	if m.Diverging.Epoch == -1 {
		m.Diverging = core.NoEpochEnd
	}
	if len(p.RecordBatches) > 0 {
		m.Records, m.Offset = p.RecordBatches, e.Offset
	}
	return core.None, nil
}
