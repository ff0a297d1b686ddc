//go:build linux

package main

// This file has a scripted broker, which registers and sends heartbeats as Kafka's does.

import (
	"context"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/node/host"
)

const (
	firstBroker = 100
	racks       = 3
)

// These are broker.heartbeat.interval.ms, and the time after which a broker repeats a heartbeat.
func (o *options) heartbeatInterval() time.Duration { return o.session * 2 / 9 }
func (o *options) heartbeatTimeout() time.Duration  { return o.session / 2 }

// broker is a scripted broker, modelled on Kafka's BrokerLifecycleManager.
type broker struct {
	c     *cluster
	id    int32
	epoch atomic.Int64
	// healthy is set from the broker's unfencing until it stops or asks to.
	healthy atomic.Bool
	// Like a real broker, it has separate connections for ISR changes and for forwarded requests.
	isr, forwarding client

	// These fields belong to the current process.
	halt     context.CancelFunc
	shutdown chan struct{} // closed to request a controlled shutdown
	exited   chan struct{}
}

func newBroker(c *cluster, id int32) *broker {
	return &broker{c: c, id: id, isr: client{c: c}, forwarding: client{c: c}}
}

// boot starts brokers, and waits until all are unfenced.
func (c *cluster) boot(ctx context.Context, some []*broker, clean bool) error {
	for _, b := range some {
		var life context.Context
		life, b.halt = context.WithCancel(c.ctx)
		b.shutdown, b.exited = make(chan struct{}), make(chan struct{})
		go b.run(life, b.registration(clean))
	}
	down := func(b *broker) bool { return !b.healthy.Load() }
	if err := until(ctx, func() bool { return !slices.ContainsFunc(some, down) }); err != nil {
		return fmt.Errorf("%d of %d brokers are unfenced: %w", len(slices.DeleteFunc(slices.Clone(some), down)), len(some), err)
	}
	return nil
}

// crash stops a broker without telling the controller.
func (b *broker) crash() {
	b.halt()
	<-b.exited
}

// shutDown stops a broker once the controller allows it.
func (b *broker) shutDown(ctx context.Context) error {
	close(b.shutdown)
	select {
	case <-b.exited:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (b *broker) registration(clean bool) *kmsg.BrokerRegistrationRequest {
	q := &kmsg.BrokerRegistrationRequest{
		Version: 4, BrokerID: b.id, ClusterID: clusterID, PreviousBrokerEpoch: -1, Rack: new(fmt.Sprint("rack", b.id%racks)),
		Listeners: []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "127.0.0.1", Port: 9}}, // nobody connects
		LogDirs:   [][16]byte{{1, byte(b.id >> 16), byte(b.id >> 8), byte(b.id)}},
		Features: []kmsg.BrokerRegistrationRequestFeature{
			{Name: metadata.VersionFeature, MinSupportedVersion: int16(metadata.MinVersion), MaxSupportedVersion: int16(metadata.LatestProduction)},
			{Name: metadata.KRaftVersionFeature, MaxSupportedVersion: 1},
		},
	}
	for _, name := range metadata.FeatureNames() {
		f, _ := metadata.FeatureOf(name)
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: f.Max()})
	}
	rand.Read(q.IncarnationID[:])
	if clean {
		q.PreviousBrokerEpoch = b.epoch.Load()
	}
	return q
}

// run is a broker's process. It ends with ctx or after a controlled shutdown.
func (b *broker) run(ctx context.Context, registration *kmsg.BrokerRegistrationRequest) {
	defer close(b.exited)
	defer b.halt()
	defer b.healthy.Store(false)
	l, retry := client{c: b.c}, b.c.heartbeatInterval()/10
	defer l.close()
	if b.c.follow {
		go b.c.mirror.imitate(ctx, b.id)
	}
	for { // a duplicate is refused until the earlier session ends
		if resp, err := l.call(ctx, registration, b.c.heartbeatTimeout()); err == nil {
			b.epoch.Store(resp.(*kmsg.BrokerRegistrationResponse).BrokerEpoch)
			break
		}
		if host.Sleep(ctx, retry) != nil {
			return
		}
	}
	for shutdown := b.shutdown; ; {
		q := &kmsg.BrokerHeartbeatRequest{Version: 1, BrokerID: b.id, BrokerEpoch: b.epoch.Load(), CurrentMetadataOffset: b.c.mirror.next.Load() - 1, WantShutdown: shutdown == nil}
		sent, pause := time.Now(), retry
		if resp, err := l.call(ctx, q, b.c.heartbeatTimeout()); err == nil {
			if b.healthy.Load() {
				earlierAttempts := l.sent.Sub(sent)
				b.c.recordHeartbeat(earlierAttempts+l.roundTrip(), time.Since(sent))
			}
			switch r := resp.(*kmsg.BrokerHeartbeatResponse); {
			case r.ShouldShutdown:
				return
			case !r.IsFenced && !q.WantShutdown:
				pause = b.c.heartbeatInterval()
				if !b.healthy.Swap(true) { // real brokers do not start in the same instant
					pause = mathrand.N(pause)
				}
			}
		}
		select {
		case <-time.After(pause):
		case <-shutdown:
			b.healthy.Store(false)
			shutdown = nil
		case <-ctx.Done():
			return
		}
	}
}
