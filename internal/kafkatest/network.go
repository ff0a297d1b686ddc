package kafkatest

// This file carries the messages between the nodes of a run.

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/kafkatest/judge"
	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/kafka/records"
)

// As in Kafka's NetworkClient, a connection carries one request at a time, and a request that gets no response
// within the timeout fails with BROKER_NOT_AVAILABLE.
const (
	requestTimeout = 2000
	calmLatency    = 10
	slowLatency    = 2500
	// A repeated request takes longer each time, up to 2^maxBackoff ms. Otherwise most steps of a run would be retries
	// that change nothing.
	maxBackoff = 9
	// slowestChunk bounds the delay of a chunk of a snapshot, so that each arrives within the timeouts.
	slowestChunk = 1400

	unknownServerError = -1
	brokerNotAvailable = 8
	unsupportedVersion = 35
)

// network holds the links, and the messages in flight.
type network struct {
	links     [maxNodes][maxNodes]link
	packets   []*packet   // in the order in which they were sent
	exchanges []*exchange // those that the requester still waits for
	// deliveries numbers the delivered requests.
	deliveries int32
	// lastReply is the latest response to an operator.
	lastReply []byte

	// unqueued gives each request a connection of its own, as if the previous one had timed out.
	unqueued bool

	latency, slowPercent, lossPercent, duplicatePercent int
}

type linkState uint8

const (
	open linkState = iota
	cut            // messages are lost
	held           // messages wait
)

// link is one direction between two nodes.
type link struct {
	state  linkState
	random *rand.Rand
	// last is the latest request, and its repetition takes up to 2^backoff ms longer.
	last    []byte
	backoff int
}

// exchange is a request, from its sending until the requester has a response or a failure.
type exchange struct {
	from, to                      *node
	correlation, connection, port int32
	api, version                  int16
	body                          []byte
	message                       *judge.Message
	// deadline is math.MaxInt64 while the request waits for its connection.
	deadline int64
	finished bool
}

// packet is a request, a response or a failure in flight.
type packet struct {
	*exchange
	from, to *node
	starts   int64 // of the receiver, which must still be the same process
	due      int64
	request  bool
	// A response has a body, or else an error.
	response  []byte
	errorCode int16
	answer    *judge.Message
}

func newNetwork(setup Setup) network {
	n := network{latency: calmLatency}
	for from := range setup.nodes() {
		for to := range setup.nodes() {
			n.links[from][to].random = random(setup, 1<<40|uint64(from<<8|to))
		}
	}
	return n
}

func (c *cluster) link(from, to *node) *link { return &c.links[from.Node-1][to.Node-1] }

// isolate cuts all links between a group and the other nodes.
func (c *cluster) isolate(group []*node) {
	for _, inside := range group {
		for _, n := range c.nodes {
			if !slices.Contains(group, n) {
				c.link(inside, n).state, c.link(n, inside).state = cut, cut
			}
		}
	}
}

// heal opens all links, and resumes all nodes and state machines.
func (c *cluster) heal() {
	for _, from := range c.nodes {
		from.paused = false
		if from.stalled {
			c.stall(from, false)
		}
		for _, to := range c.nodes {
			c.link(from, to).state = open
		}
	}
}

func (c *cluster) send(n *node, e *peer.Effect, m *judge.Message) {
	x := &exchange{
		from: n, to: c.nodes[e.To-1], correlation: e.ID, connection: e.Connection, port: e.Port,
		api: e.API, version: e.Version, body: e.Body, message: m, deadline: math.MaxInt64,
	}
	if !n.isKafka() { // our replica closes the connection of a request that it has abandoned
		c.exchanges = slices.DeleteFunc(c.exchanges, func(o *exchange) bool {
			o.finished = o.from == n && o.connection == x.connection
			return o.finished
		})
	}
	c.exchanges = append(c.exchanges, x)
	if c.unqueued {
		x.connection = x.correlation
	}
	c.useConnection(n, x.connection)
}

// useConnection sends the first request that waits for a connection, unless another is in flight.
func (c *cluster) useConnection(n *node, connection int32) {
	i := slices.IndexFunc(c.exchanges, func(x *exchange) bool { return x.from == n && x.connection == connection })
	if i >= 0 && c.exchanges[i].deadline == math.MaxInt64 {
		x := c.exchanges[i]
		x.deadline = c.now + requestTimeout
		c.post(packet{exchange: x, from: x.from, to: x.to, request: true})
	}
}

func (c *cluster) reply(n *node, e *peer.Effect, m *judge.Message) {
	x := n.requests[e.ID]
	delete(n.requests, e.ID)
	switch {
	case x == nil: // an operator's request
		c.lastReply = e.Body
	case e.Body == nil:
		c.refuse(x, unknownServerError)
	default:
		c.post(packet{exchange: x, from: x.to, to: x.from, response: e.Body, answer: m})
	}
}

func (c *cluster) refuse(x *exchange, code int16) {
	c.post(packet{exchange: x, from: x.to, to: x.from, errorCode: code})
}

func (c *cluster) post(p packet) {
	link := c.link(p.from, p.to)
	random, copies, latency := link.random, 1, c.latency
	if p.request {
		link.backoff, link.last = min(link.backoff+3, maxBackoff)*count(bytes.Equal(link.last, p.body)), p.body
		latency += 1<<link.backoff - 1
	}
	if random.IntN(100) < c.slowPercent {
		latency = slowLatency
	}
	if luck := random.IntN(100); luck < c.lossPercent {
		copies = 0
	} else if p.request && luck >= 100-c.duplicatePercent {
		copies = 2
	}
	body := p.response
	if p.request {
		body = p.body
	}
	c.digest.Write(binary.AppendVarint(nil, c.now<<8|int64(p.from.Node<<4|p.to.Node)))
	c.digest.Write(body)
	var throttled int64
	if p.api == peer.FetchSnapshot && p.response != nil {
		throttled = p.to.chunkDelay
	}
	for range copies {
		p := p
		p.starts, p.due = p.to.starts, c.now+throttled+1+int64(random.IntN(latency))
		c.packets, latency = append(c.packets, &p), slowLatency
	}
}

func (c *cluster) drop(p *packet) {
	c.packets = slices.DeleteFunc(c.packets, func(o *packet) bool { return o == p })
}

func (c *cluster) duplicate(p *packet) { c.post(*p) }

// reset loses a message and closes its connection.
func (c *cluster) reset(p *packet) {
	c.drop(p)
	c.refuse(p.exchange, brokerNotAvailable)
}

func (c *cluster) deliver(p *packet) {
	if p.to.paused {
		return
	}
	c.drop(p)
	switch {
	case !p.request && p.response == nil:
		c.finish(p.exchange, &peer.Call{Op: peer.Failure, Error: p.errorCode}, nil)
	case !p.request:
		if p.to.corruptNext && p.api == peer.Fetch && !p.finished {
			p.to.corruptNext = !c.corrupt(p)
		}
		c.finish(p.exchange, &peer.Call{Op: peer.Response, Body: p.response}, p.answer)
	case !p.to.up() || p.to.starts != p.starts || int(p.port) != p.to.port():
		c.refuse(p.exchange, brokerNotAvailable)
	case p.body == nil:
		c.refuse(p.exchange, unsupportedVersion)
	case p.api == peer.APIVersions: // the server around the Raft client answers this
		response := kmsg.NewPtrApiVersionsResponse()
		response.Version = p.version
		response.SupportedFeatures = []kmsg.ApiVersionsResponseSupportedFeature{{Name: "kraft.version", MaxVersion: 1}}
		c.post(packet{exchange: p.exchange, from: p.to, to: p.from, response: response.AppendTo(nil)})
	default:
		c.deliveries++
		p.to.requests[c.deliveries] = p.exchange
		p.to.watch.heard[p.from.Node-1] = c.now
		c.call(p.to, &peer.Call{Op: peer.Request, ID: c.deliveries, API: p.api, Version: p.version, Body: p.body}, p.message)
	}
}

// corrupt changes a bit in the first batch of a Fetch response, and reports whether it has one. Kafka's leader can send
// such bytes if it truncates its log while the response is in the socket.
func (c *cluster) corrupt(p *packet) bool {
	p.response = slices.Clone(p.response)
	response := kmsg.FetchResponse{Version: p.version}
	if response.ReadFrom(p.response) != nil || p.answer == nil {
		return false
	}
	batches := response.Topics[0].Partitions[0].RecordBatches // a part of p.response
	_, rest, err := records.CutBatch(batches)
	if err != nil {
		return false
	}
	batches[len(batches)-len(rest)-1] ^= 1
	p.answer = p.answer.WithoutRecords()
	return true
}

// finish gives a requester its response or failure, unless it already has one.
func (c *cluster) finish(x *exchange, call *peer.Call, m *judge.Message) {
	if x.finished {
		return
	}
	x.finished, call.ID, call.API = true, x.correlation, x.api
	c.exchanges = slices.DeleteFunc(c.exchanges, func(o *exchange) bool { return o == x })
	c.useConnection(x.from, x.connection)
	c.call(x.from, call, m)
}

// disconnect closes the connections of a process that has ended.
func (c *cluster) disconnect(n *node) {
	c.exchanges = slices.DeleteFunc(c.exchanges, func(x *exchange) bool {
		x.finished = x.from == n
		return x.finished
	})
	unanswered := map[*exchange]bool{}
	for _, x := range n.requests {
		unanswered[x] = true
	}
	for _, x := range c.exchanges {
		if unanswered[x] {
			c.refuse(x, brokerNotAvailable)
		}
	}
}
