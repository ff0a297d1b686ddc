package brokers

import (
	"slices"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Heartbeat handles BrokerHeartbeat, with which a broker reports its metadata offset and asks to be fenced,
// unfenced or shut down (ReplicationControlManager.processBrokerHeartbeat). Call [Sessions.Heard] first.
func Heartbeat(m *image.Image, q *kmsg.BrokerHeartbeatRequest, e *Env) ([][]byte, *kmsg.BrokerHeartbeatResponse) {
	resp := q.ResponseKind().(*kmsg.BrokerHeartbeatResponse)
	b := m.Brokers[q.BrokerID]
	if stale(m, q.BrokerID, q.BrokerEpoch) {
		resp.ErrorCode = kerr.StaleBrokerEpoch.Code
		return nil, resp
	}
	d := &draft{Env: e, m: m}
	d.directories(b, q)
	// The log may grow faster than a broker reads it, so the broker only has to reach its own registration
	// (KAFKA-13959).
	resp.IsCaughtUp = q.CurrentMetadataOffset >= b.Offset
	switch {
	case b.Fenced && q.WantShutdown:
		d.removeBroker(b.BrokerID, false) // the broker may be the last member of an ISR from before ELR was enabled
		resp.ShouldShutdown = true
	case b.Fenced:
		if resp.IsCaughtUp && !q.WantFence && !b.InControlledShutdown {
			d.unfence(b)
			resp.IsFenced = false
		}
	case q.WantFence && !b.InControlledShutdown:
		d.fence(b)
		resp.ShouldShutdown = q.WantShutdown
	case q.WantShutdown || b.InControlledShutdown:
		resp.ShouldShutdown = d.shutDown(b)
		resp.IsFenced = resp.ShouldShutdown
	default:
		resp.IsFenced = false
	}
	return d.records, resp
}

// shutDown advances a controlled shutdown (handleBrokerInControlledShutdown). It reports whether the broker may
// stop, which requires that it leads no partition and that all active brokers have seen the leader changes.
func (d *draft) shutDown(b *image.Broker) bool {
	s := d.Sessions.of(b, d.Now)
	leads := false
	for p := range d.image().Partitions() {
		if leads = p.Leader == b.BrokerID; leads {
			break
		}
	}
	if leads {
		if !b.InControlledShutdown {
			d.write(&records.BrokerRegistrationChangeRecord{BrokerID: b.BrokerID, BrokerEpoch: b.BrokerEpoch, InControlledShutdown: 1})
		}
		d.removeBroker(b.BrokerID, false)
		s.left = d.Next + int64(len(d.records)) - 1
		return false
	}
	if b.InControlledShutdown {
		if s.left < 0 { // an earlier controller began the shutdown
			s.left = d.Next - 1
		}
		if d.Sessions.seen(d.m, d.Now) < s.left {
			return false
		}
	}
	d.fence(b)
	return true
}

// directories records the broker's failed and cordoned directories.
func (d *draft) directories(b *image.Broker, q *kmsg.BrokerHeartbeatRequest) {
	failed := uuids(q.OfflineLogDirs)
	has := func(dir records.UUID) bool { return slices.Contains(failed, dir) }
	if d.m.Version() >= hasDirs && slices.ContainsFunc(b.LogDirs, has) {
		for p := range d.m.Partitions() {
			if i := slices.Index(p.Replicas, b.BrokerID); i >= 0 && i < len(p.Directories) && has(p.Directories[i]) {
				d.goes(p, b.BrokerID, false)
			}
		}
		if rest := slices.DeleteFunc(slices.Clone(b.LogDirs), has); len(rest) > 0 { // a broker without directories exits by itself
			d.write(&records.BrokerRegistrationChangeRecord{BrokerID: b.BrokerID, BrokerEpoch: b.BrokerEpoch, LogDirs: rest})
		}
	}
	cordoned := uuids(q.CordonedLogDirs)
	known := b.CordonedLogDirs != nil && subset(cordoned, b.CordonedLogDirs) && subset(b.CordonedLogDirs, cordoned)
	if d.m.Version() >= metadata.CordonsDirectories && q.CordonedLogDirs != nil && !known {
		d.write(&records.BrokerRegistrationChangeRecord{BrokerID: b.BrokerID, BrokerEpoch: b.BrokerEpoch, CordonedLogDirs: cordoned})
	}
}
