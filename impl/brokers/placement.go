package brokers

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/impl/image"
	"github.com/twmb/franz-go/pkg/kerr"
)

// placement spreads the partitions of a topic over racks and brokers, as Kafka does
// (StripedReplicaPlacer). Leaders go from rack to rack, and replicas to as many racks as there are.
// Fenced brokers get replicas after the others, and no leaders.
type placement struct {
	random *rand.Rand
	racks  []*rack
	// brokers and unfenced are how many there are.
	brokers, unfenced int
	first             int // the rack of the next leader
	round             int // since all were shuffled
}

type rack struct {
	name             string
	unfenced, fenced turns
}

// turns are brokers of which another one is first for each partition.
type turns struct {
	ids          []int32
	first, taken int
	round        int // in which it was asked last
}

// usable reports whether a broker gets new replicas (BrokerHeartbeatManager.usableBrokers). A broker keeps
// the mark InControlledShutdown until it registers again, but its shutdown ends when it is fenced.
func usable(b *image.Broker) bool { return (b.Fenced || !b.InControlledShutdown) && !cordoned(b) }

// cordoned says whether no directory of a broker takes new replicas.
func cordoned(b *image.Broker) bool {
	for _, dir := range b.LogDirs {
		if !slices.Contains(b.CordonedLogDirs, dir) {
			return false
		}
	}
	return len(b.LogDirs) > 0
}

func newPlacement(m *image.Image, random *rand.Rand) *placement {
	p := &placement{random: random}
	for _, b := range sorted(m) {
		if !usable(b) {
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
	for _, r := range p.racks {
		for _, t := range []*turns{&r.unfenced, &r.fenced} {
			if len(t.ids) > 0 {
				t.first = random.IntN(len(t.ids))
			}
		}
	}
	if len(p.racks) > 0 {
		p.first = random.IntN(len(p.racks))
	}
	return p
}

// refuse says why partitions cannot have so many replicas.
func (p *placement) refuse(replicas int) *refusal {
	if p.unfenced == 0 {
		return refused(kerr.InvalidReplicationFactor, "no broker can lead a new partition: each is fenced, shuts down, or has all its log directories cordoned")
	}
	if replicas > p.brokers {
		return refused(kerr.InvalidReplicationFactor, "replication factor %d is more than the %d broker(s) that take new replicas", replicas, p.brokers)
	}
	return nil
}

// next are the replicas of the next partition, of which the first is to lead.
func (p *placement) next(replicas int) []int32 {
	if p.round == p.unfenced && p.unfenced > 1 { // else the same brokers would follow one leader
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
		if i%len(p.racks) == leads { // it has one, and is passed by once
			leads = -1
			continue
		}
		n := len(all)
		if all = r.unfenced.next(p.round, all); len(all) == n {
			all = r.fenced.next(p.round, all)
		}
	}
	p.round++
	p.first = (p.first + 1) % len(p.racks)
	return all
}

// next appends the broker whose turn it is, if there is one left in this round.
func (t *turns) next(round int, to []int32) []int32 {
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
		for _, ids := range [][]int32{r.unfenced.ids, r.fenced.ids} {
			p.random.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
		}
	}
}
