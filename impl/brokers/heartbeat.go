package brokers

import (
	"slices"
	"time"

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

// UnchangedHeartbeat returns the response of [Heartbeat] if the request changes no metadata, or nil if it may. It
// reads no partitions, and may run beside a decision.
func UnchangedHeartbeat(m *image.Image, q *kmsg.BrokerHeartbeatRequest, s *Sessions, now time.Time) *kmsg.BrokerHeartbeatResponse {
	resp := q.ResponseKind().(*kmsg.BrokerHeartbeatResponse)
	if stale(m, q.BrokerID, q.BrokerEpoch) {
		resp.ErrorCode = kerr.StaleBrokerEpoch.Code
		return resp
	}
	b := m.Brokers[q.BrokerID]
	resp.IsFenced, resp.IsCaughtUp = b.Fenced, q.CurrentMetadataOffset >= b.Offset
	var changes bool
	switch {
	case reportsFailure(m, b, q), changesCordon(m, b, q):
		changes = true
	case b.Fenced:
		changes = q.WantShutdown || resp.IsCaughtUp && !q.WantFence && !b.InControlledShutdown
	case b.InControlledShutdown:
		left := s.get(b, now).left
		changes = left < 0 || s.seen(m, now) >= left
	default:
		changes = q.WantFence || q.WantShutdown
	}
	if changes {
		return nil
	}
	return resp
}

// shutDown advances a controlled shutdown (handleBrokerInControlledShutdown). It reports whether the broker may
// stop, which requires that it leads no partition and that all active brokers have seen the leader changes.
func (d *draft) shutDown(b *image.Broker) bool {
	leads := false
	for p := range d.image().PartitionsOn(b.BrokerID) {
		leads = p.Leader == b.BrokerID
		if leads {
			break
		}
	}
	if leads {
		if !b.InControlledShutdown {
			d.write(&records.BrokerRegistrationChangeRecord{BrokerID: b.BrokerID, BrokerEpoch: b.BrokerEpoch, InControlledShutdown: 1})
		}
		d.removeBroker(b.BrokerID, false)
		d.Sessions.setLeft(b, d.Next+int64(len(d.records))-1, d.Now)
		return false
	}
	if b.InControlledShutdown {
		left := d.Sessions.get(b, d.Now).left
		if left < 0 { // an earlier controller began the shutdown
			left = d.Next - 1
			d.Sessions.setLeft(b, left, d.Now)
		}
		if d.Sessions.seen(d.m, d.Now) < left {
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
	if reportsFailure(d.m, b, q) {
		for p := range d.m.PartitionsOn(b.BrokerID) {
			if i := slices.Index(p.Replicas, b.BrokerID); i >= 0 && i < len(p.Directories) && has(p.Directories[i]) {
				d.goes(p, cause{gone: b.BrokerID})
			}
		}
		if rest := slices.DeleteFunc(slices.Clone(b.LogDirs), has); len(rest) > 0 { // a broker without directories exits by itself
			d.write(&records.BrokerRegistrationChangeRecord{BrokerID: b.BrokerID, BrokerEpoch: b.BrokerEpoch, LogDirs: rest})
		} else { // no record marks the failure, so any unfencing elects this broker again, as in Kafka
			d.cache().elected = image.Revision{}
		}
	}
	if changesCordon(d.m, b, q) {
		d.write(&records.BrokerRegistrationChangeRecord{BrokerID: b.BrokerID, BrokerEpoch: b.BrokerEpoch, CordonedLogDirs: uuids(q.CordonedLogDirs)})
	}
}

// reportsFailure reports whether a heartbeat names a failed directory that the metadata lists as online.
func reportsFailure(m *image.Image, b *image.Broker, q *kmsg.BrokerHeartbeatRequest) bool {
	return m.Version() >= hasDirs && slices.ContainsFunc(q.OfflineLogDirs, func(dir [16]byte) bool { return slices.Contains(b.LogDirs, dir) })
}

// changesCordon reports whether a heartbeat's cordoned directories differ from those in the metadata.
func changesCordon(m *image.Image, b *image.Broker, q *kmsg.BrokerHeartbeatRequest) bool {
	cordoned := uuids(q.CordonedLogDirs)
	known := b.CordonedLogDirs != nil && subset(cordoned, b.CordonedLogDirs) && subset(b.CordonedLogDirs, cordoned)
	return m.Version() >= metadata.CordonsDirectories && q.CordonedLogDirs != nil && !known
}
