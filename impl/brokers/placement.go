package brokers

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/image"
	"github.com/twmb/franz-go/pkg/kerr"
)

// placement spreads the partitions of a topic over racks and brokers, as Kafka's StripedReplicaPlacer does. Leaders
// rotate through the racks, and a partition's replicas use as many racks as possible. Fenced brokers get replicas
// last, and never lead.
type placement struct {
	random *rand.Rand
	racks  []*rack
	// brokers is the number of brokers, and unfenced is the number of unfenced brokers.
	brokers, unfenced int
	// cordoned and stopping are the brokers that get no replicas.
	cordoned, stopping []int32
	first              int // the rack of the next leader
	round              int // partitions placed since the last shuffle
}

type rack struct {
	name             string
	unfenced, fenced rotation
}

// rotation is a list of brokers that rotates by one for each partition.
type rotation struct {
	ids          []int32
	first, taken int
	round        int // the round of the last call
}

// usable reports whether a broker gets new replicas (BrokerHeartbeatManager.usableBrokers). A broker keeps
// the mark InControlledShutdown until it registers again, but its shutdown ends when it is fenced.
func usable(b *image.Broker) bool { return (b.Fenced || !b.InControlledShutdown) && !cordoned(b) }

// cordoned reports whether all directories of a broker are closed to new replicas.
func cordoned(b *image.Broker) bool {
	for _, dir := range b.LogDirs {
		if !slices.Contains(b.CordonedLogDirs, dir) {
			return false
		}
	}
	return len(b.LogDirs) > 0
}

// placementOf sorts the brokers into racks. Call start on the result.
func placementOf(m *image.Image) *placement {
	p := new(placement)
	for _, b := range sorted(m) {
		if cordoned(b) {
			p.cordoned = append(p.cordoned, b.BrokerID)
			continue
		}
		if !usable(b) {
			p.stopping = append(p.stopping, b.BrokerID)
			continue
		}
		name := ""
		if b.Rack != nil {
			name = *b.Rack
		}
		i, found := slices.BinarySearchFunc(p.racks, name, func(r *rack, name string) int { return cmp.Compare(r.name, name) })
		if !found {
			p.racks = slices.Insert(p.racks, i, &rack{name: name})
		}
		to := &p.racks[i].unfenced
		if b.Fenced {
			to = &p.racks[i].fenced
		} else {
			p.unfenced++
		}
		to.ids = append(to.ids, b.BrokerID)
		p.brokers++
	}
	return p
}

// start returns a copy that begins at random brokers. It shares the lists of brokers until it shuffles them.
func (p placement) start(random *rand.Rand) *placement {
	p.random, p.racks = random, slices.Clone(p.racks)
	for i := range p.racks {
		r := new(*p.racks[i])
		p.racks[i] = r
		for _, t := range []*rotation{&r.unfenced, &r.fenced} {
			if len(t.ids) > 0 {
				t.first = random.IntN(len(t.ids))
			}
		}
	}
	if len(p.racks) > 0 {
		p.first = random.IntN(len(p.racks))
	}
	return &p
}

// refuse returns why the replication factor is impossible, or nil.
func (p *placement) refuse(replicas int) *refusal {
	switch {
	case p.brokers+len(p.cordoned)+len(p.stopping) == 0:
		return refused(kerr.InvalidReplicationFactor, "no broker can lead a new partition: none is registered")
	case p.unfenced == 0:
		return refused(kerr.InvalidReplicationFactor, "no broker can lead a new partition%s", p.leftOut())
	case replicas > p.brokers:
		return refused(kerr.InvalidReplicationFactor, "replication factor %d exceeds the %d broker(s) that can host new replicas%s",
			replicas, p.brokers, p.leftOut())
	}
	return nil
}

// leftOut lists the brokers that a refusal has not counted, with the reasons.
func (p *placement) leftOut() string {
	const named = 20
	var reasons []string
	add := func(ids []int32, state string) {
		if len(ids) > 0 {
			reasons = append(reasons, fmt.Sprintf("%d broker(s) %s %v", len(ids), state, ids[:min(len(ids), named)]))
		}
	}
	add(p.cordoned, "have all their log directories cordoned")
	add(p.stopping, "are shutting down")
	if p.unfenced == 0 { // otherwise fenced brokers can be followers
		var fenced []int32
		for _, r := range p.racks {
			fenced = append(fenced, r.fenced.ids...)
		}
		add(slices.Sorted(slices.Values(fenced)), "are fenced")
	}
	if reasons == nil {
		return ""
	}
	return ": " + strings.Join(reasons, ", and ")
}

// next returns the replicas of the next partition, with its leader first.
func (p *placement) next(replicas int) []int32 {
	if p.round == p.unfenced && p.unfenced > 1 { // otherwise each leader would always get the same followers
		p.shuffle()
	}
	all := make([]int32, 0, replicas)
	leads := p.first
	for ; len(all) == 0; leads++ {
		all = p.racks[leads%len(p.racks)].unfenced.next(p.round, all)
	}
	leads = (leads - 1) % len(p.racks)
	for i := p.first; len(all) < replicas; i++ {
		r := p.racks[i%len(p.racks)]
		if i%len(p.racks) == leads { // this rack has the leader, so skip it once
			leads = -1
			continue
		}
		n := len(all)
		all = r.unfenced.next(p.round, all)
		if len(all) == n {
			all = r.fenced.next(p.round, all)
		}
	}
	p.round++
	p.first = (p.first + 1) % len(p.racks)
	return all
}

// next appends the next broker in the rotation, if any is left in this round.
func (t *rotation) next(round int, to []int32) []int32 {
	if t.round != round && len(t.ids) > 0 {
		t.round, t.taken, t.first = round, 0, (t.first+1)%len(t.ids)
	}
	if t.taken == len(t.ids) {
		return to
	}
	t.taken++
	return append(to, t.ids[(t.first+t.taken-1)%len(t.ids)])
}

func (p *placement) shuffle() {
	p.round = 0
	p.random.Shuffle(len(p.racks), func(i, j int) { p.racks[i], p.racks[j] = p.racks[j], p.racks[i] })
	for _, r := range p.racks {
		r.unfenced.ids, r.fenced.ids = slices.Clone(r.unfenced.ids), slices.Clone(r.fenced.ids)
		for _, ids := range [][]int32{r.unfenced.ids, r.fenced.ids} {
			p.random.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
		}
	}
}
