package kafkalog

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// resolveAddresses finds the nodes behind the bootstrap servers, which a log names only by address. A voter set has
// the addresses of voters. Any other address belongs to the node that received the most requests that were sent to
// it, and that no other request explains.
//
// A request to the sender itself or to a server without a log is dropped. The response of the latter can still name
// a leader.
func resolveAddresses(nodes map[int32]*node) {
	addresses := map[string]int32{}
	for _, id := range sorted(nodes) {
		maps.Copy(addresses, nodes[id].addresses)
	}
	guessAddresses(nodes, addresses)
	for id, n := range nodes {
		n.sent = slices.DeleteFunc(n.sent, func(s *sentRequest) bool {
			if peer, known := addresses[s.env.address]; known && s.env.peer < 0 {
				s.env.peer = peer
			}
			if s.env.peer < 0 && s.answered && s.answer.Error == 0 { // only a leader answers so
				s.env.peer = s.answer.Leader
			}
			if s.env.peer >= 0 && s.env.peer != id {
				return false
			}
			if s.event.void = true; s.handler != nil {
				s.handler.void = s.env.peer == id
				s.handler.namesLeader(id)
			}
			return true
		})
		n.dropVoid()
	}
}

// guessAddresses adds the addresses that no log names. It assigns the one with the best evidence first.
func guessAddresses(nodes map[int32]*node, addresses map[string]int32) {
	// surplus counts the requests that arrived, less those that were answered from known addresses.
	surplus := map[content]int{}
	plain := func(c content) content { c.disks = [2]string{}; return c }
	type tally struct{ sent, answered int }
	unknown := map[string]map[content]tally{}
	for id, n := range nodes {
		for c, count := range n.ownFetches {
			surplus[plain(c)] += count
		}
		for _, r := range n.received {
			surplus[plain(r.env.content(r.env.peer, id))]++
		}
		for _, s := range n.sent {
			peer, known := addresses[s.env.address]
			if s.env.peer >= 0 {
				peer, known = s.env.peer, true
			}
			c := plain(s.env.content(id, peer))
			if !known && unknown[s.env.address] == nil {
				unknown[s.env.address] = map[content]tally{}
			}
			switch t := unknown[s.env.address][c]; {
			case known && s.answered:
				surplus[c]--
			case known:
			case s.answered:
				unknown[s.env.address][c] = tally{t.sent + 1, t.answered + 1}
			default:
				unknown[s.env.address][c] = tally{t.sent + 1, t.answered}
			}
		}
	}
	for len(unknown) > 0 {
		best, bestAddress, bestID := 0, "", int32(0)
		for _, address := range slices.Sorted(maps.Keys(unknown)) {
			for _, id := range sorted(nodes) {
				score := 0
				for c, t := range unknown[address] {
					const unexplained = 10 // the weight of a response to a request that never arrived
					c.to = id
					score += min(t.sent, max(surplus[c], 0)) - unexplained*max(t.answered-max(surplus[c], 0), 0)
				}
				if score > best {
					best, bestAddress, bestID = score, address, id
				}
			}
		}
		if best == 0 {
			return
		}
		for c, t := range unknown[bestAddress] {
			c.to = bestID
			surplus[c] -= t.answered
		}
		addresses[bestAddress] = bestID
		delete(unknown, bestAddress)
	}
}

// namesLeader turns the event into one that only learns an epoch and a leader from a response.
func (e *recorded) namesLeader(node int32) {
	m := e.Recv
	e.Action, e.Recv = "", &event.Message{
		Conn: event.Conn{From: node, To: -1}, Correlation: m.Correlation, Response: true, External: true,
		Kind: m.Kind, Epoch: m.Epoch, Leader: m.Leader, Error: m.Error,
	}
}
