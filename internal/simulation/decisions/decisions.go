// Package decisions judges what a simulated controller has answered, by the rules of spec/designs/leadership.
//
// A controller answers only once all that it has decided so far is committed. So it decided each request in a state of the
// committed log between the call and the return, and some such state must allow the response. In the other direction,
// each change of a broker's registration needs a request or an expired session (sessions.go).
//
// The package replays the log by itself (states.go), and uses no code of the controller.
//
// These must hold:
//
//   - changes of an ISR, elections, registrations, heartbeats, broker epochs, and whether a topic exists: some state
//     between the call and the return allows the acceptance or that refusal, and an accepted change is in the log by
//     the return.
//   - unfencing: a heartbeat of a broker that has caught up asked for it.
//   - fencing, or a second process for an unfenced broker: the broker asked for it, or the controller of that epoch may
//     have missed it for a whole session.
//   - a silent broker: a controller that commits writes fences it, also after a failover.
//   - producer ids: no block is given out twice.
//   - a busy controller: a heartbeat is answered while an earlier write waits for its commit.
//
// Other responses, such as those about configurations, ACLs and reassignments, are checked only through the log that
// they leave.
package decisions

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/exchange"
)

// These are the subjects that [Judge] counts.
const (
	Accepted = "decision to accept"
	Refused  = "decision to refuse"
	Fencings = "fencing of a silent broker"
	Sessions = "session under faults"
)

// judge compares the responses of one run with the states of its committed log.
type judge struct {
	exchange.History
	*states
	counts map[string]int
}

// Judge returns an error for the first decision that the rules do not allow. It also counts what it has judged.
func Judge(h exchange.History) (counts map[string]int, err error) {
	j := &judge{History: h, states: replay(h.Log), counts: map[string]int{}}
	for _, x := range h.Exchanges {
		if err := j.response(x); err != nil {
			request, _ := json.Marshal(x.Request) // they are plain data
			response, _ := json.Marshal(x.Response)
			return j.counts, fmt.Errorf("node %d has answered %s between %v and %v, in the states after %d to %d records: %w\n"+
				"request: %.1500s\nresponse: %.1500s",
				x.Node, kmsg.NameForKey(x.Request.Key()), x.Call, x.Return, x.From, x.To, err, request, response)
		}
	}
	return j.counts, errors.Join(j.sessions(), j.producerIDs())
}

func (j *judge) response(x *exchange.Exchange) error {
	switch r := x.Response.(type) {
	case *kmsg.AlterPartitionResponse:
		return j.alterPartition(x, x.Request.(*kmsg.AlterPartitionRequest), r)
	case *kmsg.ElectLeadersResponse:
		return j.electLeaders(x, x.Request.(*kmsg.ElectLeadersRequest), r)
	case *kmsg.BrokerHeartbeatResponse:
		return j.heartbeat(x, x.Request.(*kmsg.BrokerHeartbeatRequest), r)
	case *kmsg.BrokerRegistrationResponse:
		return j.registration(x, x.Request.(*kmsg.BrokerRegistrationRequest), r)
	case *kmsg.UnregisterBrokerResponse:
		return j.unregistration(x, x.Request.(*kmsg.UnregisterBrokerRequest), r)
	case *kmsg.AllocateProducerIDsResponse:
		q := x.Request.(*kmsg.AllocateProducerIDsRequest)
		return j.brokerEpoch(x, q.BrokerID, q.BrokerEpoch, r.ErrorCode)
	case *kmsg.AssignReplicasToDirsResponse:
		q := x.Request.(*kmsg.AssignReplicasToDirsRequest)
		return j.brokerEpoch(x, q.BrokerID, q.BrokerEpoch, r.ErrorCode)
	case *kmsg.CreateTopicsResponse:
		return j.createTopics(x, x.Request.(*kmsg.CreateTopicsRequest), r)
	case *kmsg.DeleteTopicsResponse:
		return j.deleteTopics(x, r)
	}
	return nil
}

// inSomeState returns nil if a state from one to another allows a decision, and otherwise each distinct objection.
func (j *judge) inSomeState(from, to int64, accepted bool, objection func(state int64) string) error {
	var objections []string
	for state := from; state <= to; state++ {
		text := objection(state)
		if text == "" {
			if accepted {
				j.counts[Accepted]++
			} else {
				j.counts[Refused]++
			}
			return nil
		}
		if !slices.Contains(objections, text) {
			objections = append(objections, text)
		}
	}
	return fmt.Errorf("no state allows that: %q", objections)
}

// unless returns an objection if a condition is false.
func unless(holds bool, format string, args ...any) string {
	if holds {
		return ""
	}
	return fmt.Sprintf(format, args...)
}

func (j *judge) createTopics(x *exchange.Exchange, q *kmsg.CreateTopicsRequest, r *kmsg.CreateTopicsResponse) (err error) {
	for _, t := range r.Topics {
		if t.ErrorCode != 0 && t.ErrorCode != kerr.TopicAlreadyExists.Code {
			continue
		}
		err = errors.Join(err, j.inSomeState(x.From, x.To, t.ErrorCode == 0, func(state int64) string {
			exists := j.names.at(t.Topic, state) != nil
			if t.ErrorCode != 0 || exists {
				return unless(exists == (t.ErrorCode != 0), "the existence of topic %s is %v", t.Topic, exists)
			}
			created := j.names.gets(t.Topic, state, x.To, func(is *topic) bool { return is != nil && is.TopicID == t.TopicID })
			return unless(created || q.ValidateOnly, "topic %s is not created", t.Topic)
		}))
	}
	return err
}

func (j *judge) deleteTopics(x *exchange.Exchange, r *kmsg.DeleteTopicsResponse) (err error) {
	for _, t := range r.Topics {
		if t.Topic == nil || t.ErrorCode != 0 && t.ErrorCode != kerr.UnknownTopicOrPartition.Code {
			continue
		}
		err = errors.Join(err, j.inSomeState(x.From, x.To, t.ErrorCode == 0, func(state int64) string {
			if t.ErrorCode != 0 {
				return unless(j.names.at(*t.Topic, state) == nil, "topic %s exists", *t.Topic)
			}
			return unless(j.names.gets(*t.Topic, state, x.To, func(is *topic) bool { return is == nil }), "topic %s is not deleted", *t.Topic)
		}))
	}
	return err
}

// producerIDs requires that no id is given out twice.
func (j *judge) producerIDs() error {
	var blocks []*kmsg.AllocateProducerIDsResponse
	for _, x := range j.Exchanges {
		r, ok := x.Response.(*kmsg.AllocateProducerIDsResponse)
		if !ok || r.ErrorCode != 0 {
			continue
		}
		for _, other := range blocks {
			if r.ProducerIDStart < other.ProducerIDStart+int64(other.ProducerIDLen) && other.ProducerIDStart < r.ProducerIDStart+int64(r.ProducerIDLen) {
				return fmt.Errorf("node %d has given out the producer ids from %d again, at %v", x.Node, r.ProducerIDStart, x.Return)
			}
		}
		blocks = append(blocks, r)
	}
	return nil
}
