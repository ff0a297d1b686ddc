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

// Sessions are those of the brokers with one active controller, which begins with none: a broker
// that is not fenced then has a fresh one, whether it is heard of or not (KAFKA-18138). They are not
// safe for concurrent use.
type Sessions struct {
	timeout time.Duration // broker.session.timeout.ms
	all     map[life]*session
	buckets map[entity]*bucket // of mutation quotas, which also start afresh with each active controller
}

// life is a broker in one epoch. A heartbeat of an earlier one keeps nothing alive.
type life struct {
	id    int32
	epoch int64
}

type session struct {
	contact time.Time
	read    int64      // the offset that the broker has read, -1 if it did not say
	left    int64      // the offset at which it led nothing any more, -1 if it does not stop
	failed  [][16]byte // the directories that heartbeats report as offline
}

// NewSessions has no session yet.
func NewSessions(timeout time.Duration) *Sessions {
	return &Sessions{timeout: timeout, all: map[life]*session{}, buckets: map[entity]*bucket{}}
}

// Heard notes a heartbeat. Call it when one arrives, also if it waits too long to be answered then:
// a busy controller must not fence brokers that are alive (KAFKA-15019).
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

// of is the session of a broker, nil if it has none.
func (s *Sessions) of(b *image.Broker, now time.Time) *session {
	x := s.all[life{b.BrokerID, b.BrokerEpoch}]
	if x == nil && !b.Fenced {
		x = s.open(life{b.BrokerID, b.BrokerEpoch}, now)
	}
	return x
}

func (s *Sessions) ended(x *session, now time.Time) bool { return now.Sub(x.contact) > s.timeout }

// Ended is the broker to [Fence], whose session has ended the longest time ago; false: there is none.
// Ask again when that is applied.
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

// Silences are how long each broker was not heard of, at most the timeout.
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

// seen is the offset that all who take part have read.
func (s *Sessions) seen(m *image.Image, now time.Time) int64 {
	least := int64(math.MaxInt64)
	for _, b := range m.Brokers {
		if active(b) {
			least = min(least, s.of(b, now).read)
		}
	}
	return least
}

// sorted are the brokers by id.
func sorted(m *image.Image) []*image.Broker {
	return slices.SortedFunc(maps.Values(m.Brokers), func(a, b *image.Broker) int { return cmp.Compare(a.BrokerID, b.BrokerID) })
}
