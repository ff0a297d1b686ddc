package outages

// This file measures how long a dead broker stays unfenced when the leader has a fault.

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
)

// deadBroker measures [Unfenced] for a broker that dies just after a heartbeat, as the leader gets a fault.
func deadBroker(leaderFault fault) func(*run) {
	return func(r *run) {
		_, err := controllers.StartBroker(clusterID, func(q kmsg.Request) (kmsg.Response, error) { return r.kraftd.Send(r.leader.Addr(), q) })
		r.Must(errors.Join(err, r.tryTopic()))
		atLeader(leaderFault)(r)
		r.await("the dead broker is fenced", func() bool { return errors.Is(r.tryTopic(), kerr.InvalidReplicationFactor) })
		r.measures[Unfenced] = milliseconds(time.Since(r.began))
	}
}

// tryTopic validates the creation of a topic, which needs an unfenced broker.
func (r *run) tryTopic() error {
	_, err := r.kraftd.AskAll(deadline, func() kmsg.Request {
		q := kmsg.NewPtrCreateTopicsRequest()
		q.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "trial", NumPartitions: 1, ReplicationFactor: 1}}
		q.ValidateOnly = true
		return q
	})
	return err
}
