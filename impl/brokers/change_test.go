package brokers

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/spec/designs/leadership"
)

const anyBroker = 5 // all broker ids are below this value

func ids(s leadership.Set) (list []int32) {
	for id := range int32(anyBroker) {
		if s.Has(int8(id)) {
			list = append(list, id)
		}
	}
	return list
}

func setOf(list []int32) (s leadership.Set) {
	for _, id := range list {
		s |= leadership.Of(int8(id))
	}
	return s
}

// abstract converts a partition to the specification's representation.
func abstract(p *records.PartitionRecord) leadership.Partition {
	last := leadership.None
	if len(p.LastKnownElr) > 0 {
		last = int8(p.LastKnownElr[0])
	}
	return leadership.Partition{
		Replicas: setOf(p.Replicas), Adding: setOf(p.AddingReplicas), Removing: setOf(p.RemovingReplicas), ISR: setOf(p.Isr), ELR: setOf(p.EligibleLeaderReplicas),
		Leader: int8(p.Leader), Last: last, Recovering: uint8(p.LeaderRecoveryState), LeaderEpoch: p.LeaderEpoch, Epoch: p.PartitionEpoch,
	}
}

// TestChangeMatchesSpec compares changes of random partitions with the specification.
func TestChangeMatchesSpec(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 7))
	rules := leadership.CleanRules()
	set := func(of leadership.Set) leadership.Set { return of & leadership.Set(r.Uint32()) }
	changed, unclean := 0, 0
	for n := range 20_000 {
		m := image.New()
		write := func(all ...records.Record) {
			for _, x := range all {
				require.NoError(t, m.Replay(x, 0))
			}
		}
		version, elr := metadata.Version(25-15*r.IntN(2)), r.IntN(2)
		if version < hasDirs {
			elr = 0
		}
		write(&records.FeatureLevelRecord{Name: metadata.VersionFeature, FeatureLevel: int16(version)},
			&records.FeatureLevelRecord{Name: metadata.ELRFeature, FeatureLevel: int16(elr)})
		var canLead leadership.Set
		for id := range int32(anyBroker) {
			b := &records.RegisterBrokerRecord{BrokerID: id, Fenced: r.IntN(3) == 0, InControlledShutdown: r.IntN(6) == 0}
			if write(b); !b.Fenced && !b.InControlledShutdown {
				canLead |= leadership.Of(int8(id))
			}
		}
		old := leadership.Partition{Replicas: leadership.Set(1 + r.IntN(1<<anyBroker-1)), Leader: leadership.None, Last: leadership.None, LeaderEpoch: 3, Epoch: 4}
		old.ISR = set(old.Replicas)
		if elr > 0 {
			old.ELR = set(old.Replicas &^ old.ISR)
		}
		if r.IntN(3) == 0 {
			old.Adding = set(old.Replicas)
			old.Removing = set(old.Replicas &^ old.Adding)
		}
		if old.Leader = set(old.ISR).First(); old.Leader == leadership.None && elr > 0 {
			old.Last = set(old.Replicas).First()
		}
		old.Recovering = uint8(r.IntN(2))
		p := &records.PartitionRecord{
			Replicas: ids(old.Replicas), AddingReplicas: ids(old.Adding), RemovingReplicas: ids(old.Removing), Isr: ids(old.ISR), EligibleLeaderReplicas: ids(old.ELR),
			Leader: int32(old.Leader), LeaderRecoveryState: int8(old.Recovering), LeaderEpoch: old.LeaderEpoch, PartitionEpoch: old.Epoch,
		}
		if old.Last != leadership.None {
			p.LastKnownElr = []int32{int32(old.Last)}
		}
		minISR := fmt.Sprint(1 + r.IntN(3))
		write(&records.TopicRecord{Name: "t"}, p, &records.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "min.insync.replicas", Value: &minISR})

		c := cause{gone: int32(r.IntN(anyBroker+1)) - 1, election: election(r.IntN(3))}
		c.lost = c.gone != nobody && r.IntN(2) == 0
		c.emptied = c.lost && n%2 == 0
		gone := leadership.Of(int8(c.gone))
		target := old.Same()
		target.ISR = set(old.Replicas) &^ gone
		target.Active, target.HasELR, target.Election = canLead&^gone, elr > 0, leadership.Election(c.election)
		target.ShrinkElects = version < keepsEpoch
		target.MinISR = min(int(minISR[0]-'0'), old.Replicas.Len())
		if c.lost {
			target.Stopped = gone
		}
		if c.emptied {
			target.Emptied = gone
		}
		to := *p
		to.Isr = ids(target.ISR)
		if target.Recovered = r.IntN(3) == 0 && old.Leader != leadership.None && target.ISR.Has(old.Leader) && target.Active.Has(old.Leader); target.Recovered {
			to.LeaderRecoveryState = recovered
		}

		is := p
		if change := (&draft{Env: &Env{}, m: m}).change(p, to, c); change != nil {
			changed++
			is = image.Changed(p, change)
		}
		target.KeepsOffline = true
		want := rules.Change(old, target)
		require.Equal(t, want, abstract(is), "case %d: %+v becomes %+v by %+v", n, old, target, c)
		if want.Recovering > old.Recovering {
			unclean++
		}
	}
	require.Greater(t, changed, 10_000)
	require.Greater(t, unclean, 500)
}
