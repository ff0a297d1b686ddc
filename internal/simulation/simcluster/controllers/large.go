package controllers

// This file sends requests whose sizes lie near the limits of a run.

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

const (
	// maxValue is a little below the limit of one configuration's value.
	maxValue = 32_000
	// largeResources bounds the values that the metadata holds, and so the size of a snapshot.
	largeResources = 32
	// widePartitions is more than the records that may share a batch with another decision.
	widePartitions = 1100
	// burstWrites is the number of writes in a burst.
	burstWrites = 24
)

// drawSizes draws the sizes of responses, and in a run with large values those of segments.
func (k *Program) drawSizes(r simcluster.Random) {
	s := k.settings
	s["controller.quorum.fetch.max.bytes"] = k.c.DrawLimit(r, 1<<10, 1<<20, 1<<20)
	if !k.c.Large {
		return
	}
	logBytes := k.c.DrawLimit(r, 256<<10, 1<<20)
	s["metadata.log.max.record.bytes.between.snapshots"], s["internal.metadata.log.segment.bytes"] = logBytes, logBytes
	s["metadata.max.retention.bytes"] = 2 * logBytes
	s["controller.quorum.fetch.snapshot.max.bytes"] = k.c.DrawLimit(r, 100<<10, 1<<20)
}

// writeLarge sends large requests until the faults end. Now and then it creates a wide topic, and soon deletes it.
func (k *Program) writeLarge(r simcluster.Random) {
	c := k.c
	for round := 0; !c.Calm(); c.Sleep(r.UpTo(c.Unit)) {
		if k.quiet || k.leader < 0 {
			continue
		}
		if size := c.LargeSize(r, wire.MaxRequest-4<<10); size > 0 {
			k.ask(largeConfigs(r, size, largeResources)) // the nodes' states are compared
		}
		round++
		switch round % 30 {
		case 10:
			wide := kmsg.CreateTopicsRequestTopic{Topic: "wide", NumPartitions: widePartitions, ReplicationFactor: 1}
			k.ask(&kmsg.CreateTopicsRequest{TimeoutMillis: int32(c.Unit.Milliseconds()), Topics: []kmsg.CreateTopicsRequestTopic{wide}})
		case 13:
			k.ask(&kmsg.DeleteTopicsRequest{Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("wide")}}})
		}
	}
}

// writeBesideLimits sends the requests whose sizes lie beside the drawn limits.
func (k *Program) writeBesideLimits(r simcluster.Random) {
	for c := k.c; !c.Calm(); c.Sleep(c.Unit / 2) {
		if k.quiet || k.leader < 0 {
			continue
		}
		if size := c.SizeBesideLimit(r); size > 0 {
			k.ask(largeConfigs(r, size, 1+size/maxValue)) // the nodes' states are compared
		}
	}
}

// largeConfigs returns a request whose values have some size in all, as far as the first few resources hold it.
func largeConfigs(r simcluster.Random, size, resources int) kmsg.Request {
	q := new(kmsg.IncrementalAlterConfigsRequest)
	for _, resource := range r.Perm(min(resources, largeResources)) {
		if size <= 0 {
			break
		}
		value := fmt.Sprintf("m%x", r.Uint64())
		value += strings.Repeat("x", max(0, min(size, maxValue)-len(value)))
		size -= len(value)
		one := SetConfig(kmsg.ConfigResourceTypeClientMetrics, fmt.Sprint("large-", resource), "metrics", value)
		q.Resources = append(q.Resources, one.Resources...)
	}
	return q
}

// burst makes many writes within the time of a few commits.
func (k *Program) burst(r simcluster.Random, _ *simcluster.Node) {
	for i := range burstWrites {
		wait := r.UpTo(k.c.Unit / 10)
		k.c.Go(func() {
			k.c.Sleep(wait)
			k.write(registerClients, i%registerCount) // the history has the outcome
		})
	}
}
