package kafkalog

import (
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// A node with a new disk is a new replica (KIP-853), so it is validated under an id of its own. Kafka's messages name
// most replicas by their node's id alone. This file translates them.

// newDiskStep is added to a node's id for each replacement of its disk.
const newDiskStep = 1000

// replicas maps nodes and directories to the ids in the trace.
type replicas struct {
	nodes map[int32]*node
	taken map[int32]bool
	ids   map[event.Node]int32
	// named holds the nodes whose own id has been given to a directory. newDisks maps the other ids to their nodes.
	named    map[int32]bool
	newDisks map[int32]int32
	// nominees has the replica with which a node stood in an epoch.
	nominees map[nominee]int32
}

type nominee struct{ node, epoch int32 }

func newReplicas(nodes map[int32]*node, q *quorum) *replicas {
	r := &replicas{nodes: nodes, taken: map[int32]bool{}, ids: map[event.Node]int32{}, named: map[int32]bool{}, nominees: map[nominee]int32{}}
	for id := range q.everVoters {
		r.taken[id] = true
	}
	for id := range nodes {
		r.taken[id] = true
	}
	for _, key := range q.initial {
		r.id(key)
	}
	for _, id := range sorted(nodes) {
		n := nodes[id]
		for _, p := range n.processes {
			p.replica = r.id(event.Node{ID: id, Dir: p.dir})
		}
		for _, e := range n.events {
			if e.State.Role == "Candidate" {
				r.nominees[nominee{id, e.State.Epoch}] = n.replica(e.Inc)
			}
		}
	}
	return r
}

// replica returns the id under which an incarnation is validated.
func (n *node) replica(inc int32) int32 { return n.processes[inc-1].replica }

// id returns the id of a replica. A key without a directory stands for the node's first one.
func (r *replicas) id(key event.Node) int32 {
	if id, known := r.ids[key]; known {
		return id
	}
	id := key.ID
	if key.Dir == "" {
		return id
	}
	if r.named[id] {
		for r.taken[id] {
			id += newDiskStep
		}
		if r.newDisks == nil {
			r.newDisks = map[int32]int32{}
		}
		r.taken[id], r.newDisks[id] = true, key.ID
	}
	r.ids[key], r.named[key.ID] = id, true
	return id
}

// set translates a voter set.
func (r *replicas) set(keys []event.Node) []event.Node {
	set := make([]event.Node, len(keys))
	for i, key := range keys {
		set[i].ID = r.id(key)
	}
	slices.SortFunc(set, func(a, b event.Node) int { return int(a.ID) - int(b.ID) })
	return set
}

// stood translates the id of a node that was a candidate or the leader in an epoch.
func (r *replicas) stood(id *int32, epoch int32) {
	if replica, known := r.nominees[nominee{*id, epoch}]; known {
		*id = replica
	}
}

// translate replaces the node ids in an event. Those in its connections are already replicas.
func (r *replicas) translate(e *recorded) {
	r.stood(&e.State.Leader, e.State.Epoch)
	r.stood(&e.State.Voted, e.State.Epoch)
	if e.State.Has&event.HasVoters != 0 {
		e.State.Voters = r.set(e.State.Voters)
	}
	if e.Args.Voter != nil {
		e.Args.Voter = &event.Node{ID: r.id(*e.Args.Voter)}
	}
	if m := e.Recv; m != nil && m.Response {
		r.stood(&m.Leader, m.Epoch)
	}
	if len(e.Send) > 0 && e.Send[0].Response {
		r.stood(&e.Send[0].Leader, e.Send[0].Epoch)
	}
}

// forgetDisks removes the directories from all requests, since older versions of a request lose them on the way.
func forgetDisks(nodes map[int32]*node) {
	for _, n := range nodes {
		for _, s := range n.sent {
			s.env.disks = [2]string{}
		}
		for _, r := range n.received {
			r.env.disks = [2]string{}
		}
	}
}
