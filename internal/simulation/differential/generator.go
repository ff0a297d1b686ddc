package differential

// This file lists the kinds of steps, and has what their generators share: random choices, the ways to send a request, and
// the names and ids of things that usually exist.

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
)

// kinds maps each kind of step to the function that generates it.
var kinds = map[string]func(*generator){
	"enableFeatures": (*generator).enableFeatures, "updateFeatures": (*generator).updateFeatures, "controller": (*generator).controller,
	"upgrade": (*generator).upgrade, "quorum": (*generator).quorum, "envelope": (*generator).envelope,

	"vote": (*generator).vote, "beginEpoch": (*generator).beginEpoch, "endEpoch": (*generator).endEpoch, "fetch": (*generator).fetch,
	"fetchSnapshot": (*generator).fetchSnapshot, "updateVoter": (*generator).updateVoter,

	"startBroker": (*generator).startBroker, "register": (*generator).register, "heartbeat": (*generator).heartbeat,
	"unregister": (*generator).unregister, "producerIDs": (*generator).producerIDs, "alterPartition": (*generator).alterPartition,
	"assignDirectories": (*generator).assignDirectories,

	"createTopic": (*generator).createTopic, "createTopics": (*generator).createTopics, "deleteTopics": (*generator).deleteTopics,
	"createPartitions": (*generator).createPartitions, "elect": (*generator).elect, "reassign": (*generator).reassign,
	"listReassignments": (*generator).listReassignments,

	"alterConfigs": (*generator).alterConfigs, "replaceConfigs": (*generator).replaceConfigs, "describeConfigs": (*generator).describeConfigs,
	"tuneElections": (*generator).tuneElections,

	"grant": (*generator).grant, "acls": (*generator).acls, "quotas": (*generator).quotas, "limitMutations": (*generator).limitMutations,
	"credentials": (*generator).credentials, "tokens": (*generator).tokens,
}

// subjects groups the kinds. A kind that is repeated is more likely.
var subjects = [][]string{
	{"startBroker", "register", "heartbeat", "heartbeat", "unregister", "producerIDs", "updateFeatures", "controller", "quorum", "envelope"},
	{"heartbeat", "heartbeat", "heartbeat", "startBroker", "alterPartition", "alterPartition", "alterPartition", "assignDirectories", "elect", "reassign", "reassign", "listReassignments", "tuneElections"},
	{"createTopic", "createTopics", "createTopics", "deleteTopics", "createPartitions"},
	{"alterConfigs", "alterConfigs", "alterConfigs", "alterConfigs", "replaceConfigs", "describeConfigs"},
	{"grant", "acls", "acls", "quotas", "credentials", "tokens", "tokens"},
}

// generator builds and sends the requests of one step. Its choices depend only on its seed and on metadata that
// is equal on both sides.
type generator struct {
	*rand.Rand
	*Side
	outcomes  []Outcome
	collected *[]kmsg.Request // if not nil, requests are added here and not sent
	intended  string          // reason for an intended difference in the next request
	tolerated string          // the same, for a request that is never skipped
}

func oneOf[T any](g *generator, of ...T) T { return of[g.IntN(len(of))] }

// rarely returns true once in n times.
func (g *generator) rarely(n int) bool { return g.IntN(n) == 0 }

// mostly usually returns usual, and occasionally one of others.
func mostly[T any](g *generator, usual T, others ...T) T {
	if other := oneOf(g, others...); g.rarely(10) {
		return other
	}
	return usual
}

// some usually returns one element, and occasionally none or several.
func some[T any](g *generator, element func() T) (all []T) {
	for range oneOf(g, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 3, 0) {
		all = append(all, element())
	}
	return all
}

// maybe returns a string or nil.
func (g *generator) maybe(text string) *string { return oneOf(g, nil, &text) }

// version returns one of an API's versions, with a preference for the newest.
func (g *generator) version(oldest, newest int16) int16 {
	return oneOf(g, newest, oldest+int16(g.IntN(int(newest-oldest)+1)))
}

// diverges marks the next request as an intended difference if condition is true.
func (g *generator) diverges(reason string, condition bool) {
	if condition {
		g.intended = reason
	}
}

// send sends a request. It skips most requests with an intended difference, because such a difference often ends
// the comparison.
func (g *generator) send(c call) {
	if g.collected != nil {
		*g.collected = append(*g.collected, c.request())
		return
	}
	c.intended, g.intended = g.intended, ""
	if c.intended != "" && (!g.rarely(5) || g.profile.Upgrades) {
		g.tolerated = ""
		return
	}
	c.intended, g.tolerated = cmp.Or(c.intended, g.tolerated), ""
	g.outcomes = append(g.outcomes, g.observe(c))
}

// direct sends a request as a broker or a tool with --bootstrap-controller does.
func (g *generator) direct(q kmsg.Request) { g.send(call{q: q}) }

// client returns a client's call, which is usually forwarded by a broker.
func (g *generator) client(q kmsg.Request) call {
	c := call{q: q, user: oneOf(g, "", "", "ANONYMOUS", "alice", "alice", "bob"), host: oneOf(g, "10.0.0.1", "10.0.0.3", "10.0.0.4", "::1")}
	if c.user != "" { // Kafka stops reading from a direct client that exceeds its quota
		c.clientID = g.limitedClient()
	}
	for a := range g.m.ACLs() {
		g.diverges(hostSpelling, c.user != "" && c.host == "::1" && a.Host == c.host)
	}
	return c
}

// limitedClient returns a client id whose quota no earlier episode has used.
func (g *generator) limitedClient() string {
	id := fmt.Sprint("client-", g.episode.number)
	g.label(id, "client")
	return id
}

func (g *generator) ask(q kmsg.Request) { g.send(g.client(q)) }

const timeout = 60_000

// brokerIDs are the ids of the scripted brokers.
var brokerIDs = []int32{11, 12, 13, 14, 15}

func active(b *image.Broker) bool { return b != nil && !b.Fenced && !b.InControlledShutdown }

// brokers returns the ids of the registered brokers.
func (g *generator) brokers() []int32 { return slices.Sorted(maps.Keys(g.m.Brokers)) }

// broker returns a broker id, usually that of a registered broker.
func (g *generator) broker() int32 {
	if all := g.brokers(); len(all) > 0 {
		return mostly(g, oneOf(g, all...), 11, 15, 99, -1)
	}
	return oneOf(g, brokerIDs...)
}

// epoch returns a broker epoch, usually the broker's current one.
func (g *generator) epoch(id int32) int64 {
	epoch := int64(1 << 40)
	if b := g.m.Brokers[id]; b != nil {
		epoch = b.BrokerEpoch
	}
	return mostly(g, epoch, epoch, -1, 1<<40)
}

// topics returns the names of all topics.
func (g *generator) topics() (all []string) {
	for t := range g.m.Topics() {
		all = append(all, t.Name)
	}
	slices.Sort(all)
	return all
}

// newName returns a topic name from a set small enough that requests collide.
func (g *generator) newName() string {
	return mostly(g, oneOf(g, "a", "ab", "abc", "b", "c.d", "c_d"),
		"", ".", "..", "...", "a b", "a/b", "é", " a", "A", "__cluster_metadata", "__consumer_offsets", strings.Repeat("x", 249), strings.Repeat("x", 250))
}

// topic returns a topic name, usually that of an existing topic.
func (g *generator) topic() string {
	if all := g.topics(); len(all) > 0 {
		return mostly(g, oneOf(g, all...), g.newName())
	}
	return g.newName()
}

// topicID returns the id of a topic, or an unknown id if there is no such topic.
func (g *generator) topicID(name string) records.UUID {
	unknown := oneOf(g, records.UUID{}, records.UUID{15: 1}, records.UUID{7})
	if t := g.m.Topic(name); t != nil {
		return t.TopicID
	}
	return unknown
}

// partition returns a partition number, usually that of an existing partition, and the partition's record if it
// exists.
func (g *generator) partition(topic string) (int32, *records.PartitionRecord) {
	id, count := g.topicID(topic), int32(0)
	for range g.m.PartitionsOf(id) {
		count++
	}
	n := mostly(g, g.Int32N(max(1, count)), 0, count, -1)
	return n, g.m.Partition(id, n)
}

// replicas usually returns n distinct registered brokers, or all of them if there are fewer.
func (g *generator) replicas(n int) []int32 {
	all := g.brokers()
	g.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	all = slices.Clip(all[:min(n, len(all))])
	return mostly(g, append([]int32{}, all...), append(all, g.broker()), append(all, 99), []int32{})
}

// repeats reports whether a key was seen before, and remembers it.
func repeats(seen map[string]bool, key ...any) bool {
	text := fmt.Sprintln(key...)
	defer func() { seen[text] = true }()
	return seen[text]
}
