package differential

// This file offers the generated requests to the simulation, which sends them itself.

import (
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
)

// TokenSecret is the delegation.token.secret.key with which the requests of [Requests] can renew tokens.
const TokenSecret = tokenSecret

// Requests returns the requests of a step without sending them, for a simulation. m is the metadata below the offset
// next, and may be out of date.
func Requests(step Step, m *image.Image, next int64) (requests []kmsg.Request) {
	g := collector(step.Seed, m, next, &requests)
	for token := range m.Tokens() {
		g.episode.tokens = append(g.episode.tokens, token.TokenID)
	}
	slices.Sort(g.episode.tokens)
	kinds[step.Kind](g)
	return requests
}

// Heartbeats is like [Requests], for a heartbeat of each scripted broker that is not fenced.
func Heartbeats(m *image.Image, next int64) (requests []kmsg.Request) {
	g := collector(0, m, next, &requests)
	for _, id := range brokerIDs {
		if b := m.Brokers[id]; b != nil && !b.Fenced {
			g.direct(g.beat(id))
		}
	}
	return requests
}

func collector(seed uint64, m *image.Image, next int64, requests *[]kmsg.Request) *generator {
	return &generator{Rand: rand.New(rand.NewPCG(seed, 0)), Side: &Side{m: m, next: next}, collected: requests}
}

// Departures returns the requests after which no scripted node holds back an upgrade.
func Departures() (requests []kmsg.Request) {
	for _, id := range append([]int32{0}, brokerIDs...) {
		requests = append(requests, &kmsg.UnregisterBrokerRequest{BrokerID: id})
	}
	// An old metadata.version cannot unregister a controller, so it first registers with all features.
	return append(requests, new(generator).controllerRegistration(otherController), &kmsg.UnregisterControllerRequest{ControllerID: otherController})
}
