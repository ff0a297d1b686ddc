package kafkalog

import "github.com/quorate/quorate/traces/event"

// content is the part of a request that is compared when pairing. Requests with equal content differ only in their
// order.
type content struct {
	from, to         int32
	kind             string
	preVote          bool
	epoch, lastEpoch int32
	offset           int64
}

func contentOf(from, to int32, m *event.Message) content {
	return content{from, to, m.Kind, m.PreVote, m.Epoch, m.LastEpoch, m.Offset}
}

// match pairs each received request with a sent request, and gives the events of the request and its response the
// same connection and correlation id. In Kafka's simulation, both sides log the same correlation id. Otherwise
// requests with equal content are paired in order. If a node received exactly as many requests as the sender got
// responses, there is only one pairing. If not, timestamps decide which of the unanswered requests arrived.
// Timestamps never decide the order of events.
//
// It returns an error for each position at which the rest of a log is ignored.
func match(nodes map[int32]*node) []error {
	sent := map[content][]*sentRequest{}
	for _, n := range nodes {
		for _, s := range n.sent {
			c := contentOf(n.id, s.env.peer, &s.env.msg)
			sent[c] = append(sent[c], s)
		}
	}
	got := map[content][]*request{}
	var order []content // in the order of first receipt, for determinism
	for _, id := range sorted(nodes) {
		for _, r := range nodes[id].received {
			c := contentOf(r.env.peer, id, &r.env.msg)
			if got[c] == nil {
				order = append(order, c)
			}
			got[c] = append(got[c], r)
		}
	}
	var clocks skews
	if sharedIDs(order, got, sent) {
		for _, c := range order {
			pairByID(got[c], sent[c])
		}
	} else {
		clocks = pairInOrder(order, got, sent)
	}
	unlogged := findUnlogged(nodes, clocks, order, got, sent)
	strange := int32(0)
	for _, c := range order {
		for _, s := range sent[c] {
			if s.received != nil {
				name(s.received, s.event.Send[0].Conn, s.env.corr)
			}
		}
		for _, r := range got[c] {
			if r.events[0].Recv.Conn == (event.Conn{}) { // no log shows the request being sent
				strange++
				name(r, event.Conn{From: c.from, To: c.to, Inc: 1, N: 2}, strange)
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
	was := r.answers[0].Send[0]
	return was.Error == m.Error && was.Epoch == m.Epoch && was.Leader == m.Leader && was.Granted == m.Granted &&
		was.HighWatermark == m.HighWatermark && was.Bytes == m.Bytes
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
