package doctor

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// The doctor does not predict whether a topic can be created, since each release has more rules for that. It sends a
// request that only validates: to the cluster or, with files alone, to the code of kraftd's controller.

// question asks whether a topic with some number of replicas could be created.
type question struct {
	// topic is the internal topic that needs them, or empty for a client's topic.
	topic string
	// replicas is the value of the setting key of broker. Without a key it is 1, or -1 for the controller's default.
	replicas int16
	key      string
	broker   int32
}

// answer is the response to a question.
type answer struct {
	question
	// source is an address or a file. live is set for the former.
	source string
	live   bool
	// code is Kafka's error code. message has its reason, or why there was no response.
	code     int16
	message  string
	answered bool
}

const (
	offsetsTopic      = "__consumer_offsets"
	transactionsTopic = "__transaction_state"
	defaultFactorKey  = "default.replication.factor"
	// internalFactor is Kafka's default for the replicas of internal topics.
	internalFactor = 3
)

// factorKeys holds the setting for the replicas of each topic that a broker creates on demand.
var factorKeys = []struct{ topic, key string }{
	{"", defaultFactorKey},
	{offsetsTopic, "offsets.topic.replication.factor"},
	{transactionsTopic, "transaction.state.log.replication.factor"},
	{"__share_group_state", "share.coordinator.state.topic.replication.factor"},
}

// questions returns what the clients and brokers of the cluster would ask for, once for each number of replicas.
func (c *cluster) questions() []question {
	if len(c.brokers()) == 0 {
		return nil
	}
	all := []question{{replicas: 1, broker: -1}, {replicas: -1, broker: -1}}
	seesAllTopics := c.partitions != nil && c.partitions.hidden == ""
	for _, f := range factorKeys {
		for _, n := range c.brokers() {
			value := n.setting(f.key)
			if value == "" && n.config != nil && f.topic != "" {
				value = fmt.Sprint(internalFactor)
			}
			replicas, err := strconv.ParseInt(value, 10, 16)
			needed := seesAllTopics && !c.hasTopic(f.topic)
			if f.topic == "" {
				needed = replicas > 1 && n.setting("auto.create.topics.enable") != "false"
			}
			same := func(q question) bool { return q.topic == f.topic && q.replicas == int16(replicas) }
			if err == nil && needed && !slices.ContainsFunc(all, same) {
				all = append(all, question{f.topic, int16(replicas), f.key, n.id})
			}
		}
	}
	return all
}

// request returns a request that changes nothing. It has the doctor's own name for the topic, so that no log takes it for
// a broker's.
func (q question) request(timeout time.Duration) *kmsg.CreateTopicsRequest {
	return &kmsg.CreateTopicsRequest{ValidateOnly: true, TimeoutMillis: int32(timeout.Milliseconds()), Topics: []kmsg.CreateTopicsRequestTopic{
		{Topic: logline.DoctorID + "-only-validates", NumPartitions: 1, ReplicationFactor: q.replicas},
	}}
}

func (a *answer) read(r *kmsg.CreateTopicsResponse) {
	a.answered = len(r.Topics) == 1
	if a.answered {
		t := r.Topics[0]
		a.code = t.ErrorCode
		if a.code != 0 {
			a.message = abridge(*cmp.Or(t.ErrorMessage, &kerr.TypedErrorForCode(a.code).Message))
		}
	}
}

// refused reports whether any client would be refused too. A policy, a quota or an ACL may apply only to the doctor.
func (a *answer) refused() bool {
	return slices.Contains([]int16{kerr.InvalidReplicationFactor.Code, kerr.InvalidReplicaAssignment.Code, kerr.InvalidConfig.Code}, a.code)
}

// askQuestions fills the model with the answers of the live nodes or, without a live leader, of the metadata files.
func (c *cluster) askQuestions(ctx context.Context, probe *Probe) {
	via := sourceOf(c.live)
	if via == nil || via.quorum == nil {
		via = leaderOf(c.live)
	}
	switch {
	case via != nil:
		if via.broker == nil {
			probe = probe.toControllers()
		}
		c.answers = probe.validate(ctx, via.Address, c.questions())
		if slices.ContainsFunc(c.answers, func(a answer) bool { return a.refused() }) {
			time.Sleep(min(settleTime, probe.Timeout)) // a broker gets no replicas during its controlled shutdown
			c.answers = probe.validate(ctx, via.Address, c.questions())
		}
	case c.survey != nil && c.survey.Metadata != nil && c.survey.Metadata.Version() != 0:
		c.answers = c.validateInFiles(c.questions())
	}
}

// validate sends the questions to a broker, which forwards them, or to the leader.
func (p *Probe) validate(ctx context.Context, address string, questions []question) (all []answer) {
	for _, q := range questions {
		a, served := answer{question: q, source: address, live: true}, true
		failed := p.query(ctx, address, func(s *session, _ *Response) error {
			const withValidateOnly = 4 // older versions drop that field, or lack the default number of replicas
			served = s.conn.Serves(kmsg.CreateTopics) >= withValidateOnly
			if !served {
				return nil
			}
			r, err := request[*kmsg.CreateTopicsResponse](s, q.request(p.Timeout))
			if err == nil {
				a.read(r)
			}
			return err
		})
		if !served {
			return nil
		}
		a.message = cmp.Or(a.message, failed.Text)
		all = append(all, a)
		if !a.answered {
			break
		}
	}
	return all
}

func (c *cluster) validateInFiles(questions []question) (all []answer) {
	env := &brokers.Env{Random: rand.New(rand.NewPCG(0, 0))}
	if leader := c.nodes[c.leader]; leader != nil {
		factor, _ := strconv.ParseInt(leader.setting(defaultFactorKey), 10, 16)
		env.Defaults.ReplicationFactor = int16(factor)
	}
	for _, q := range questions {
		a := answer{question: q, source: c.names[c.survey.Source]}
		_, response := brokers.CreateTopics(c.survey.Metadata, q.request(0), env)
		a.read(response)
		all = append(all, a)
	}
	return all
}
