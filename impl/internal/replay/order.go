package replay

import (
	"iter"
	"slices"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
)

// A node id can be registered both as a broker and as a controller. The later registration shows which role the node
// has now, but only a broker's record contains its offset. So a snapshot stores the order by position.
//
// Kafka, and kraftd up to 0.8, write all brokers before all controllers. That order has to mean that the broker
// registered last, because clusters that migrated with those versions have it. A controller that registered last is
// therefore written before its broker, if their levels differ. Otherwise the order does not matter, so the snapshots of
// combined nodes keep Kafka's. Other readers accept either order.

// IsLaterController reports whether a controller has registered after the broker with the same id.
func (s *State) IsLaterController(m *image.Image, id int32) bool {
	broker := m.Brokers[id]
	if broker == nil || m.Controllers[id] == nil {
		return false
	}
	return s.controllerOffsets[id] > broker.BrokerEpoch // the epoch is the offset of the broker's registration
}

// noteController stores the offset of a controller's registration.
func (s *State) noteController(m *image.Image, id int32, offset int64) {
	if s.loading && m.Brokers[id] != nil {
		return
	}
	if s.controllerOffsets == nil {
		s.controllerOffsets = map[int32]int64{}
	}
	s.controllerOffsets[id] = offset
}

// snapshotRecords returns the records of an image in the order of a snapshot. The result does not refer to s.
func (s *State) snapshotRecords(m *image.Image) iter.Seq[records.Record] {
	later := map[int32]bool{}
	for id, c := range m.Controllers {
		later[id] = s.IsLaterController(m, id) && !sameLevels(c.Features, m.Brokers[id].Features)
	}
	return func(yield func(records.Record) bool) {
		for r := range m.All() {
			switch r := r.(type) {
			case *records.RegisterBrokerRecord:
				if later[r.BrokerID] && !yield(m.Controllers[r.BrokerID]) {
					return
				}
			case *records.RegisterControllerRecord:
				if later[r.ControllerID] {
					continue
				}
			}
			if !yield(r) {
				return
			}
		}
	}
}

// sameLevels reports whether two registrations support the same levels of all features.
func sameLevels(controller []records.ControllerFeature, broker []records.BrokerFeature) bool {
	brokerLacks := func(f records.ControllerFeature) bool { return !slices.Contains(broker, records.BrokerFeature(f)) }
	return len(controller) == len(broker) && !slices.ContainsFunc(controller, brokerLacks)
}
