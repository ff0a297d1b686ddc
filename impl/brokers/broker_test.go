package brokers

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

func TestRegisterRefuses(t *testing.T) {
	r := newFixture(t, metadata.ELRFeature)
	r.start(1)
	type q = kmsg.BrokerRegistrationRequest
	for _, x := range []struct {
		name   string
		change func(*q)
		want   *kerr.Error
	}{
		{"cluster id", func(q *q) { q.ClusterID = "other" }, kerr.InconsistentClusterID},
		{"another process with this id", func(q *q) { q.BrokerID = 1 }, kerr.DuplicateBrokerRegistration},
		{"ZooKeeper", func(q *q) { q.IsMigratingZkBroker = true }, kerr.BrokerIDNotRegistered},
		{"no directory", func(q *q) { q.LogDirs = nil }, kerr.InvalidRegistration},
		{"a reserved directory", func(q *q) { q.LogDirs = [][16]byte{{15: 1}} }, kerr.InvalidRegistration},
		{"a directory twice", func(q *q) { q.LogDirs = append(q.LogDirs, q.LogDirs[0]) }, kerr.InvalidRegistration},
		{"a directory of another broker", func(q *q) { q.LogDirs = request(1, 1).LogDirs }, kerr.InvalidRegistration},
		{"a protocol that there is not", func(q *q) { q.Listeners = []kmsg.BrokerRegistrationRequestListener{{SecurityProtocol: 4}} }, kerr.InvalidRegistration},
		{"no metadata.version", func(q *q) { q.Features = q.Features[1:] }, kerr.InvalidRegistration},
		{"an old metadata.version", func(q *q) { q.Features[0].MaxSupportedVersion = 9 }, kerr.UnsupportedVersion},
		{"a feature that is on", func(q *q) { q.Features[1].MaxSupportedVersion = 0 }, kerr.UnsupportedVersion},
		{"a feature that is on, and not named", func(q *q) { q.Features = q.Features[:1] }, kerr.UnsupportedVersion},
	} {
		q := request(2, 2)
		x.change(q)
		before := r.next
		epoch, code := r.register(q)
		assert.Equal(t, x.want.Code, code, x.name)
		assert.EqualValues(t, -1, epoch, x.name)
		assert.Equal(t, before, r.next, "%s: records were written", x.name)
	}
}

func TestRegisterAgain(t *testing.T) {
	r := newFixture(t)
	r.start(1)
	first := r.m.Brokers[1].BrokerEpoch
	epoch, code := r.register(request(1, 1))
	assert.Zero(t, code)
	assert.Equal(t, first, epoch, "the same process keeps its epoch")
	assert.False(t, r.m.Brokers[1].Fenced, "and what it was")

	r.now = r.now.Add(timeout + 1)
	epoch, code = r.register(request(1, 2))
	assert.Zero(t, code, "the session of the one before has ended")
	assert.Greater(t, epoch, first)
	assert.True(t, r.m.Brokers[1].Fenced)
	assert.Equal(t, kerr.StaleBrokerEpoch.Code, r.heartbeat(1, func(q *kmsg.BrokerHeartbeatRequest) { q.BrokerEpoch = first }).ErrorCode)
}

// A broker is unfenced once it has read its own registration, even if the log keeps growing (KAFKA-13959).
func TestUnfence(t *testing.T) {
	r := newFixture(t)
	r.register(request(1, 1))
	at := r.m.Brokers[1].Offset
	r.commit(&records.NoOpRecord{}, &records.NoOpRecord{})
	resp := r.heartbeat(1, func(q *kmsg.BrokerHeartbeatRequest) { q.CurrentMetadataOffset = at - 1 })
	assert.True(t, resp.IsFenced)
	assert.False(t, resp.IsCaughtUp)
	assert.True(t, r.heartbeat(1, func(q *kmsg.BrokerHeartbeatRequest) { q.WantFence = true }).IsFenced, "it is still starting")
	resp = r.heartbeat(1, func(q *kmsg.BrokerHeartbeatRequest) { q.CurrentMetadataOffset = at })
	assert.False(t, resp.IsFenced)
	assert.True(t, resp.IsCaughtUp)
}

// A dead broker must not take over leadership from another dead broker (KAFKA-13173).
func TestSessionsEndTogether(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3)
	r.topic([]int32{1, 2, 3}, []int32{2, 1}, []int32{3, 1})
	r.advanceTime(3)
	r.is(0, 3, []int32{3}, nil)
	r.is(1, nobody, []int32{2}, nil) // the last in-sync replica stays in the ISR
	r.is(2, 3, []int32{3}, nil)
	r.register(request(2, 2))
	r.heartbeat(2)
	r.is(1, 2, []int32{2}, nil)
}

func TestSessions(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2)
	s := NewSessions(timeout) // another controller
	_, ended := s.Ended(r.m, r.now)
	assert.False(t, ended, "each has a fresh session")
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.BrokerID, q.BrokerEpoch = 1, r.m.Brokers[1].BrokerEpoch
	s.Heard(q, r.now.Add(timeout)) // the heartbeat counts even if its response is late (KAFKA-15019)
	q.BrokerID, q.BrokerEpoch = 2, r.m.Brokers[2].BrokerEpoch-1
	s.Heard(q, r.now.Add(timeout)) // a heartbeat with an earlier broker epoch
	id, ended := s.Ended(r.m, r.now.Add(timeout+1))
	assert.True(t, ended)
	assert.EqualValues(t, 2, id)
	s.Ended(r.m, r.now.Add(3*timeout))
	assert.Len(t, s.all, 2, "an earlier life is forgotten")
}

// A contact time never moves backwards, and the time in which the controller was paused does not count.
func TestSessionClock(t *testing.T) {
	r := newFixture(t)
	r.start(1)
	s, b, start := r.env.Sessions, r.m.Brokers[1], r.now
	at := func(seconds int) time.Time { return start.Add(time.Duration(seconds) * time.Second) }
	q := &kmsg.BrokerHeartbeatRequest{BrokerID: 1, BrokerEpoch: b.BrokerEpoch}
	s.Heard(q, at(5))
	s.Heard(q, at(1)) // its goroutine read the time earlier, and got the lock later
	assert.False(t, s.Expired(b, at(14)))

	s.Heard(q, at(20))
	s.Tick(at(20), time.Second)
	assert.False(t, s.Expired(b, at(80)), "the pause counts as one second, even before the next tick")
	for second := 80; second <= 88; second++ {
		s.Tick(at(second), time.Second)
		assert.False(t, s.Expired(b, at(second)))
	}
	assert.True(t, s.Expired(b, at(89)), "a dead broker is still detected")
}

func TestControlledShutdown(t *testing.T) {
	r := newFixture(t, metadata.ELRFeature)
	r.start(1, 2, 3)
	r.topic([]int32{1, 2, 3}, []int32{2, 3, 1})
	resp := r.heartbeat(1, wantsShutdown)
	assert.False(t, resp.ShouldShutdown)
	assert.False(t, resp.IsFenced)
	r.is(0, 2, []int32{2, 3}, nil)
	r.is(1, 2, []int32{2, 3}, nil)
	left := r.next - 1
	assert.False(t, r.heartbeat(1, wantsShutdown).ShouldShutdown, "2 and 3 have not read it")
	r.heartbeat(2)
	r.heartbeat(3, func(q *kmsg.BrokerHeartbeatRequest) { q.CurrentMetadataOffset = left - 1 })
	assert.False(t, r.heartbeat(1, wantsShutdown).ShouldShutdown, "3 has not read it")
	r.env.Sessions = NewSessions(timeout)
	assert.False(t, r.heartbeat(1, wantsShutdown).ShouldShutdown, "another controller has not heard of them")
	r.heartbeat(2)
	r.heartbeat(3)
	resp = r.heartbeat(1, wantsShutdown)
	assert.True(t, resp.ShouldShutdown)
	assert.True(t, resp.IsFenced)
	assert.True(t, r.heartbeat(1, wantsShutdown).ShouldShutdown, "the answer was lost")

	old := r.m.Brokers[1].BrokerEpoch
	q := request(1, 2)
	q.PreviousBrokerEpoch = old
	r.now = r.now.Add(timeout + 1)
	_, code := r.register(q)
	assert.Zero(t, code)
}

// A replica that leaves an ISR which is too small to commit may still lead, unless it has lost data (KIP-966,
// KAFKA-18635).
func TestEligibleReplicas(t *testing.T) {
	for _, clean := range []bool{true, false} {
		r := newFixture(t, metadata.ELRFeature)
		r.start(1, 2)
		r.topic([]int32{1, 2})
		r.minISR("2")
		r.advanceTime(2)
		r.is(0, 2, []int32{2}, []int32{1})
		r.advanceTime()
		r.is(0, nobody, nil, []int32{1, 2})
		assert.Equal(t, []int32{2}, r.partition(0).LastKnownElr)
		for id := range int32(2) {
			q := request(id+1, 2)
			if clean {
				q.PreviousBrokerEpoch = r.m.Brokers[id+1].BrokerEpoch
			}
			r.register(q)
		}
		r.heartbeat(1)
		if clean {
			r.is(0, 1, []int32{1}, []int32{2})
			continue
		}
		r.is(0, nobody, nil, nil)
		r.heartbeat(2)
		r.is(0, 2, []int32{2}, nil) // the last known leader
		assert.Equal(t, recovering, r.partition(0).LeaderRecoveryState)
	}
}

// The records of a change of min.insync.replicas beside an offline partition pass the fixture's validator.
func TestClearELRWhileOffline(t *testing.T) {
	r := newFixture(t, metadata.ELRFeature)
	r.start(1, 2, 3)
	r.topic([]int32{1, 2}, []int32{3, 1})
	r.minISR("2")
	r.advanceTime(3)
	before, with := ClearELR(r.m, []string{"orders", ""})
	assert.Empty(t, with)
	r.write(before)
	r.minISR("1")
	r.is(0, nobody, nil, []int32{1, 2})
	r.is(1, 3, []int32{3}, nil)
	r.heartbeat(2)
	r.is(0, 2, []int32{2}, nil)
}

// A leader that restarts uncleanly loses its leadership, even if its absence was not noticed (KAFKA-18106).
func TestUncleanRestart(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2)
	r.topic([]int32{1, 2})
	epoch := r.partition(0).LeaderEpoch
	r.now = r.now.Add(timeout + 1) // before the sessions are checked
	_, code := r.register(request(1, 2))
	assert.Zero(t, code)
	r.is(0, 2, []int32{2}, nil)
	assert.Greater(t, r.partition(0).LeaderEpoch, epoch)
}

func TestUnregister(t *testing.T) {
	r := newFixture(t, metadata.ELRFeature)
	r.start(1, 2)
	r.topic([]int32{1, 2})
	r.minISR("2")
	r.advanceTime(1)
	r.is(0, 1, []int32{1}, []int32{2})
	q := kmsg.NewPtrUnregisterBrokerRequest()
	q.BrokerID = 2
	all, resp := Unregister(r.m, q, r.at())
	assert.Zero(t, resp.ErrorCode)
	r.write(all)
	r.is(0, 1, []int32{1}, nil)
	assert.Nil(t, r.m.Brokers[2])
	_, resp = Unregister(r.m, q, r.at())
	assert.Equal(t, kerr.BrokerIDNotRegistered.Code, resp.ErrorCode)
}

func TestDirectories(t *testing.T) {
	r := newFixture(t)
	q := request(1, 1)
	q.LogDirs = [][16]byte{{1, 100}, {1, 101}}
	r.register(q)
	r.heartbeat(1)
	r.start(2)
	r.topic([]int32{1, 2}, []int32{1})
	fails := func(q *kmsg.BrokerHeartbeatRequest) {
		q.OfflineLogDirs, q.CordonedLogDirs = [][16]byte{{1, 100}}, [][16]byte{{1, 101}}
	}
	assert.False(t, r.heartbeat(1, fails).IsFenced)
	r.is(0, 2, []int32{2}, nil)
	r.is(1, nobody, []int32{1}, nil)
	assert.Equal(t, []records.UUID{{1, 101}}, r.m.Brokers[1].LogDirs)
	assert.Equal(t, []records.UUID{{1, 101}}, r.m.Brokers[1].CordonedLogDirs)
	next := r.next
	r.heartbeat(1, fails)
	assert.Equal(t, next, r.next, "it is known")
}
