package controllers

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// The scripts send the requests of the differential test, most of them valid. Package decisions judges the responses,
// and the rules of quorate metadata check the log.

// mirrorID is the id with which the scripted brokers fetch the log.
const mirrorID = 11

func (k *Program) startScripts(r simcluster.Random) {
	c := k.c
	k.mirror = &mirror{c: c, image: image.New()}
	c.Go(k.follow)
	episode := differential.NewEpisode(differential.Profiles[0], c.Seed)
	c.Go(func() {
		for ; !c.Calm(); c.Sleep(r.UpTo(c.Unit / 2)) {
			if k.leader < 0 || k.mirror.next == 0 {
				continue
			}
			k.sendAll(differential.Requests(differential.Step{Kind: k.mirror.needs(), Seed: r.Uint64()}, k.mirror.image, k.mirror.next))
			for range simcluster.Pick(r, 0, 1, 1, 5) { // several at once fill the controller's pipeline
				step := differential.Step{Kind: episode[0].Kind, Seed: r.Uint64()}
				episode = append(episode[1:], step)
				c.Go(func() { k.sendAll(differential.Requests(step, k.mirror.image, k.mirror.next)) })
			}
		}
	})
	c.Go(func() {
		for ; !c.Calm(); c.Sleep(c.Unit) {
			k.sendAll(differential.Heartbeats(k.mirror.image, k.mirror.next))
		}
	})
}

func (k *Program) sendAll(requests []kmsg.Request) {
	for _, q := range requests {
		if k.quiet {
			return
		}
		if beat, ok := q.(*kmsg.BrokerHeartbeatRequest); ok && k.c.Now() < k.silentUntil[beat.BrokerID] {
			continue
		}
		if registration, ok := q.(*kmsg.BrokerRegistrationRequest); ok {
			if k.c.Node(int(registration.BrokerID)) != nil {
				continue // it would take the id of a node
			}
			for i, f := range registration.Features {
				if f.Name == metadata.VersionFeature { // Kafka's brokers lack the level for cluster ids
					registration.Features[i].MaxSupportedVersion = int16(metadata.ClusterIDVersion)
				}
			}
		}
		if _, err := k.ask(q); err == nil {
			k.c.Counts["checked: scripted request"]++
		}
	}
}
