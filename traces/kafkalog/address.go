package kafkalog

// This file finds the nodes that a log names only by their addresses.

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// resolveAddresses finds the nodes behind the bootstrap servers, which a log names only by address. A voter set has
// the addresses of voters. Any other address belongs to the node that sent the responses that came from it.
//
// A request to the sender itself or to a server without a log is dropped. The response of the latter can still name
// a leader.
func resolveAddresses(nodes map[int32]*node) {
	addresses := map[string]int32{}
	for _, id := range sorted(nodes) {
		maps.Copy(addresses, nodes[id].addresses)
	}
	guessAddresses(nodes, addresses)
	for _, n := range nodes {
		for _, s := range n.sent {
			if peer, known := addresses[s.env.address]; known && s.env.peer < 0 {
				s.env.peer = peer
			}
			if s.env.peer < 0 && s.answered && s.answer.Error == 0 { // only a leader answers so
				s.env.peer = s.answer.Leader
			}
		}
	}
	adoptArrivals(nodes)
	for id, n := range nodes {
		n.sent = slices.DeleteFunc(n.sent, func(s *sentRequest) bool {
			if s.env.peer >= 0 && s.env.peer != id {
				return false
			}
			s.event.void = true
			if s.handler != nil {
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
	// surplus counts the responses that were sent, less those that came from known addresses. unknown counts those
	// that came from each other address.
	surplus, unknown := map[exchange]int{}, map[string]map[exchange]int{}
	plain := func(x exchange, to int32) exchange { x.disks, x.to = [2]string{}, to; return x }
	for id, n := range nodes {
		for x, count := range n.ownFetches {
			surplus[plain(x, id)] += count
		}
		for _, r := range n.received {
			if r.done {
				surplus[plain(r.exchange(id), id)]++
			}
		}
		for _, s := range n.sent {
			peer, known := addresses[s.env.address]
			if s.env.peer >= 0 {
				peer, known = s.env.peer, true
			}
			if !known && s.answered && unknown[s.env.address] == nil {
				unknown[s.env.address] = map[exchange]int{}
			}
			if x := plain(s.exchange(id), peer); s.answered && known {
				surplus[x]--
			} else if s.answered {
				unknown[s.env.address][x]++
			}
		}
	}
	for len(unknown) > 0 {
		best, bestAddress, bestID := 0, "", int32(0)
		named := slices.Collect(maps.Values(addresses))
		for _, address := range slices.Sorted(maps.Keys(unknown)) {
			for _, id := range sorted(nodes) {
				const unexplained = 10 // the weight of a response that the node never sent
				score := 0
				for x, count := range unknown[address] {
					explained := min(count, max(surplus[plain(x, id)], 0))
					score += explained - unexplained*(count-explained)
				}
				score *= 2
				if !slices.Contains(named, id) && score > 0 {
					score++
				}
				if score > best {
					best, bestAddress, bestID = score, address, id
				}
			}
		}
		if best == 0 {
			return
		}
		for x, count := range unknown[bestAddress] {
			surplus[plain(x, bestID)] -= count
		}
		addresses[bestAddress] = bestID
		delete(unknown, bestAddress)
	}
}

// adoptArrivals gives unanswered requests to unknown addresses to the nodes that received such a request.
func adoptArrivals(nodes map[int32]*node) {
	sent, unplaced := map[content]bool{}, map[content][]*sentRequest{}
	for id, n := range nodes {
		for _, s := range n.sent {
			if c := s.env.content(id, max(s.env.peer, -1)); s.env.peer >= 0 {
				sent[c] = true
			} else if !s.answered {
				unplaced[c] = append(unplaced[c], s)
			}
		}
	}
	for _, id := range sorted(nodes) {
		for _, r := range nodes[id].received {
			if c, anywhere := r.env.content(r.env.peer, id), r.env.content(r.env.peer, -1); !sent[c] && len(unplaced[anywhere]) > 0 {
				unplaced[anywhere][0].env.peer, sent[c] = id, true
				unplaced[anywhere] = unplaced[anywhere][1:]
			}
		}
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
