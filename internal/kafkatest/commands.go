package kafkatest

// This file defines the commands of a script.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/kafkatest/peer"
)

// commandKind declares a command. Parameters named NODE are passed as nodes, and the others as numbers.
type commandKind struct {
	parameters string
	run        func(c *cluster, nodes []*node, numbers []int)
}

// commands has the commands of a script. docs/test-kafka.md describes them.
var commands = map[string]commandKind{
	// Time.
	"run":     {"MS", func(c *cluster, _ []*node, ms []int) { c.runUntil(int64(ms[0]), nil) }},
	"elect":   {"", whole((*cluster).elect)},
	"catchup": {"", whole((*cluster).catchUp)},
	"settle":  {"[NODE]", func(c *cluster, lost []*node, _ []int) { c.settle(lost) }},
	"show":    {"", whole((*cluster).show)},
	"tick": {"NODE MS", func(c *cluster, n []*node, ms []int) {
		n[0].skew += int64(ms[0])
		c.command(n[0], peer.Call{Op: peer.Poll})
	}},

	// The network.
	"latency":  {"MS SLOW_PERCENT", func(c *cluster, _ []*node, x []int) { c.latency, c.slowPercent = max(x[0], 1), x[1] }},
	"loss":     {"LOST_PERCENT DUPLICATED_PERCENT", func(c *cluster, _ []*node, x []int) { c.lossPercent, c.duplicatePercent = x[0], x[1] }},
	"throttle": {"NODE MS", func(_ *cluster, n []*node, ms []int) { n[0].chunkDelay = int64(min(ms[0], slowestChunk)) }},
	"cut":      {"NODE NODE", func(c *cluster, n []*node, _ []int) { c.link(n[0], n[1]).state = cut }},
	"hold":     {"NODE NODE", func(c *cluster, n []*node, _ []int) { c.link(n[0], n[1]).state = held }},
	"isolate":  {"NODE...", func(c *cluster, n []*node, _ []int) { c.isolate(n) }},
	"corrupt":  {"NODE", one(func(_ *cluster, n *node) { n.corruptNext = n.up() })},
	"heal":     {"", whole((*cluster).heal)},
	"deliver":  {"NODE NODE", oldest((*cluster).deliver)},
	"drop":     {"NODE NODE", oldest((*cluster).drop)},
	"dup":      {"NODE NODE", oldest((*cluster).duplicate)},
	"reset":    {"NODE NODE", oldest((*cluster).reset)},

	// Processes and disks.
	"start":    {"NODE", one((*cluster).start)},
	"startall": {"", whole((*cluster).startAll)},
	"crash":    {"NODE", one((*cluster).kill)},
	"restart":  {"NODE", one((*cluster).restart)},
	"shutdown": {"NODE", one(func(c *cluster, n *node) { n.stopping = c.command(n, peer.Call{Op: peer.Shutdown}) && n.up() })},
	"pause":    {"NODE", one(func(_ *cluster, n *node) { n.paused = n.up() })},
	"resume":   {"NODE", one(func(_ *cluster, n *node) { n.paused = false })},
	"poweroff": {"NODE", one((*cluster).powerOff)},
	"failflush": {"NODE", one(func(c *cluster, n *node) {
		n.failsFlush = n.failsFlush || n.up() && !n.paused
		c.command(n, peer.Call{Op: peer.FailFlush})
	})},
	"wipe": {"NODE", one((*cluster).wipe)},
	"move": {"NODE", one(func(c *cluster, n *node) { n.moves++; c.restart(n) })},

	// Clients and operators.
	"append":       {"NODE COUNT", func(c *cluster, n []*node, count []int) { c.append(n[0], count[0]) }},
	"resign":       {"NODE", call(peer.Resign)},
	"clean":        {"NODE", call(peer.Clean)},
	"stray":        {"NODE", one((*cluster).stray)},
	"stall":        {"NODE", one(func(c *cluster, n *node) { c.stall(n, true) })},
	"midbatch":     {"NODE", one((*cluster).snapshotInside)},
	"upgrade":      {"NODE", call(peer.Upgrade)},
	"snapshot":     {"NODE [BATCHES_AGO]", snapshot(peer.Snapshot)},
	"slowsnapshot": {"NODE [BATCHES_AGO]", snapshot(peer.BeginSnapshot)},
	"add":          {"NODE NODE", func(c *cluster, n []*node, _ []int) { c.addVoter(n[0], n[1]) }},
	"remove":       {"NODE NODE", func(c *cluster, n []*node, _ []int) { c.removeVoter(n[0], n[1]) }},
}

func whole(f func(*cluster)) func(*cluster, []*node, []int) {
	return func(c *cluster, _ []*node, _ []int) { f(c) }
}

func one(f func(*cluster, *node)) func(*cluster, []*node, []int) {
	return func(c *cluster, n []*node, _ []int) { f(c, n[0]) }
}

func call(op peer.Op) func(*cluster, []*node, []int) {
	return one(func(c *cluster, n *node) { c.command(n, peer.Call{Op: op}) })
}

func snapshot(op peer.Op) func(*cluster, []*node, []int) {
	return func(c *cluster, n []*node, ago []int) {
		c.command(n[0], peer.Call{Op: op, Count: int32(append(ago, 0)[0])})
	}
}

// oldest applies f to the oldest message from one node to another.
func oldest(f func(*cluster, *packet)) func(*cluster, []*node, []int) {
	return func(c *cluster, n []*node, _ []int) {
		if i := slices.IndexFunc(c.packets, func(p *packet) bool { return p.from == n[0] && p.to == n[1] }); i >= 0 {
			f(c, c.packets[i])
		}
	}
}

// execute runs a command, unless the run has ended.
func (c *cluster) execute(command Command) {
	if c.ended() {
		return
	}
	c.script.Commands = append(c.script.Commands, command)
	c.note("> " + command.String())
	kind := commands[command.Name]
	parameters := strings.Fields(kind.parameters)
	var nodes []*node
	var numbers []int
	for i, arg := range command.Args {
		switch {
		case !strings.Contains(parameters[min(i, len(parameters)-1)], "NODE"):
			numbers = append(numbers, arg)
		case arg != Leader:
			nodes = append(nodes, c.nodes[arg-1])
		case c.leader() == nil:
			c.note("  skipped, because there is no leader")
			return
		default:
			nodes = append(nodes, c.leader())
		}
	}
	kind.run(c, nodes, numbers)
	if c.situation != nil && !c.judge.Stopped() {
		c.situation.advance(moment{cluster: c, node: &node{}, call: &peer.Call{Op: peer.Poll}})
	}
}

// command passes a call to a node, and reports whether it was running.
func (c *cluster) command(n *node, call peer.Call) bool {
	if !n.up() || n.paused {
		return false
	}
	c.call(n, &call, nil)
	return true
}

func (c *cluster) stall(n *node, stalled bool) {
	if c.command(n, peer.Call{Op: peer.Stall, Count: int32(count(stalled))}) {
		n.stalled = stalled && n.up()
	}
}

func (c *cluster) append(n *node, count int) {
	const most = 1000 // so that the records fit in one batch
	count = min(max(count, 1), most)
	c.command(n, peer.Call{Op: peer.Append, Value: c.values, Count: int32(count)})
	c.values += int64(count)
}

func (c *cluster) addVoter(to, voter *node) {
	if voter.broker {
		return
	}
	request := kmsg.NewPtrAddRaftVoterRequest()
	request.ClusterID, request.TimeoutMillis = new(peer.ClusterID), 30_000
	request.VoterID, request.VoterDirectoryID = voter.Node, voter.Directory()
	request.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: peer.Listener, Host: peer.Host, Port: uint16(voter.port())}}
	c.adminRequest(to, request)
}

// removeVoter removes a node with the directory that the receiver's voter set has for it.
func (c *cluster) removeVoter(to, voter *node) {
	key := voter.Key
	if i := slices.IndexFunc(to.state.Voters, func(k peer.Key) bool { return k.Node == voter.Node }); i >= 0 {
		key = to.state.Voters[i]
	}
	request := kmsg.NewPtrRemoveRaftVoterRequest()
	request.ClusterID, request.VoterID, request.VoterDirectoryID = new(peer.ClusterID), key.Node, key.Directory()
	c.adminRequest(to, request)
	if to == voter && to.up() && !to.paused && c.lastReply == nil {
		to.watch.askedToLeave = c.now + to.skew
	}
}

func (c *cluster) adminRequest(to *node, request kmsg.Request) {
	c.deliveries, c.lastReply = c.deliveries+1, nil
	c.command(to, peer.Call{Op: peer.Request, ID: c.deliveries, API: request.Key(), Body: request.AppendTo(nil)})
	if response := request.ResponseKind(); c.lastReply != nil && response.ReadFrom(c.lastReply) == nil {
		if refusal := kerr.TypedErrorForCode(wire.FirstError(response)); refusal != nil {
			c.note(fmt.Sprintf("  node %v refuses with %s", to.Key, refusal.Message))
		}
	}
}
