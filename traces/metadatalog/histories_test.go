package metadatalog

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/spec/designs/leadership"
)

// controller writes the log of a cluster with random events, as ReplicationControlManager does. Partition changes
// follow the specification, which package interop tests against Kafka.
type controller struct {
	*testLog
	random  *rand.Rand
	rules   *leadership.Rules
	elr     bool
	minISR  int
	unclean bool
	old     bool // metadata.version is before 3.6
	parts   []leadership.Partition
	life    [5]int64 // broker epochs, or -1 if never registered
	fenced  leadership.Set
	stops   leadership.Set
	out     []records.Record
}

const allBrokers = 5

func (c *controller) active() (s leadership.Set) {
	for b, life := range c.life {
		if life >= 0 {
			s |= 1 << b
		}
	}
	return s &^ c.fenced &^ c.stops
}

func idsOf(s leadership.Set) []int32 {
	list := []int32{}
	for ; s != 0; s &= s - 1 {
		list = append(list, int32(s.First()))
	}
	return list
}

// change writes a record with the changed fields.
func (c *controller) change(i int, t leadership.Target) {
	old := c.parts[i]
	t.MinISR, t.HasELR, t.ShrinkElects = min(c.minISR, c.parts[0].Replicas.Len()), c.elr, c.old
	n := c.rules.Change(old, t)
	if n == old {
		return
	}
	c.parts[i] = n
	r := &records.PartitionChangeRecord{TopicID: orders, PartitionID: int32(i), Leader: noChange, LeaderRecoveryState: -1}
	for _, x := range []struct {
		old, now leadership.Set
		to       *[]int32
	}{{old.ISR, n.ISR, &r.Isr}, {old.ELR, n.ELR, &r.EligibleLeaderReplicas}, {old.Replicas, n.Replicas, &r.Replicas},
		{old.Adding, n.Adding, &r.AddingReplicas}, {old.Removing, n.Removing, &r.RemovingReplicas}} {
		if x.old != x.now {
			*x.to = idsOf(x.now)
		}
	}
	if n.LeaderEpoch != old.LeaderEpoch {
		r.Leader = int32(n.Leader)
	}
	if n.Last != old.Last {
		r.LastKnownElr = idsOf(leadership.Of(n.Last))
	}
	if n.Recovering != old.Recovering {
		r.LeaderRecoveryState = int8(n.Recovering)
	}
	c.out = append(c.out, r)
}

// leaves removes a broker from all of its ISRs.
func (c *controller) leaves(b int8, stopped leadership.Set) {
	for i := range c.parts {
		p := &c.parts[i]
		if !(p.ISR | p.ELR&stopped).Has(b) {
			continue
		}
		t := p.Same()
		t.ISR, t.Active, t.Stopped = p.ISR&^leadership.Of(b), c.active()&^leadership.Of(b), stopped
		if c.unclean {
			t.Election = leadership.Unclean
		}
		c.change(i, t)
	}
}

func (c *controller) flush() {
	if len(c.out) > 0 {
		c.op(c.out...)
		c.out = nil
	}
}

// step applies one random cluster event.
func (c *controller) step() {
	b := int8(c.random.IntN(allBrokers))
	of := leadership.Of(b)
	i := c.random.IntN(len(c.parts))
	p := &c.parts[i]
	t := p.Same()
	t.Active = c.active()
	switch c.random.IntN(13) {
	case 0, 1: // the broker registers after a shutdown
		stopped := leadership.Set(0)
		if c.elr && c.random.IntN(3) > 0 {
			stopped = of
		}
		epoch := c.end + int64(len(c.out))
		if c.life[b] >= 0 {
			c.leaves(b, stopped)
		}
		c.life[b], c.fenced, c.stops = epoch, c.fenced|of, c.stops&^of
		c.out = append(c.out, &records.RegisterBrokerRecord{BrokerID: int32(b), IncarnationID: records.UUID{byte(epoch), byte(epoch >> 8), 1}, BrokerEpoch: epoch, Fenced: true})
	case 2, 3, 4:
		if c.life[b] < 0 || !c.fenced.Has(b) {
			return
		}
		c.fenced &^= of
		c.out = append(c.out, fence(int32(b), c.life[b], -1))
		for i := range c.parts {
			if p := &c.parts[i]; p.Leader == leadership.None {
				t := p.Same()
				t.Active = c.active()
				if c.unclean {
					t.Election = leadership.Unclean
				}
				c.change(i, t)
			}
		}
	case 5:
		if c.life[b] < 0 || c.fenced.Has(b) {
			return
		}
		c.leaves(b, 0)
		c.fenced, c.stops = c.fenced|of, c.stops&^of
		c.out = append(c.out, fence(int32(b), c.life[b], 1))
	case 6:
		if !c.active().Has(b) {
			return
		}
		c.stops |= of
		c.out = append(c.out, &records.BrokerRegistrationChangeRecord{BrokerID: int32(b), BrokerEpoch: c.life[b], InControlledShutdown: 1})
		c.leaves(b, 0)
	case 7, 8, 9: // the leader requests a new ISR
		if !c.active().Has(p.Leader) || !p.Replicas.Has(b) || p.Leader == b {
			return
		}
		if t.ISR, t.Recovered = p.ISR^of, true; t.ISR&^c.active() != 0 {
			return
		}
		if c.unclean {
			t.Election = leadership.Unclean
		}
		c.change(i, t)
	case 10: // other replicas
		to := leadership.Set(1 + c.random.IntN(1<<allBrokers-1))
		for b, life := range c.life {
			if life < 0 {
				to &^= 1 << b
			}
		}
		if to == 0 {
			return
		}
		c.change(i, c.rules.Reassign(p, t, to))
	case 11:
		if t.Election = leadership.Preferred; c.random.IntN(4) == 0 && p.Leader == leadership.None {
			t.Election = leadership.Unclean
		}
		c.change(i, t)
	case 12: // min.insync.replicas
		c.minISR = 1 + c.random.IntN(3)
		n := strconv.Itoa(c.minISR)
		c.out = append(c.out, &records.ConfigRecord{ResourceType: 2, ResourceName: "orders", Name: "min.insync.replicas", Value: &n})
		if !c.elr {
			return
		}
		c.out = append(c.out, &records.ClearElrRecord{TopicName: "orders"})
		for i := range c.parts {
			if p := &c.parts[i]; p.ELR != 0 || p.Last != leadership.None {
				p.ELR, p.Last = 0, leadership.None
				p.Epoch++
			}
		}
	}
}

// TestHistories checks that the logs of random cluster histories are accepted.
func TestHistories(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 1))
		c := &controller{testLog: &testLog{}, random: random, rules: leadership.ReleasedRules(), elr: seed%3 > 0, unclean: seed%4 == 0, minISR: 2, fenced: 0}
		if c.elr {
			c.op(&records.FeatureLevelRecord{Name: "eligible.leader.replicas.version", FeatureLevel: 1})
		}
		if seed%7 == 0 {
			c.rules = leadership.EarlierRules()
		}
		if c.old = seed%5 == 0 && !c.elr; c.old {
			c.op(&records.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 7})
		}
		for b := range c.life {
			c.life[b] = c.end
			c.op(&records.RegisterBrokerRecord{BrokerID: int32(b), IncarnationID: records.UUID{byte(b)}, BrokerEpoch: c.end, Fenced: true}).op(fence(int32(b), c.end-1, -1))
		}
		two := "2"
		c.op(&records.TopicRecord{Name: "orders", TopicID: orders}, &records.ConfigRecord{ResourceType: 2, ResourceName: "orders", Name: "min.insync.replicas", Value: &two})
		for i := range 4 {
			ids := []int32{int32(i % 2), 2, 3 + int32(i%2)}
			c.op(&records.PartitionRecord{TopicID: orders, PartitionID: int32(i), Replicas: ids, Isr: ids, Leader: ids[0]})
			s := leadership.Set(1<<ids[0] | 1<<ids[1] | 1<<ids[2])
			c.parts = append(c.parts, leadership.Partition{Replicas: s, ISR: s, Leader: int8(ids[0]), Last: leadership.None})
		}
		for range 600 {
			c.step()
			if random.IntN(4) > 0 { // otherwise the next operation goes in the same batch
				c.flush()
			}
		}
		c.flush()
		r := checked(t, c.testLog)
		for _, v := range r.Violations[:min(1, len(r.Violations))] {
			t.Errorf("seed %d: offset %d: %s-%d: %s: %s\n%s", seed, v.Offset, v.Topic, v.Partition, v.Rule, v.Says, v.Story)
		}
		require.Empty(t, r.Violations)
	}
}
