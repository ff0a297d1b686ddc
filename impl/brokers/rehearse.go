package brokers

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/impl/image"
)

// Rehearse returns the metadata after all brokers have stopped, and some have started again. It does not change m.
//
// The groups start in order, and an operator requests an unclean election between one group and the next. The sessions
// of the other brokers expire once the first group runs. previous holds the broker epoch that each broker saved at a
// clean stop.
func Rehearse(m *image.Image, groups [][]int32, previous map[int32]int64) *image.Image {
	e := &Env{}
	decide := func(step func(d *draft)) {
		d := &draft{Env: e, m: m}
		step(d)
		m = d.image()
	}
	for i, group := range groups {
		if i > 0 {
			decide((*draft).electAllUncleanly)
		}
		for _, id := range group {
			if b := m.Brokers[id]; b != nil {
				epoch, saved := previous[id]
				decide(func(d *draft) { d.restart(b, saved && epoch == b.BrokerEpoch) })
				decide(func(d *draft) { d.unfence(b) })
			}
		}
		if i > 0 {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(m.Brokers)) {
			if b := m.Brokers[id]; !b.Fenced && !slices.Contains(group, id) {
				decide(func(d *draft) { d.fence(b) })
			}
		}
	}
	return m
}

// restart registers a new process of a broker, as [Register] does, but keeps its epoch.
func (d *draft) restart(b *image.Broker, clean bool) {
	d.removeBroker(b.BrokerID, !clean)
	r := b.RegisterBrokerRecord
	r.Fenced, r.InControlledShutdown = true, false
	d.write(&r)
}

func (d *draft) electAllUncleanly() {
	for p := range d.m.PartitionsIn(image.Offline) {
		d.change(p, *p, cause{gone: nobody, election: unclean})
	}
}
