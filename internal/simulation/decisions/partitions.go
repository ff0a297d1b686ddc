package decisions

// This file judges the changes of partitions by the rules of the leadership specification.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/exchange"
	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/spec/designs/leadership"
)

var rules = leadership.CleanRules()

// leadershipBroker returns a broker of the specification that has stopped.
func leadershipBroker(cleanly bool) *leadership.Broker {
	if cleanly {
		return &leadership.Broker{Clean: 1}
	}
	return &leadership.Broker{}
}

// abstract returns a partition of the specification, which numbers the replicas in their order.
func abstract(p *partition) leadership.Partition {
	set := func(ids []int32) (s leadership.Set) {
		for _, id := range ids {
			s |= leadership.Of(int8(slices.Index(p.Replicas, id)))
		}
		return s
	}
	return leadership.Partition{
		Replicas: set(p.Replicas), Adding: set(p.AddingReplicas), Removing: set(p.RemovingReplicas),
		ISR: set(p.Isr), ELR: set(p.EligibleLeaderReplicas), Leader: set([]int32{p.Leader}).First(), Last: set(p.LastKnownElr).First(),
		LeaderEpoch: p.LeaderEpoch, Epoch: p.PartitionEpoch,
	}
}

// mayJoin applies the specification's rule to one broker, which a leader has seen with an epoch, or with -1.
func (j *judge) mayJoin(id int32, epoch, state int64) bool {
	var c leadership.Controller
	life := leadership.UnknownLife
	if b := j.brokers.at(id, state); b != nil {
		c.Registered = 1
		if b.Fenced {
			c.Fenced = 1
		}
		if b.InControlledShutdown {
			c.Stopping = 1
		}
		if epoch != -1 && epoch != b.BrokerEpoch {
			life = leadership.EarlierLife
		}
	}
	return rules.MayJoin(&c, 0, life)
}

// isrChange is a leader's request to change the ISR of one partition.
type isrChange = kmsg.AlterPartitionRequestTopicPartition

// alterPartition requires one state that explains the results for all partitions. Of a partition that the request names
// twice, it judges the first.
func (j *judge) alterPartition(x *exchange.Exchange, q *kmsg.AlterPartitionRequest, r *kmsg.AlterPartitionResponse) error {
	if len(q.Topics) == 0 || r.ErrorCode != 0 {
		return j.brokerEpoch(x, q.BrokerID, q.BrokerEpoch, cmp.Or(r.ErrorCode, kerr.InvalidRequest.Code))
	}
	sameShape := slices.EqualFunc(q.Topics, r.Topics, func(a kmsg.AlterPartitionRequestTopic, b kmsg.AlterPartitionResponseTopic) bool {
		return len(a.Partitions) == len(b.Partitions)
	})
	if !sameShape {
		return errors.New("the response has other partitions")
	}
	accepted := len(r.Topics[0].Partitions) > 0 && r.Topics[0].Partitions[0].ErrorCode == 0
	return j.inSomeState(x.From, x.To, accepted, func(state int64) string {
		objection, seen := j.epochObjection(q.BrokerID, q.BrokerEpoch, state, 0), map[partitionID]bool{}
		for i, t := range q.Topics {
			for k, a := range t.Partitions {
				if id := (partitionID{t.TopicID, a.Partition}); !seen[id] && objection == "" {
					seen[id] = true
					objection = j.isrObjection(id, q.BrokerID, withEpochs(a, r.Version), r.Topics[i].Partitions[k], state, x.To)
				}
			}
		}
		return objection
	})
}

// withEpochs fills in both forms of the ISR, from the one that a version sends.
func withEpochs(a isrChange, version int16) isrChange {
	if version >= 3 {
		a.NewISR = nil
		for _, r := range a.NewEpochISR {
			a.NewISR = append(a.NewISR, r.BrokerID)
		}
		return a
	}
	a.NewEpochISR = nil
	for _, id := range a.NewISR {
		a.NewEpochISR = append(a.NewEpochISR, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: id, BrokerEpoch: -1})
	}
	return a
}

func (j *judge) isrObjection(id partitionID, from int32, a isrChange, r kmsg.AlterPartitionResponseTopicPartition, state, to int64) string {
	p := j.partition(id, state)
	refusals := j.refusals(p, from, a, state)
	got := kerr.TypedErrorForCode(r.ErrorCode)
	if accepted := r.ErrorCode == 0 || got == kerr.NewLeaderElected; !accepted || len(refusals) > 0 {
		return unless(slices.Contains(refusals, got), "for partition %d, the reasons to refuse are %v", id.number, names(refusals))
	}
	reassigns := len(p.AddingReplicas)+len(p.RemovingReplicas) > 0
	if r.ErrorCode != 0 {
		// Every change keeps the leader only if its directory works (LeaderAcceptor in Kafka's ReplicationControlManager).
		mayElect := reassigns || !j.hasDirectory(p, slices.Index(p.Replicas, from), state)
		elected := j.partitions.gets(id, state, to, func(is *partition) bool { return is.Leader != from })
		return cmp.Or(
			unless(mayElect, "partition %d has no reassignment or failed directory that could elect a leader", id.number),
			unless(elected, "partition %d has not got another leader", id.number),
		)
	}
	reported := func(is *partition) bool {
		return is.PartitionEpoch == r.PartitionEpoch && is.LeaderEpoch == r.LeaderEpoch && is.Leader == r.LeaderID && sameSet(is.Isr, r.ISR)
	}
	return cmp.Or(
		unless(reported(p) || r.PartitionEpoch == p.PartitionEpoch+1 && j.partitions.gets(id, state, to, reported),
			"the reported state of partition %d is not the next one", id.number),
		unless(reassigns || sameSet(r.ISR, a.NewISR), "partition %d has not got the requested ISR", id.number),
	)
}

func names(errs []*kerr.Error) (all []string) {
	for _, e := range errs {
		all = append(all, e.Message)
	}
	return all
}

func sameSet(a, b []int32) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// refusals returns every error with which a change of an ISR may be refused. It must be accepted if there is none.
func (j *judge) refusals(p *partition, from int32, a isrChange, state int64) (all []*kerr.Error) {
	if p == nil {
		return []*kerr.Error{kerr.UnknownTopicID, kerr.UnknownTopicOrPartition}
	}
	add := func(applies bool, e *kerr.Error) {
		if applies {
			all = append(all, e)
		}
	}
	// The specification keeps only whether the partition epoch is current, and has small leader epochs.
	var request leadership.Alter
	if a.PartitionEpoch == p.PartitionEpoch {
		request.Current = 1
	}
	if a.LeaderEpoch != p.LeaderEpoch {
		request.LeaderEpoch = 1
	}
	if !rules.IsLatest(&leadership.Partition{}, &request) {
		add(a.LeaderEpoch > p.LeaderEpoch || a.PartitionEpoch > p.PartitionEpoch, kerr.NotController)
		add(a.LeaderEpoch < p.LeaderEpoch, kerr.FencedLeaderEpoch)
		add(a.PartitionEpoch < p.PartitionEpoch, kerr.InvalidUpdateVersion)
	}
	isr := a.NewISR
	add(from != p.Leader || !slices.Contains(isr, from), kerr.InvalidRequest)
	// Only a leader that is alone may still be recovering (KIP-704).
	add(a.LeaderRecoveryState != 0 && (a.LeaderRecoveryState != 1 || p.LeaderRecoveryState != 1 || len(isr) > 1), kerr.InvalidRequest)
	for i, member := range a.NewEpochISR {
		add(!slices.Contains(p.Replicas, member.BrokerID) || slices.Contains(isr[:i], member.BrokerID), kerr.InvalidRequest)
		add(!j.mayJoin(member.BrokerID, member.BrokerEpoch, state), kerr.IneligibleReplica)
	}
	return all
}

// electLeaders judges each partition by itself, since an earlier one in the request may be the same.
func (j *judge) electLeaders(x *exchange.Exchange, q *kmsg.ElectLeadersRequest, r *kmsg.ElectLeadersResponse) (err error) {
	how := leadership.Preferred
	if q.ElectionType == 1 {
		how = leadership.Unclean
	}
	decided := []int16{0, kerr.ElectionNotNeeded.Code, kerr.PreferredLeaderNotAvailable.Code, kerr.EligibleLeadersNotAvailable.Code}
	for _, t := range r.Topics {
		for _, result := range t.Partitions {
			if r.ErrorCode != 0 || !slices.Contains(decided, result.ErrorCode) {
				continue
			}
			err = errors.Join(err, j.inSomeState(x.From, x.To, result.ErrorCode == 0, func(state int64) string {
				named := j.names.at(t.Topic, state)
				if named == nil {
					return "there is no topic " + t.Topic
				}
				return j.electionObjection(partitionID{named.TopicID, result.Partition}, how, result.ErrorCode, state, x.To)
			}))
		}
	}
	return err
}

func (j *judge) electionObjection(id partitionID, how leadership.Election, code int16, state, to int64) string {
	p := j.partition(id, state)
	if p == nil {
		return fmt.Sprint("there is no partition ", id.number)
	}
	was := abstract(p)
	needless := how == leadership.Preferred && was.Leader == was.Replicas.First() || how == leadership.Unclean && was.Leader != leadership.None
	if needless || code == kerr.ElectionNotNeeded.Code {
		return unless(needless == (code == kerr.ElectionNotNeeded.Code), "it is %v that partition %d needs no election", needless, id.number)
	}
	target := was.Same()
	target.Election, target.HasELR, target.MinISR = how, was.ELR != 0 || was.Last != leadership.None, was.Replicas.Len()
	for i, replica := range p.Replicas {
		if j.mayJoin(replica, -1, state) && j.hasDirectory(p, i, state) {
			target.Active |= leadership.Of(int8(i))
		}
	}
	leader := rules.Change(was, target).Leader
	if code != 0 || leader == was.Leader {
		// Any record counts as a success: also one that ends a reassignment, or drops an ELR that the settings no longer need.
		reassigns := was.Adding|was.Removing != 0
		dropsELR := code == 0 && was.ELR != 0 && j.partitions.gets(id, state, to, func(is *partition) bool {
			return is.PartitionEpoch == p.PartitionEpoch+1 && is.Leader == p.Leader && len(is.EligibleLeaderReplicas) == 0
		})
		canElect := leader != was.Leader
		return unless((code == 0) == canElect || reassigns || dropsELR, "it is %v that partition %d can elect a leader", canElect, id.number)
	}
	next := int32(-1) // a leader whose directory has failed is deposed even without a successor
	if leader != leadership.None {
		next = p.Replicas[leader]
	}
	elected := j.partitions.gets(id, state, to, func(is *partition) bool { return is.Leader == next })
	return unless(elected, "partition %d has not elected replica %d", id.number, leader)
}

// hasDirectory reports whether the directory of the i-th replica works. Its broker must be registered.
func (j *judge) hasDirectory(p *partition, i int, state int64) bool {
	return i >= len(p.Directories) || online(j.brokers.at(p.Replicas[i], state), p.Directories[i])
}

// online reports whether a broker's directory works (DirectoryId.isOnline). Two reserved ids stand for any directory.
func online(b *broker, dir records.UUID) bool {
	unknown, lost := dir == records.UUID{} || dir == records.UUID{15: 1}, dir == records.UUID{15: 2}
	return unknown || !lost && (len(b.LogDirs) == 0 || slices.Contains(b.LogDirs, dir))
}
