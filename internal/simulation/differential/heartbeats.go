package differential

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
)

// awaited returns the broker for whose heartbeat kraftd waits before it answers a call, or nil.
func (s *Side) awaited(c call) *image.Broker {
	if q, ok := c.q.(*kmsg.AssignReplicasToDirsRequest); ok && c.user == "" && brokers.NeedsHeartbeat(s.m, q) {
		return s.m.Brokers[q.BrokerID]
	}
	return nil
}

// exchangeWithHeartbeats is like exchange, and meanwhile sends any heartbeats that kraftd waits for. They ask for no
// change, but give a fenced broker a session, so Kafka gets one of those too.
func (s *Side) exchangeWithHeartbeats(c call) (kmsg.Response, error) {
	b := s.awaited(c)
	if b == nil {
		return s.exchange(c)
	}
	beat := call{q: &kmsg.BrokerHeartbeatRequest{
		Version: 1, BrokerID: b.BrokerID, BrokerEpoch: b.BrokerEpoch, CurrentMetadataOffset: -1, WantFence: b.Fenced,
	}}
	if s.lags {
		if b.Fenced {
			s.must(beat)
		}
		return s.exchange(c)
	}
	answered, stopped := make(chan struct{}), make(chan error)
	go func() {
		other := &Side{addr: s.addr}
		defer other.hangUp()
		for {
			select {
			case <-answered:
				stopped <- nil
				return
			case <-time.After(time.Millisecond):
			}
			if _, err := other.exchange(beat); err != nil {
				stopped <- err
				return
			}
		}
	}()
	resp, err := s.exchange(c)
	close(answered)
	return resp, errors.Join(err, <-stopped)
}
