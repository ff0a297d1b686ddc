package brokers

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/image"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Sessions tracks the brokers' sessions at one active controller. It starts empty, and gives each unfenced broker a
// fresh session even before its first heartbeat (KAFKA-18138). It is not safe for concurrent use.
type Sessions struct {
	timeout time.Duration // broker.session.timeout.ms
	all     map[life]*session
	buckets map[entity]*bucket // the mutation quota buckets, which also reset when the active controller changes
}

// life identifies a broker by id and epoch. A heartbeat with an earlier epoch does not extend the session.
type life struct {
	id    int32
	epoch int64
}

type session struct {
	contact time.Time
	read    int64      // the broker's metadata offset, or -1 if unknown
	left    int64      // the offset at which the broker gave up all leadership, or -1 if it is not shutting down
	failed  [][16]byte // the directories that heartbeats report as offline
}

// NewSessions returns an empty set of sessions.
func NewSessions(timeout time.Duration) *Sessions {
	return &Sessions{timeout: timeout, all: map[life]*session{}, buckets: map[entity]*bucket{}}
}

// Heard records a heartbeat. Call it on arrival, even if the request later times out in the queue: a busy
// controller must not fence live brokers (KAFKA-15019).
func (s *Sessions) Heard(q *kmsg.BrokerHeartbeatRequest, now time.Time) {
	x := s.open(life{q.BrokerID, q.BrokerEpoch}, now)
	x.contact, x.read = now, max(x.read, q.CurrentMetadataOffset)
	if len(q.OfflineLogDirs) > len(x.failed) {
		x.failed = q.OfflineLogDirs
	}
}

func (s *Sessions) open(of life, now time.Time) *session {
	x := s.all[of]
	if x == nil {
		x = &session{contact: now, read: -1, left: -1}
		s.all[of] = x
	}
	return x
}

// of returns the session of a broker, or nil.
func (s *Sessions) of(b *image.Broker, now time.Time) *session {
	x := s.all[life{b.BrokerID, b.BrokerEpoch}]
	if x == nil && !b.Fenced {
		x = s.open(life{b.BrokerID, b.BrokerEpoch}, now)
	}
	return x
}

func (s *Sessions) ended(x *session, now time.Time) bool { return now.Sub(x.contact) > s.timeout }

// Ended returns the broker whose session expired first, or false if none has. [Fence] it, and call Ended again once
// those records are applied.
func (s *Sessions) Ended(m *image.Image, now time.Time) (id int32, ok bool) {
	var first *session
	for _, b := range sorted(m) {
		if b.Fenced {
			continue
		}
		if x := s.of(b, now); s.ended(x, now) && (first == nil || x.contact.Before(first.contact)) {
			id, first = b.BrokerID, x
		}
	}
	maps.DeleteFunc(s.all, func(of life, x *session) bool {
		b := m.Brokers[of.id]
		return s.ended(x, now) && (b == nil || b.Fenced || b.BrokerEpoch != of.epoch)
	})
	return id, first != nil
}

// Silences returns the time since each broker's last heartbeat, capped at the timeout.
func (s *Sessions) Silences(m *image.Image, now time.Time) map[int32]time.Duration {
	all := map[int32]time.Duration{}
	for id, b := range m.Brokers {
		all[id] = s.timeout
		if x := s.all[life{id, b.BrokerEpoch}]; x != nil {
			all[id] = min(now.Sub(x.contact), s.timeout)
		}
	}
	return all
}

// seen returns the lowest metadata offset among the active brokers.
func (s *Sessions) seen(m *image.Image, now time.Time) int64 {
	least := int64(math.MaxInt64)
	for _, b := range m.Brokers {
		if active(b) {
			least = min(least, s.of(b, now).read)
		}
	}
	return least
}

// sorted returns the brokers in the order of their ids.
func sorted(m *image.Image) []*image.Broker {
	return slices.SortedFunc(maps.Values(m.Brokers), func(a, b *image.Broker) int { return cmp.Compare(a.BrokerID, b.BrokerID) })
}
