package main

// This file stores the log of the etcd/raft node.

import (
	"encoding/binary"
	"errors"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// save writes the durable state of a Ready with one flush.
func (n *raftNode) save(r raft.Ready) error {
	if n.ownLog != nil {
		return errors.Join(n.ownLog(r), n.remember(r.Entries, r.HardState))
	}
	n.buf = n.buf[:0]
	if err := n.store(r.Entries, r.HardState); err != nil || !r.MustSync {
		return err
	}
	return n.disk.append(n.buf)
}

// store adds entries and a state to the memory and to the buffer of the next flush.
func (n *raftNode) store(entries []*pb.Entry, state *pb.HardState) error {
	for _, e := range entries {
		n.buf = appendFrame(n.buf, e)
	}
	if !raft.IsEmptyHardState(state) {
		n.buf = appendFrame(n.buf, state)
	}
	return n.remember(entries, state)
}

func (n *raftNode) remember(entries []*pb.Entry, state *pb.HardState) error {
	if !raft.IsEmptyHardState(state) {
		if err := n.memory.SetHardState(state); err != nil {
			return err
		}
	}
	return n.memory.Append(entries)
}

// appendThread serves MsgStorageAppend. Those that wait share a flush.
func (n *raftNode) appendThread() error {
	for {
		n.buf = n.buf[:0]
		var responses []*pb.Message
		for _, m := range takeAll(n.appends) {
			if err := n.store(m.Entries, &pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}); err != nil {
				return err
			}
			responses = append(responses, m.Responses...)
		}
		if n.mustFlush() {
			if err := n.disk.append(n.buf); err != nil {
				return err
			}
		}
		n.send(responses)
	}
}

// mustFlush reports whether more than the commit index has changed since it last returned true.
func (n *raftNode) mustFlush() bool {
	state, _, _ := n.memory.InitialState() // MemoryStorage never fails
	now := durable{term: state.GetTerm(), vote: state.GetVote(), last: must(n.memory.LastIndex())}
	now.lastTerm = must(n.memory.Term(now.last))
	changed := now != n.flushed
	n.flushed = now
	return changed
}

// durable identifies the state that a node must not forget.
type durable struct{ term, vote, last, lastTerm uint64 }

// applyThread applies the entries that wait under one lock, and completes their writes.
func (n *raftNode) applyThread() {
	for {
		waiting := takeAll(n.applies)
		n.machineMu.Lock()
		for _, m := range waiting {
			for _, e := range m.Entries {
				if len(e.GetData()) > 0 {
					n.machine.Apply(e.GetData())
				}
			}
		}
		n.machineMu.Unlock()
		for _, m := range waiting {
			n.complete(m.Entries)
			n.applied.Store(m.Entries[len(m.Entries)-1])
			n.send(m.Responses)
		}
	}
}

func (n *raftNode) complete(entries []*pb.Entry) {
	if !n.Leads() {
		return
	}
	n.waitingMu.Lock()
	defer n.waitingMu.Unlock()
	for _, e := range entries {
		if data := e.GetData(); len(data) >= 8 {
			number := binary.BigEndian.Uint64(data)
			if done := n.waiting[number]; done != nil {
				done <- nil
				delete(n.waiting, number)
			}
		}
	}
}

// takeAll waits for a message, and returns it with those behind it.
func takeAll(queue <-chan *pb.Message) []*pb.Message {
	all := []*pb.Message{<-queue}
	for len(queue) > 0 {
		all = append(all, <-queue)
	}
	return all
}
