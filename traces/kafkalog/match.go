package kafkalog

// This file pairs each received request with a sent one, since Kafka's logs do not link them.

import "github.com/quorate/quorate/traces/event"

// content is the part of a request that is compared when pairing. Requests with equal content differ only in their
// order.
type content struct {
	from, to         int32
	kind             string
	preVote          bool
	epoch, lastEpoch int32
	offset, position int64
	disks            [2]string
}

func (e *envelope) content(from, to int32) content {
	m := &e.msg
	return content{from, to, m.Kind, m.PreVote, m.Epoch, m.LastEpoch + m.Snapshot.Epoch, m.Offset + m.Snapshot.End, m.Position, e.disks}
}

// match pairs each received request with a sent request, and gives the events of the request and its response the
// same connection and correlation id. In Kafka's simulation, both sides log the same correlation id. Otherwise
// requests with equal content are paired in order. If a node received exactly as many requests as the sender got
// responses, and those agree, there is only one pairing. If not, timestamps decide which of the unanswered requests arrived.
// Timestamps never decide the order of events, and [repair] corrects pairs that contradict that order.
//
// It returns an error for each position at which the rest of a log is ignored.
func match(nodes map[int32]*node) []error {
	sent := map[content][]*sentRequest{}
	for _, n := range nodes {
		for _, s := range n.sent {
			c := s.env.content(n.id, s.env.peer)
			sent[c] = append(sent[c], s)
		}
	}
	got := map[content][]*request{}
	var order []content // in the order of first receipt, for determinism
	for _, id := range sorted(nodes) {
		for _, r := range nodes[id].received {
			c := r.env.content(r.env.peer, id)
			if got[c] == nil {
				order = append(order, c)
			}
			got[c] = append(got[c], r)
		}
	}
	clocks := skews{}
	if sharedIDs(order, got, sent) {
		for _, c := range order {
			pairByID(got[c], sent[c])
			if len(sent[c]) > 0 { // the nodes of a simulation share a clock
				clocks[link{c.from, c.to}], clocks[link{c.to, c.from}] = skew{}, skew{}
			}
		}
	} else {
		clocks = pairInOrder(order, got, sent)
	}
	repairPairs(nodes)
	for _, n := range nodes {
		for _, s := range n.sent {
			conn := event.Conn{From: n.replica(s.inc), To: s.env.peer, Inc: s.inc, N: 1}
			if s.arrived {
				conn.To = s.reached
			}
			s.event.Send[0].Conn = conn
		}
	}
	unlogged := findUnlogged(nodes, clocks, order, got)
	strange := int32(0)
	for _, c := range order {
		for _, r := range got[c] {
			if r.sent != nil {
				name(r, r.sent.event.Send[0].Conn, r.sent.env.corr)
			} else if r.events[0].Recv.Conn == (event.Conn{}) { // no log shows the request being sent
				strange++
				name(r, event.Conn{From: c.from, To: nodes[c.to].replica(r.inc), Inc: 1, N: 2}, strange)
			}
		}
	}
	for _, n := range nodes {
		for _, s := range n.sent {
			if request := &s.event.Send[0]; s.handler != nil {
				if s.received != nil {
					request = s.received.events[0].Recv
				}
				s.handler.Recv.Conn, s.handler.Recv.Correlation = request.Conn, request.Correlation
			}
		}
	}
	return trimEnds(nodes, unlogged)
}

// sharedIDs reports whether requests have the same correlation id at both ends. That is assumed if every request
// from a node with a log was sent and received with the same id.
func sharedIDs(order []content, got map[content][]*request, sent map[content][]*sentRequest) bool {
	for _, c := range order {
		ids := map[int32]bool{}
		for _, s := range sent[c] {
			ids[s.env.corr] = true
		}
		for _, r := range got[c] {
			if len(ids) > 0 && !ids[r.env.corr] {
				return false
			}
		}
	}
	return true
}

func pairByID(received []*request, sent []*sentRequest) {
	byID := map[int32][]*sentRequest{}
	for _, s := range sent {
		byID[s.env.corr] = append(byID[s.env.corr], s)
	}
	for _, r := range received {
		if same := byID[r.env.corr]; len(same) > 0 {
			same[0].received, byID[r.env.corr] = r, same[1:]
		}
	}
}

// answeredBy reports whether m is the response that was sent.
func (r *request) answeredBy(m event.Message) bool {
	return answerOf(&r.answers[0].Send[0]) == answerOf(&m)
}

// name sets the connection and correlation id in all events that handle a request, and in its response.
func name(r *request, conn event.Conn, corr int32) {
	for _, e := range r.events {
		e.Recv.Conn, e.Recv.Correlation = conn, corr
	}
	for _, e := range r.answers {
		e.Send[0].Conn, e.Send[0].Correlation = conn, corr
	}
}
