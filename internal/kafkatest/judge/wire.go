package judge

// This file converts Kafka's requests and responses to the fields that the specification has.

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/spec/kraft"
)

// wireRequest holds the fields of a request that the specification has. Unused fields are zero.
type wireRequest struct {
	sender, addressee peer.Key
	epoch, lastEpoch  int32
	offset, position  int64
	preVote           bool
	snapshot          peer.SnapshotID
	// awaitsCommit is set in a request to add or remove the addressee that succeeds only after the commit.
	awaitsCommit bool
}

// wireResponse is like wireRequest, for a response. epoch is -1 if the response has none.
type wireResponse struct {
	errorCode                     int16
	epoch, leader, divergingEpoch int32
	granted, diverging            bool
	highWatermark, divergingEnd   int64
	snapshot                      peer.SnapshotID
	position, bytes, size         int64
	batches                       []batch
}

var errNoPartition = errors.New("it does not have exactly one partition")

// only returns the one element of a list, or sets err.
func only[T any](list []T, err *error) *T {
	if len(list) != 1 {
		*err = errNoPartition
		return new(T)
	}
	return &list[0]
}

func readRequest(api, version int16, body []byte) (w wireRequest, err error) {
	request := kmsg.RequestForKey(api)
	request.SetVersion(version)
	if err := request.ReadFrom(body); err != nil {
		return w, err
	}
	switch q := request.(type) {
	case *kmsg.VoteRequest:
		p := only(only(q.Topics, &err).Partitions, &err)
		w.sender, w.addressee = peer.KeyOf(p.CandidateID, p.CandidateDirectoryID), peer.KeyOf(q.VoterID, p.VoterDirectoryID)
		w.epoch, w.offset, w.lastEpoch, w.preVote = p.CandidateEpoch, p.LastOffset, p.LastOffsetEpoch, p.PreVote
	case *kmsg.BeginQuorumEpochRequest:
		p := only(only(q.Topics, &err).Partitions, &err)
		w.sender.Node, w.addressee, w.epoch = p.LeaderID, peer.KeyOf(q.VoterID, p.VoterDirectoryID), p.LeaderEpoch
	case *kmsg.EndQuorumEpochRequest:
		p := only(only(q.Topics, &err).Partitions, &err)
		w.sender.Node, w.epoch = p.LeaderID, p.LeaderEpoch
	case *kmsg.FetchRequest:
		p := only(only(q.Topics, &err).Partitions, &err)
		w.sender, w.epoch = peer.KeyOf(q.ReplicaState.ID, p.ReplicaDirectoryID), p.CurrentLeaderEpoch
		w.offset, w.lastEpoch = p.FetchOffset, p.LastFetchedEpoch
	case *kmsg.FetchSnapshotRequest:
		p := only(only(q.Topics, &err).Partitions, &err)
		w.sender, w.epoch = peer.KeyOf(q.ReplicaID, p.ReplicaDirectoryID), p.CurrentLeaderEpoch
		w.snapshot, w.position = peer.SnapshotID{End: p.SnapshotID.EndOffset, Epoch: p.SnapshotID.Epoch}, p.Position
	case *kmsg.AddRaftVoterRequest:
		w.addressee, w.awaitsCommit = peer.KeyOf(q.VoterID, q.VoterDirectoryID), version == 0 || q.AckWhenCommitted
	case *kmsg.RemoveRaftVoterRequest:
		w.addressee, w.awaitsCommit = peer.KeyOf(q.VoterID, q.VoterDirectoryID), true
	}
	return w, err
}

func readResponse(api, version int16, body []byte) (w *wireResponse, err error) {
	if body == nil {
		return nil, errors.New("it cannot be serialized")
	}
	response := kmsg.ResponseForKey(api)
	response.SetVersion(version)
	if err := response.ReadFrom(body); err != nil {
		return nil, err
	}
	w = &wireResponse{epoch: -1}
	switch a := response.(type) {
	case *kmsg.VoteResponse:
		p := only(only(a.Topics, &err).Partitions, &err)
		w.errorCode, w.epoch, w.leader, w.granted = p.ErrorCode, p.LeaderEpoch, p.LeaderID, p.VoteGranted
	case *kmsg.BeginQuorumEpochResponse:
		p := only(only(a.Topics, &err).Partitions, &err)
		w.errorCode, w.epoch, w.leader = p.ErrorCode, p.LeaderEpoch, p.LeaderID
	case *kmsg.EndQuorumEpochResponse:
		p := only(only(a.Topics, &err).Partitions, &err)
		w.errorCode, w.epoch, w.leader = p.ErrorCode, p.LeaderEpoch, p.LeaderID
	case *kmsg.FetchResponse:
		p := only(only(a.Topics, &err).Partitions, &err)
		w.errorCode, w.epoch, w.leader, w.highWatermark = p.ErrorCode, p.CurrentLeader.LeaderEpoch, p.CurrentLeader.LeaderID, p.HighWatermark
		w.diverging = p.DivergingEpoch.Epoch >= 0
		if w.diverging {
			w.divergingEpoch, w.divergingEnd = p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset
		}
		if p.SnapshotID.EndOffset >= 0 {
			w.snapshot = peer.SnapshotID{End: p.SnapshotID.EndOffset, Epoch: p.SnapshotID.Epoch}
		}
		if err == nil {
			w.batches, err = readBatches(p.RecordBatches)
		}
	case *kmsg.FetchSnapshotResponse:
		p := only(only(a.Topics, &err).Partitions, &err)
		w.errorCode, w.epoch, w.leader = p.ErrorCode, p.CurrentLeader.LeaderEpoch, p.CurrentLeader.LeaderID
		w.snapshot = peer.SnapshotID{End: p.SnapshotID.EndOffset, Epoch: p.SnapshotID.Epoch}
		if p.ErrorCode == 0 {
			w.position, w.bytes, w.size = p.Position, int64(len(p.Bytes)), p.Size
		}
	case *kmsg.AddRaftVoterResponse:
		w.errorCode = a.ErrorCode
	case *kmsg.RemoveRaftVoterResponse:
		w.errorCode = a.ErrorCode
	case *kmsg.UpdateRaftVoterResponse:
		w.errorCode, w.epoch, w.leader = a.ErrorCode, a.CurrentLeader.LeaderEpoch, a.CurrentLeader.LeaderID
	}
	return w, err
}

// batch describes a record batch.
type batch struct {
	raw         records.Batch
	base, count int64
	epoch       int32
	// kinds has the kind of each control record, or only Data.
	kinds []kraft.RecordKind
	// voters is the set of the KRaftVoters record, if there is one.
	voters []peer.Key
}

var (
	onlyData     = []kraft.RecordKind{kraft.Data}
	controlKinds = map[uint16]kraft.RecordKind{2: kraft.LeaderChange, 5: kraft.KRaftVersion, 6: kraft.KRaftVoters}
)

// readBatches reads whole batches. A response that a size limit has cut may end with part of another.
func readBatches(raw []byte) (list []batch, err error) {
	for len(raw) > 0 {
		var header records.Batch
		if header, raw, err = records.CutBatch(raw); errors.Is(err, records.ErrTorn) && len(list) > 0 {
			break
		} else if err != nil {
			return nil, err
		}
		b := batch{raw: header, base: header.Base, count: int64(header.Count), epoch: header.Epoch, kinds: onlyData}
		if header.Control {
			if err := b.readControls(&header); err != nil {
				return nil, err
			}
		}
		list = append(list, b)
	}
	return list, nil
}

func (b *batch) readControls(header *records.Batch) error {
	b.kinds = nil
	err := header.Records(func(e *records.Entry) bool {
		if len(e.Key) < 4 {
			return false
		}
		kind, ok := controlKinds[binary.BigEndian.Uint16(e.Key[2:])]
		if ok && kind == kraft.KRaftVoters {
			b.voters, ok = readVoters(e.Value)
		}
		if ok {
			b.kinds = append(b.kinds, kind)
		}
		return ok
	})
	if err == nil && (b.count == 0 || int64(len(b.kinds)) != b.count) {
		err = fmt.Errorf("offset %d: unknown control record", b.base+int64(len(b.kinds)))
	}
	return err
}

// readVoters reads the keys of a VotersRecord.
func readVoters(value []byte) (keys []peer.Key, ok bool) {
	in := &kbin.Reader{Src: value}
	in.Int16() // version
	for range in.CompactArrayLen() {
		keys = append(keys, peer.KeyOf(in.Int32(), in.Uuid()))
		for range in.CompactArrayLen() { // endpoints: name, host and port
			in.CompactBytes()
			in.CompactBytes()
			in.Uint16()
			kmsg.SkipTags(in)
		}
		in.Int32() // the range of kraft.version
		kmsg.SkipTags(in)
		kmsg.SkipTags(in)
	}
	return keys, in.Ok()
}
