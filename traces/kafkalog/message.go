package kafkalog

// This file parses the messages in Kafka's log lines.

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/logline"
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
	head := logline.Fields{Text: text}
	e.corr = head.Int32("correlationId=")
	_, data, found := strings.Cut(text, "data=")
	class, body, open := strings.Cut(data, "(")
	if head.Err != nil || !found || !open {
		return e, errors.New("the message has no correlationId or no data")
	}
	e.class = strings.Clone(class)
	if at := strings.LastIndex(text, "createdTimeMs="); at >= 0 {
		e.created = (&logline.Fields{Text: text[at:]}).Int64("createdTimeMs=")
	}
	f := &logline.Fields{Text: body}
	m := &e.msg
	m.Correlation = e.corr
	switch class {
	case "FetchRequestData":
		m.Kind = event.Fetch
		e.peer = f.Int32("ReplicaState(replicaId=")
		m.Epoch, m.Offset, m.LastEpoch = f.Int32("currentLeaderEpoch="), f.Int64("fetchOffset="), f.Int32("lastFetchedEpoch=")
		e.disks[0] = logline.Directory(body, "replicaDirectoryId=")
	case "VoteRequestData":
		m.Kind = event.Vote
		if f.Has("candidateEpoch=") { // before Pre-Vote
			e.peer, m.Epoch = f.Int32("candidateId="), f.Int32("candidateEpoch=")
			e.disks[0] = logline.Directory(body, "candidateDirectoryId=")
		} else {
			e.peer, m.Epoch = f.Int32("replicaId="), f.Int32("replicaEpoch=")
			e.disks[0] = logline.Directory(body, "replicaDirectoryId=")
		}
		m.Offset, m.LastEpoch = f.Int64("lastOffset="), f.Int32("lastOffsetEpoch=")
		m.PreVote = f.Has("preVote=") && f.Bool("preVote=")
	case "BeginQuorumEpochRequestData", "EndQuorumEpochRequestData":
		m.Kind = strings.TrimSuffix(class, "RequestData")
		e.peer, m.Epoch = f.Int32("leaderId="), f.Int32("leaderEpoch=")
	case "FetchResponseData", "FetchSnapshotResponseData", "VoteResponseData", "BeginQuorumEpochResponseData", "EndQuorumEpochResponseData":
		m.Kind, m.Response = strings.TrimSuffix(class, "ResponseData"), true
		return e, e.response(f)
	case "FetchSnapshotRequestData":
		m.Kind = event.FetchSnapshot
		e.peer, e.disks[0], e.maxBytes = f.Int32("replicaId="), logline.Directory(body, "replicaDirectoryId="), f.Int64("maxBytes=")
		m.Epoch, m.Position, m.Snapshot = f.Int32("currentLeaderEpoch="), f.Int64("position="), snapshotID(f)
	case "UpdateRaftVoterResponseData":
		m.Kind, m.Response, m.Error = updateRaftVoter, true, f.Int16("errorCode=")
		m.Leader, m.Epoch = f.Int32("leaderId="), f.Int32("leaderEpoch=")
		return e, f.Err
	default:
		if strings.HasSuffix(class, "RequestData") || strings.HasSuffix(class, "ResponseData") {
			return e, errNotRaft // DescribeQuorum, ApiVersions, voter changes
		}
		return e, fmt.Errorf("%s is not a known message", class)
	}
	e.disks[1] = logline.Directory(body, "voterDirectoryId=")
	if strings.Contains(text, "destinationId=") { // before 3.9
		to := logline.Fields{Text: text}
		e.peer = to.Int32("destinationId=")
	}
	if strings.Contains(text, "destination=") {
		to := logline.Fields{Text: text}
		e.peer = to.From("destination=").Int32("(id: ")
		address, _, _ := strings.Cut(to.Text, " ")
		e.address, f.Err = strings.Clone(address), errors.Join(f.Err, to.Err)
	}
	return e, f.Err
}

func (e *envelope) response(f *logline.Fields) error {
	m := &e.msg
	e.failed = f.Int16("errorCode=") != 0
	if e.failed {
		return f.Err
	}
	if m.Kind == event.FetchSnapshot {
		f.From("PartitionSnapshot(")
	} else if m.Kind != event.Fetch || f.Has("PartitionData(") {
		f.From("PartitionData(")
	}
	m.Error = f.Int16("errorCode=")
	if m.Kind != event.Fetch {
		m.Leader, m.Epoch = f.Int32("leaderId="), f.Int32("leaderEpoch=")
		m.Granted = m.Kind == event.Vote && f.Bool("voteGranted=")
		if m.Kind == event.FetchSnapshot && m.Error == 0 {
			m.Snapshot, m.Size, m.Position = snapshotID(f), f.Int64("size="), f.Int64("position=")
			m.Bytes = -1
			if f.Has("Records(size=") {
				m.Bytes = f.Int64("Records(size=")
			}
		}
		return f.Err
	}
	m.HighWatermark, e.logStart = f.Int64("highWatermark="), f.Int64("logStartOffset=")
	current := *f
	current.From("currentLeader=")
	m.Leader, m.Epoch = current.Int32("leaderId="), current.Int32("leaderEpoch=")
	diverging := *f
	diverging.From("divergingEpoch=EpochEndOffset(")
	if end := diverging.Int64("endOffset="); end >= 0 {
		m.Diverging = &event.EpochEnd{Epoch: diverging.Int32("epoch="), EndOffset: end}
	}
	m.Snapshot = snapshotID(f)
	if f.Has("Records(size=") {
		m.Bytes = f.Int64("Records(size=")
	} else if !f.Has("records=null") && f.Err == nil {
		f.Err = errors.New("the size of the records is missing")
	}
	return errors.Join(f.Err, current.Err, diverging.Err)
}

// snapshotID parses the snapshot that a message names, if any.
func snapshotID(f *logline.Fields) event.SnapshotID {
	at := *f
	at.From("snapshotId=SnapshotId(")
	id := event.SnapshotID{End: at.Int64("endOffset="), Epoch: at.Int32("epoch=")}
	if f.Err = at.Err; id.End < 0 {
		return event.SnapshotID{}
	}
	return id
}
