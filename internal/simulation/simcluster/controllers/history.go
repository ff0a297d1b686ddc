package controllers

import (
	"errors"
	"regexp"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/traces/history"
)

// The clients' history is one of a key-value store. Its keys are the registers (registers.go) and the topics. A topic's value is
// its number of partitions, and every request that creates, extends or deletes one is recorded, whoever sends it.

// firstTopicClient is the lowest client number of requests about topics.
const firstTopicClient = 100

// defaultPartitions is num.partitions of the simulated controllers.
const defaultPartitions = 1

// operations is the history so far.
type operations struct {
	c   *simcluster.Cluster
	all []*linear.ObjectOp
	// busy marks the clients from firstTopicClient on that wait for a response.
	busy []bool
}

// begin adds an operation whose outcome is unknown so far.
func (h *operations) begin(client int, key string, in linear.KeyValueOp) *linear.ObjectOp {
	now := h.c.Now().Microseconds()
	op := &linear.ObjectOp{
		Client: int32(client), Key: key, Input: &in, Reads: in.Kind == linear.Get, Outcome: linear.Unknown, Call: now, Return: now,
	}
	h.all = append(h.all, op)
	return op
}

// end records the outcome of an operation, by the error of its request.
func (h *operations) end(op *linear.ObjectOp, err error) {
	op.Return = h.c.Now().Microseconds()
	switch {
	case err == nil:
		op.Outcome = linear.Known
	case notLeader(err) || errors.Is(err, errNotSent):
		op.Outcome = linear.Failed
	}
}

// observe turns an operation into a read, since it was refused because of the key's value. A missing key has the value "".
func (h *operations) observe(op *linear.ObjectOp, value string) {
	op.Input, op.Reads = &linear.KeyValueOp{Kind: linear.Get, Value: value, There: value != ""}, true
	h.end(op, nil)
}

// History returns what the clients have seen.
func (k *Program) History() []history.Objects {
	h := history.Objects{Object: history.KeyValue}
	for _, op := range k.history.all {
		h.Ops = append(h.Ops, *op)
	}
	return []history.Objects{h}
}

// topicChange is what a request asks for one topic. topicResult is the response's part for it.
type (
	topicChange struct {
		name string
		linear.KeyValueOp
	}
	topicResult struct {
		name    string
		code    int16
		message *string
	}
)

// topicChanges returns what a request may do to topics.
func (k *Program) topicChanges(request kmsg.Request) (changes []topicChange, validateOnly bool) {
	switch q := request.(type) {
	case *kmsg.CreateTopicsRequest:
		for _, t := range q.Topics {
			count := max(int(t.NumPartitions), len(t.ReplicaAssignment), defaultPartitions)
			changes = append(changes, topicChange{t.Topic, linear.KeyValueOp{Kind: linear.CompareAndSet, Value: strconv.Itoa(count), There: true}})
		}
		return changes, q.ValidateOnly
	case *kmsg.CreatePartitionsRequest:
		for _, t := range q.Topics {
			changes = append(changes, topicChange{t.Topic, linear.KeyValueOp{Kind: linear.Put, Value: strconv.Itoa(int(t.Count))}})
		}
		return changes, q.ValidateOnly
	case *kmsg.DeleteTopicsRequest:
		for t := range k.mirror.image.Topics() {
			k.topicNames[t.TopicID] = t.Name
		}
		for _, name := range q.TopicNames {
			changes = append(changes, topicChange{name, linear.KeyValueOp{Kind: linear.Delete}})
		}
		for _, t := range q.Topics {
			if name, known := k.topicNames[t.TopicID]; known {
				changes = append(changes, topicChange{name, linear.KeyValueOp{Kind: linear.Delete}})
			} else if t.Topic != nil {
				changes = append(changes, topicChange{*t.Topic, linear.KeyValueOp{Kind: linear.Delete}})
			}
		}
	}
	return changes, false
}

func topicResults(response kmsg.Response) (results []topicResult) {
	switch r := response.(type) {
	case *kmsg.CreateTopicsResponse:
		for _, t := range r.Topics {
			results = append(results, topicResult{t.Topic, t.ErrorCode, t.ErrorMessage})
		}
	case *kmsg.CreatePartitionsResponse:
		for _, t := range r.Topics {
			results = append(results, topicResult{t.Topic, t.ErrorCode, t.ErrorMessage})
		}
	case *kmsg.DeleteTopicsResponse:
		for _, t := range r.Topics {
			if t.Topic != nil {
				results = append(results, topicResult{*t.Topic, t.ErrorCode, t.ErrorMessage})
			}
		}
	}
	return results
}

// recordTopics adds the topics of a request to the history. Call returned with the response, or with the reason for none.
func (k *Program) recordTopics(q kmsg.Request) (returned func(kmsg.Response, error)) {
	if envelope, ok := q.(*kmsg.EnvelopeRequest); ok {
		return k.recordForwarded(envelope)
	}
	h := &k.history
	changes, validateOnly := k.topicChanges(q)
	if len(changes) == 0 {
		return func(kmsg.Response, error) {}
	}
	client := slices.Index(h.busy, false)
	if client < 0 {
		client, h.busy = len(h.busy), append(h.busy, false)
	}
	h.busy[client] = true
	ops := make([]*linear.ObjectOp, len(changes))
	for i, change := range changes {
		ops[i] = h.begin(firstTopicClient+client, "topic "+change.name, change.KeyValueOp)
		if validateOnly {
			ops[i].Outcome = linear.Failed
		}
	}
	return func(response kmsg.Response, err error) {
		h.busy[client] = false
		for i, op := range ops {
			results := slices.DeleteFunc(topicResults(response), func(r topicResult) bool { return r.name != changes[i].name })
			if err != nil {
				h.end(op, err)
			} else if len(results) == 1 { // otherwise the request names the topic twice, and the outcome stays unknown
				h.endTopic(op, results[0], validateOnly)
			}
		}
	}
}

// recordForwarded is recordTopics for a request that a broker forwards.
func (k *Program) recordForwarded(envelope *kmsg.EnvelopeRequest) (returned func(kmsg.Response, error)) {
	header := kbin.Reader{Src: envelope.RequestData}
	inner := kmsg.RequestForKey(header.Int16())
	inner.SetVersion(header.Int16())
	header.Int32()          // the correlation id
	header.NullableString() // the client id
	responseHeader := 4
	if inner.IsFlexible() {
		kmsg.SkipTags(&header)
		responseHeader++
	}
	k.c.Must(inner.ReadFrom(header.Src))
	if changes, _ := k.topicChanges(inner); len(changes) == 0 {
		return func(kmsg.Response, error) {}
	}
	innerReturned := k.recordTopics(inner)
	return func(outer kmsg.Response, err error) {
		response := inner.ResponseKind()
		if err == nil {
			err = kerr.ErrorForCode(outer.(*kmsg.EnvelopeResponse).ErrorCode)
		}
		if notLeader(err) { // as in Kafka, a broker gets that also for a write that may yet be committed
			err = kerr.RequestTimedOut
		}
		if err == nil {
			err = response.ReadFrom(outer.(*kmsg.EnvelopeResponse).ResponseData[responseHeader:])
		}
		innerReturned(response, err)
	}
}

var hasPartitions = regexp.MustCompile(`already has (\d+) partition`)

// endTopic records the controller's answer about a topic.
func (h *operations) endTopic(op *linear.ObjectOp, result topicResult, validateOnly bool) {
	var count []string
	if result.message != nil {
		count = hasPartitions.FindStringSubmatch(*result.message)
	}
	switch err := kerr.ErrorForCode(result.code); {
	case count != nil:
		h.observe(op, count[1])
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		h.observe(op, "")
	case errors.Is(err, kerr.TopicAlreadyExists):
		op.Input.(*linear.KeyValueOp).There = false
		h.end(op, nil)
	case validateOnly:
	case err == nil || errors.Is(err, kerr.RequestTimedOut):
		h.end(op, err)
	default:
		op.Outcome = linear.Failed
	}
}

// readTopic asks for the number of a topic's partitions, which only the refusal to lower it tells.
func (k *Program) readTopic(r simcluster.Random) {
	var names []string
	for t := range k.mirror.image.Topics() {
		names = append(names, t.Name)
	}
	if len(names) > 0 {
		topic := kmsg.CreatePartitionsRequestTopic{Topic: simcluster.Pick(r, names...), Count: 1}
		k.ask(&kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{topic}, ValidateOnly: true}) // the history has the outcome
	}
}
