package brokers

import (
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DeleteTopics handles DeleteTopics (ControllerApis.deleteTopics).
func DeleteTopics(m *image.Image, q *kmsg.DeleteTopicsRequest, e *Env) ([][]byte, *kmsg.DeleteTopicsResponse) {
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.DeleteTopicsResponse)
	named := q.Topics
	for _, name := range q.TopicNames {
		named = append(named, kmsg.DeleteTopicsRequestTopic{Topic: &name})
	}
	answer := func(name *string, id records.UUID, wrong *refusal) {
		out := kmsg.DeleteTopicsResponseTopic{Topic: name, TopicID: id}
		out.ErrorCode, out.ErrorMessage = wrong.fields()
		resp.Topics = append(resp.Topics, out)
	}
	failAll := func(wrong *refusal) ([][]byte, *kmsg.DeleteTopicsResponse) {
		resp.Topics = nil
		for _, of := range named {
			answer(of.Topic, of.TopicID, wrong)
		}
		return nil, resp
	}
	if e.Defaults.KeepTopics {
		code := kerr.TopicDeletionDisabled
		if q.Version < 3 {
			code = kerr.InvalidRequest
		}
		return failAll(refused(code, "delete.topic.enable is false"))
	}
	names, ids := map[string]int{}, map[records.UUID]int{}
	for _, of := range named {
		if byID := of.TopicID != [16]byte{}; byID && of.Topic == nil {
			ids[of.TopicID]++
		} else if !byID && of.Topic != nil {
			names[*of.Topic]++
		}
	}
	quota := d.mutationQuota(q.Version >= 5)
	for _, of := range named {
		var wrong *refusal
		reported := false
		switch byID := of.TopicID != [16]byte{}; {
		case byID == (of.Topic != nil):
			wrong = refused(kerr.InvalidRequest, "specify either a topic's name or its id")
		case byID:
			wrong, reported = repeated(ids, "topic", of.TopicID)
		default:
			wrong, reported = repeated(names, "topic", *of.Topic)
		}
		var t *records.TopicRecord
		if wrong == nil && !reported {
			t, wrong = d.deletable(of)
		}
		if wrong == nil && !reported {
			if _, alsoByID := ids[t.TopicID]; of.Topic != nil && alsoByID {
				wrong = refused(kerr.InvalidRequest, "topic %s is specified both by name and by id", t.Name)
			} else if reported = of.Topic == nil && names[t.Name] == 1 && d.mayDeleteByName(t); !reported {
				wrong = d.remove(t, quota)
			}
		}
		switch {
		case reported:
		case t != nil:
			answer(&t.Name, t.TopicID, wrong)
		default:
			answer(of.Topic, of.TopicID, wrong)
		}
	}
	resp.ThrottleMillis = quota.throttle()
	if len(d.records) > MaxRecords {
		return failAll(refusedBatch)
	}
	return d.records, resp
}

func (d *draft) mayDeleteByName(t *records.TopicRecord) bool {
	_, wrong := d.deletable(kmsg.DeleteTopicsRequestTopic{Topic: &t.Name})
	return wrong == nil
}

// remove deletes a topic if the quota allows it.
func (d *draft) remove(t *records.TopicRecord, quota *mutationQuota) *refusal {
	wrong := quota.take(d.m.PartitionCount(t.TopicID))
	if wrong == nil {
		d.write(&records.RemoveTopicRecord{TopicID: t.TopicID})
	}
	return wrong
}

// deletable looks up a topic by name or id, and returns a refusal if the client may not delete it. The topic is nil
// if it must be hidden: without DESCRIBE, a client must not learn whether a name exists.
func (d *draft) deletable(of kmsg.DeleteTopicsRequestTopic) (*records.TopicRecord, *refusal) {
	rights := d.Rights.unless(kmsg.ACLOperationDelete)
	t := d.m.TopicOf(of.TopicID)
	if of.Topic != nil {
		if hidden := rights.refuseTopic(kmsg.ACLOperationDescribe, *of.Topic); hidden != nil {
			return nil, hidden
		}
		t = d.m.Topic(*of.Topic)
		if t == nil {
			return nil, refused(kerr.UnknownTopicOrPartition, "there is no topic %s", *of.Topic)
		}
	} else if t == nil {
		return nil, refused(kerr.UnknownTopicID, "there is no topic with id %s", records.UUID(of.TopicID))
	}
	wrong := rights.refuseTopic(kmsg.ACLOperationDelete, t.Name)
	if wrong != nil && (of.Topic != nil || !rights.May(kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, t.Name)) {
		return nil, wrong
	}
	return t, wrong
}
