package outages

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
)

// deadBroker measures [Unfenced] for a broker that dies just after a heartbeat, as the leader gets a fault.
func deadBroker(leaderFault fault) func(*run) {
	return func(r *run) {
		k := r.program.(*controllers)
		r.must(k.startBroker())
		r.must(k.tryTopic())
		atLeader(leaderFault)(r)
		r.await("the dead broker is not fenced", func() bool { return errors.Is(k.tryTopic(), kerr.InvalidReplicationFactor) })
		r.measures[Unfenced] = milliseconds(time.Since(r.began))
	}
}

// startBroker registers the cluster's only broker, and unfences it.
func (k *controllers) startBroker() error {
	const id = 100
	ctx, cancel := context.WithTimeout(k.r.ctx, deadline)
	defer cancel()
	registered, err := k.ask(ctx, func() kmsg.Request {
		q := kmsg.NewPtrBrokerRegistrationRequest()
		q.BrokerID, q.ClusterID = id, clusterID
		q.IncarnationID, q.LogDirs = [16]byte{id}, [][16]byte{{id}}
		q.Listeners = []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "broker.test", Port: 9092}}
		for _, name := range append(metadata.FeatureNames(), metadata.VersionFeature) {
			q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: math.MaxInt16})
		}
		return q
	})
	if err != nil {
		return err
	}
	epoch := registered.(*kmsg.BrokerRegistrationResponse).BrokerEpoch
	_, err = k.ask(ctx, func() kmsg.Request {
		return &kmsg.BrokerHeartbeatRequest{BrokerID: id, BrokerEpoch: epoch, CurrentMetadataOffset: math.MaxInt32}
	})
	return err
}

// tryTopic validates the creation of a topic, which needs an unfenced broker.
func (k *controllers) tryTopic() error {
	ctx, cancel := context.WithTimeout(k.r.ctx, deadline)
	defer cancel()
	_, err := k.ask(ctx, func() kmsg.Request {
		q := kmsg.NewPtrCreateTopicsRequest()
		q.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "trial", NumPartitions: 1, ReplicationFactor: 1}}
		q.ValidateOnly = true
		return q
	})
	return err
}
