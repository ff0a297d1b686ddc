package doctor

// This file finds the connections to controllers that keep failing, and the end that is at fault.

import (
	"maps"
	"net"
	"slices"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var _ = register(check{order: 210, run: (*checker).brokenLinks})

// brokenLinks reports connections to controllers that keep failing, although nothing shows that the peer is down. The
// peer is at fault if several nodes miss it, or if nothing shows that it runs.
func (c *checker) brokenLinks() {
	byPeer := map[int32][]*timeline.Symptom{}
	for _, s := range c.symptoms(func(s *timeline.Symptom) bool { return s.Kind == timeline.Unreachable }) {
		host, _ := s.Address()
		needed := c.failing[s.Node] && (host != "" || s.Count > 1) && (c.down[s.Node] || c.excerpt() || c.lasts(s))
		// A request that times out is harmless as long as both nodes keep their roles.
		slow := host == "" && c.leader >= 0 && c.follows(s.Node) && c.follows(s.Peer)
		healed := slow || c.asked && c.well(s.Node) && (s.Peer < 0 || c.well(s.Peer))
		if !c.down[s.Peer] && !c.restarting[s.Peer] && !healed && (needed || c.lasts(s) && s.Peer >= 0 && !c.down[s.Node] && !c.stopped(s.Node)) {
			byPeer[s.Peer] = append(byPeer[s.Peer], s)
		}
	}
	for _, peer := range slices.Sorted(maps.Keys(byPeer)) {
		list := byPeer[peer]
		var from []int32
		var all []evidence
		var host, port string
		cause := diagnosis.Unreachable
		for _, s := range list {
			if !slices.Contains(from, s.Node) {
				from, all = append(from, s.Node), append(all, s.Evidence())
			}
			if host == "" {
				host, port = s.Address()
			}
			if s.Cause == diagnosis.UnknownHost {
				cause = s.Cause
			}
		}
		slices.Sort(from)
		summary := diagnosis.Nodes(from...) + " cannot reach " + map[bool]string{true: diagnosis.Nodes(peer), false: "a controller"}[peer >= 0]
		if host != "" {
			summary += " at " + net.JoinHostPort(host, port)
		}
		if cause == diagnosis.UnknownHost {
			summary += ", because that name does not resolve"
		}
		blamed := one(peer)
		if p := c.nodes[peer]; len(from) == 1 && (peer < 0 || c.failing[from[0]] && p != nil && (p.log != nil || p.fetches)) {
			blamed = from
		}
		c.enter(cause, from)
		f := c.failsBecause(cause, blamed, summary, all...)
		f.Fill("HOST", host)
		f.Fill("PORT", port)
	}
}

// follows reports whether no property fails for a node, and its log ends with the current leader.
func (c *checker) follows(id int32) bool {
	n := c.nodes[id]
	return n != nil && n.log != nil && !c.failing[id] && (n.log.Leader == c.leader || c.well(id))
}

func (c *checker) stopped(id int32) bool {
	n := c.nodes[id]
	return n != nil && n.log != nil && n.log.Stopped
}
