package kafkalog

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/traces/event"
)

// envelope is a message, with the other details of its log line.
type envelope struct {
	corr int32
	// class is the name of the message's class, as FetchRequestData.
	class string
	msg   event.Message
	// peer is the other node: the destination of a sent request, or the sender of a received one.
	// -1: a client.
	peer int32
	// failed marks a response that has only an error: the network layer's, or a refusal of the whole request, such as
	// INCONSISTENT_CLUSTER_ID. The request then counts as lost.
	failed bool
	// address is the destination of a sent request.
	address string
	// disks has the directories of a request's sender and addressee, if it states them.
	disks [2]string
	// created is the time at which a request was sent or received, in milliseconds.
	created int64
	// maxBytes limits the response to a FetchSnapshot. logStart is the log start in a Fetch response.
	maxBytes, logStart int64
}

// errNotRaft marks a message that is not between replicas of the quorum.
var errNotRaft = errors.New("not a message of the raft protocol")

// Kafka's error codes.
const (
	notLeaderOrFollower = 6
	brokerNotAvailable  = 8
	snapshotNotFound    = 98
)

// updateRaftVoter is the kind of a response that the specification does not have, but that names a leader.
const updateRaftVoter = "UpdateRaftVoter"

// payload parses the message in a line.
func payload(text string) (envelope, error) {
	var e envelope
	head := fields{text: text}
	e.corr = head.int32("correlationId=")
	_, data, found := strings.Cut(text, "data=")
	class, body, open := strings.Cut(data, "(")
	if head.err != nil || !found || !open {
		return e, errors.New("the message has no correlationId or no data")
	}
	e.class = strings.Clone(class)
	if at := strings.LastIndex(text, "createdTimeMs="); at >= 0 {
		e.created = (&fields{text: text[at:]}).int64("createdTimeMs=")
	}
	f := &fields{text: body}
	m := &e.msg
	m.Correlation = e.corr
	switch class {
	case "FetchRequestData":
		m.Kind = event.Fetch
		e.peer = f.int32("ReplicaState(replicaId=")
		m.Epoch, m.Offset, m.LastEpoch = f.int32("currentLeaderEpoch="), f.int64("fetchOffset="), f.int32("lastFetchedEpoch=")
		e.disks[0] = directory(body, "replicaDirectoryId=")
	case "VoteRequestData":
		m.Kind = event.Vote
		if f.has("candidateEpoch=") { // before Pre-Vote
			e.peer, m.Epoch = f.int32("candidateId="), f.int32("candidateEpoch=")
			e.disks[0] = directory(body, "candidateDirectoryId=")
		} else {
			e.peer, m.Epoch = f.int32("replicaId="), f.int32("replicaEpoch=")
			e.disks[0] = directory(body, "replicaDirectoryId=")
		}
		m.Offset, m.LastEpoch = f.int64("lastOffset="), f.int32("lastOffsetEpoch=")
		m.PreVote = f.has("preVote=") && f.bool("preVote=")
	case "BeginQuorumEpochRequestData", "EndQuorumEpochRequestData":
		m.Kind = strings.TrimSuffix(class, "RequestData")
		e.peer, m.Epoch = f.int32("leaderId="), f.int32("leaderEpoch=")
	case "FetchResponseData", "FetchSnapshotResponseData", "VoteResponseData", "BeginQuorumEpochResponseData", "EndQuorumEpochResponseData":
		m.Kind, m.Response = strings.TrimSuffix(class, "ResponseData"), true
		return e, e.response(f)
	case "FetchSnapshotRequestData":
		m.Kind = event.FetchSnapshot
		e.peer, e.disks[0], e.maxBytes = f.int32("replicaId="), directory(body, "replicaDirectoryId="), f.int64("maxBytes=")
		m.Epoch, m.Position, m.Snapshot = f.int32("currentLeaderEpoch="), f.int64("position="), snapshotID(f)
	case "UpdateRaftVoterResponseData":
		m.Kind, m.Response, m.Error = updateRaftVoter, true, f.int16("errorCode=")
		m.Leader, m.Epoch = f.int32("leaderId="), f.int32("leaderEpoch=")
		return e, f.err
	default:
		if strings.HasSuffix(class, "RequestData") || strings.HasSuffix(class, "ResponseData") {
			return e, errNotRaft // DescribeQuorum, ApiVersions, voter changes
		}
		return e, fmt.Errorf("%s is not a known message", class)
	}
	e.disks[1] = directory(body, "voterDirectoryId=")
	if strings.Contains(text, "destinationId=") { // before 3.9
		to := fields{text: text}
		e.peer = to.int32("destinationId=")
	}
	if strings.Contains(text, "destination=") {
		to := fields{text: text}
		e.peer = to.from("destination=").int32("(id: ")
		address, _, _ := strings.Cut(to.text, " ")
		e.address, f.err = strings.Clone(address), errors.Join(f.err, to.err)
	}
	return e, f.err
}

func (e *envelope) response(f *fields) error {
	m := &e.msg
	if e.failed = f.int16("errorCode=") != 0; e.failed {
		return f.err
	}
	if m.Kind == event.FetchSnapshot {
		f.from("PartitionSnapshot(")
	} else if m.Kind != event.Fetch || f.has("PartitionData(") {
		f.from("PartitionData(")
	}
	m.Error = f.int16("errorCode=")
	if m.Kind != event.Fetch {
		m.Leader, m.Epoch = f.int32("leaderId="), f.int32("leaderEpoch=")
		m.Granted = m.Kind == event.Vote && f.bool("voteGranted=")
		if m.Kind == event.FetchSnapshot && m.Error == 0 {
			m.Snapshot, m.Size, m.Position = snapshotID(f), f.int64("size="), f.int64("position=")
			if m.Bytes = -1; f.has("Records(size=") {
				m.Bytes = f.int64("Records(size=")
			}
		}
		return f.err
	}
	m.HighWatermark, e.logStart = f.int64("highWatermark="), f.int64("logStartOffset=")
	current := *f
	current.from("currentLeader=")
	m.Leader, m.Epoch = current.int32("leaderId="), current.int32("leaderEpoch=")
	diverging := *f
	diverging.from("divergingEpoch=EpochEndOffset(")
	if end := diverging.int64("endOffset="); end >= 0 {
		m.Diverging = &event.EpochEnd{Epoch: diverging.int32("epoch="), EndOffset: end}
	}
	m.Snapshot = snapshotID(f)
	if f.has("Records(size=") {
		m.Bytes = f.int64("Records(size=")
	} else if !f.has("records=null") && f.err == nil {
		f.err = errors.New("the size of the records is missing")
	}
	return errors.Join(f.err, current.err, diverging.err)
}

// snapshotID parses the snapshot that a message names, if any.
func snapshotID(f *fields) event.SnapshotID {
	at := *f
	at.from("snapshotId=SnapshotId(")
	id := event.SnapshotID{End: at.int64("endOffset="), Epoch: at.int32("epoch=")}
	if f.err = at.err; id.End < 0 {
		return event.SnapshotID{}
	}
	return id
}
