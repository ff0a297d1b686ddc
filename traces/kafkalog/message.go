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
	// local marks a response that the node's own network layer generated.
	local bool
}

// errNotRaft marks a message that is not between replicas of the quorum.
var errNotRaft = errors.New("not a message of the raft protocol")

var errSnapshot = errors.New("FetchSnapshot: logs of nodes that fetch snapshots cannot be validated")

// local lists the error codes that a node's network layer generates when there is no response:
// BROKER_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED and UNSUPPORTED_VERSION (KafkaNetworkChannel).
var local = map[int16]bool{8: true, 31: true, 35: true}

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
	e.class = class
	f := &fields{text: body}
	m := &e.msg
	m.Correlation = e.corr
	switch class {
	case "FetchRequestData":
		m.Kind = event.Fetch
		e.peer = f.int32("ReplicaState(replicaId=")
		m.Epoch, m.Offset, m.LastEpoch = f.int32("currentLeaderEpoch="), f.int64("fetchOffset="), f.int32("lastFetchedEpoch=")
	case "VoteRequestData":
		m.Kind = event.Vote
		if f.has("candidateEpoch=") { // before Pre-Vote
			e.peer, m.Epoch = f.int32("candidateId="), f.int32("candidateEpoch=")
		} else {
			e.peer, m.Epoch = f.int32("replicaId="), f.int32("replicaEpoch=")
		}
		m.Offset, m.LastEpoch = f.int64("lastOffset="), f.int32("lastOffsetEpoch=")
		m.PreVote = f.has("preVote=") && f.bool("preVote=")
	case "BeginQuorumEpochRequestData", "EndQuorumEpochRequestData":
		m.Kind = strings.TrimSuffix(class, "RequestData")
		e.peer, m.Epoch = f.int32("leaderId="), f.int32("leaderEpoch=")
	case "FetchResponseData", "VoteResponseData", "BeginQuorumEpochResponseData", "EndQuorumEpochResponseData":
		m.Kind, m.Response = strings.TrimSuffix(class, "ResponseData"), true
		return e, e.response(f)
	case "FetchSnapshotRequestData", "FetchSnapshotResponseData":
		e.peer = f.int32("replicaId=")
		return e, errSnapshot
	case "AddRaftVoterRequestData", "RemoveRaftVoterRequestData":
		return e, fmt.Errorf("%s: logs of runs in which the voter set changes cannot be read", class)
	default:
		if strings.HasSuffix(class, "RequestData") || strings.HasSuffix(class, "ResponseData") {
			return e, errNotRaft // DescribeQuorum, ApiVersions, UpdateRaftVoter
		}
		return e, fmt.Errorf("%s is not a known message", class)
	}
	if strings.Contains(text, "destinationId=") { // before 3.9
		to := fields{text: text}
		e.peer = to.int32("destinationId=")
	}
	if strings.Contains(text, "destination=") {
		to := fields{text: text}
		e.peer = to.from("destination=").int32("(id: ")
		f.err = errors.Join(f.err, to.err)
	}
	return e, f.err
}

func (e *envelope) response(f *fields) error {
	m := &e.msg
	top := f.int16("errorCode=")
	if top != 0 {
		if e.local = local[top]; !e.local {
			return fmt.Errorf("top-level error %d: the specification has no such response", top)
		}
		return f.err
	}
	if m.Kind == event.Fetch && f.has("PartitionData(") || m.Kind != event.Fetch {
		f.from("PartitionData(")
	}
	m.Error = f.int16("errorCode=")
	if m.Kind != event.Fetch {
		m.Leader, m.Epoch = f.int32("leaderId="), f.int32("leaderEpoch=")
		m.Granted = m.Kind == event.Vote && f.bool("voteGranted=")
		return f.err
	}
	m.HighWatermark = f.int64("highWatermark=")
	current := *f
	current.from("currentLeader=")
	m.Leader, m.Epoch = current.int32("leaderId="), current.int32("leaderEpoch=")
	diverging := *f
	diverging.from("divergingEpoch=EpochEndOffset(")
	if end := diverging.int64("endOffset="); end >= 0 {
		m.Diverging = &event.EpochEnd{Epoch: diverging.int32("epoch="), EndOffset: end}
	}
	snapshot := *f
	snapshot.from("snapshotId=SnapshotId(")
	if end := snapshot.int64("endOffset="); end >= 0 {
		m.Snapshot = event.SnapshotID{End: end, Epoch: snapshot.int32("epoch=")}
	}
	if f.has("Records(size=") {
		m.Bytes = f.int64("Records(size=")
	} else if !f.has("records=null") && f.err == nil {
		f.err = errors.New("the size of the records is missing")
	}
	return errors.Join(f.err, current.err, diverging.err, snapshot.err)
}
