//go:build interop

package interop

// This file has a broker without data, for tests that only need a broker's requests.

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
)

// stubCluster is the cluster id that stub brokers use.
const stubCluster = "interop-measure"

// stub is a broker without data: it only sends a broker's requests to the controller.
type stub struct {
	addr  string
	id    int32
	epoch int64
}

func (b *stub) registration() *kmsg.BrokerRegistrationRequest {
	q := kmsg.NewPtrBrokerRegistrationRequest()
	q.Version, q.BrokerID, q.ClusterID, q.IncarnationID, q.PreviousBrokerEpoch = 4, b.id, stubCluster, [16]byte{byte(b.id)}, -1
	q.Listeners = []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "127.0.0.1", Port: 9}}
	q.LogDirs = [][16]byte{{byte(b.id), 1}}
	feature := func(name string, most int16) {
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: most})
	}
	feature(metadata.VersionFeature, int16(metadata.LatestProduction))
	q.Features[0].MinSupportedVersion = int16(metadata.MinVersion)
	feature(metadata.KRaftVersionFeature, 1)
	for _, name := range metadata.FeatureNames() {
		f, _ := metadata.FeatureOf(name)
		feature(name, f.Max())
	}
	return q
}

func (b *stub) register() error {
	r, err := ask(b.addr, b.registration())
	if err != nil {
		return err
	}
	registered := r.(*kmsg.BrokerRegistrationResponse)
	if b.epoch = registered.BrokerEpoch; registered.ErrorCode != 0 {
		return fmt.Errorf("registration: error %d", registered.ErrorCode)
	}
	return nil
}

// beat sends the heartbeat of a broker that has read the whole log.
func (b *stub) beat(fence bool) error {
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.Version, q.BrokerID, q.BrokerEpoch, q.CurrentMetadataOffset, q.WantFence = 1, b.id, b.epoch, 1<<40, fence
	r, err := askWithin(waitTimeout, b.addr, q)
	if err != nil {
		return err
	}
	if r := r.(*kmsg.BrokerHeartbeatResponse); r.ErrorCode != 0 || r.IsFenced != fence {
		return fmt.Errorf("heartbeat: error %d, fenced %t", r.ErrorCode, r.IsFenced)
	}
	return nil
}
