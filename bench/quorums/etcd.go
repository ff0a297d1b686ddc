package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log"
	"net"
	"os"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

// raftNode drives etcd/raft, which has no storage or transport of its own, in the fastest way that we found: all
// waiting writes form one proposal, the leader sends before it flushes, and the log file is preallocated. It uses
// etcd's timeouts.
type raftNode struct {
	id       uint64
	raw      *raft.RawNode
	memory   *raft.MemoryStorage
	disk     *disk
	buf      []byte
	leading  atomic.Bool
	writes   chan raftWrite
	received chan *pb.Message
	peers    [maxVoters + 1]chan *pb.Message
	waiting  map[uint64]chan error // keyed by the number at the start of the value
	last     uint64
}

type raftWrite struct {
	value []byte
	done  chan error
}

var errNotLeader = errors.New("this node is not the leader")

func startEtcd(c config) (node, error) {
	d, err := newDisk(c)
	if err != nil {
		return nil, err
	}
	n := &raftNode{
		id: uint64(c.ID), memory: raft.NewMemoryStorage(), disk: d,
		writes: make(chan raftWrite, 4096), received: make(chan *pb.Message, 4096), waiting: map[uint64]chan error{},
	}
	begin, voters := uint64(1), &pb.ConfState{}
	for i := range c.Addrs {
		voters.Voters = append(voters.Voters, uint64(i+1))
	}
	if err := n.memory.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{ConfState: voters, Index: &begin, Term: &begin}}); err != nil {
		return nil, err
	}
	n.raw, err = raft.NewRawNode(&raft.Config{
		ID: n.id, ElectionTick: 10, HeartbeatTick: 1, Storage: n.memory, Applied: begin, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 512,
		CheckQuorum: true, PreVote: true, Logger: &raft.DefaultLogger{Logger: log.New(os.Stderr, "", 0)},
	})
	if err != nil {
		return nil, err
	}
	l, err := net.Listen("tcp", c.Listen)
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				exit(err)
			}
			go n.receive(conn)
		}
	}()
	for i, addr := range c.Addrs {
		if i+1 != c.ID {
			n.peers[i+1] = make(chan *pb.Message, 4096)
			go sendTo(addr, n.peers[i+1])
		}
	}
	tick := 100 * time.Millisecond
	if c.Quick {
		tick = 10 * time.Millisecond
	}
	go func() { exit(n.run(tick)) }()
	return n, nil
}

func (n *raftNode) Leads() bool { return n.leading.Load() }

func (n *raftNode) Write(_ context.Context, value []byte) error {
	if !n.Leads() {
		return errNotLeader
	}
	w := raftWrite{append([]byte(nil), value...), make(chan error, 1)} // the library retains the value, so copy it
	n.writes <- w
	return <-w.done
}

// run is the event loop. No other goroutine uses the raft state.
func (n *raftNode) run(every time.Duration) error {
	tick := time.NewTicker(every)
	var batch []*pb.Entry
	for {
		select {
		case <-tick.C:
			n.raw.Tick()
		case m := <-n.received:
			n.raw.Step(m) // errors only occur for stale messages
		case w := <-n.writes:
			batch = append(batch, n.entry(w))
		}
		for len(n.received) > 0 {
			n.raw.Step(<-n.received)
		}
		for len(n.writes) > 0 {
			batch = append(batch, n.entry(<-n.writes))
		}
		if len(batch) > 0 {
			if err := n.raw.Step(&pb.Message{Type: pb.MessageType_MsgProp.Enum(), From: &n.id, Entries: batch}); err != nil {
				n.refuse()
			}
			batch = nil
		}
		for n.raw.HasReady() {
			if err := n.ready(n.raw.Ready()); err != nil {
				return err
			}
		}
	}
}

func (n *raftNode) entry(w raftWrite) *pb.Entry {
	n.last++
	binary.BigEndian.PutUint64(w.value, n.last)
	n.waiting[n.last] = w.done
	return &pb.Entry{Data: w.value}
}

// refuse fails all waiting writes.
func (n *raftNode) refuse() {
	for _, done := range n.waiting {
		done <- errNotLeader
	}
	clear(n.waiting)
}

func (n *raftNode) ready(r raft.Ready) error {
	if r.SoftState != nil {
		n.leading.Store(r.SoftState.RaftState == raft.StateLeader)
		if !n.Leads() {
			n.refuse()
		}
	}
	if n.Leads() {
		n.send(r.Messages)
	}
	if err := n.save(r); err != nil {
		return err
	}
	if !n.Leads() {
		n.send(r.Messages)
	}
	for _, e := range r.CommittedEntries {
		if data := e.GetData(); len(data) >= 8 && n.Leads() {
			number := binary.BigEndian.Uint64(data)
			if done := n.waiting[number]; done != nil {
				done <- nil
				delete(n.waiting, number)
			}
		}
	}
	if k := len(r.CommittedEntries); k > 0 {
		if err := n.compact(r.CommittedEntries[k-1]); err != nil {
			return err
		}
	}
	n.raw.Advance(r)
	return nil
}

// compact drops old entries from memory. There are no snapshots, so a leader keeps those that a follower lacks.
func (n *raftNode) compact(applied *pb.Entry) error {
	kept := uint64(min(10_000, 1+diskBytes/(1+len(applied.GetData()))))
	end, threshold := applied.GetIndex(), must(n.memory.FirstIndex())+2*kept
	if end > threshold && n.Leads() {
		n.raw.WithProgress(func(_ uint64, _ raft.ProgressType, p tracker.Progress) { end = min(end, p.Match) })
	}
	if end <= threshold {
		return nil
	}
	return n.memory.Compact(end - kept)
}

func must(v uint64, err error) uint64 {
	if err != nil {
		exit(err)
	}
	return v
}

// save writes the durable state with one flush.
func (n *raftNode) save(r raft.Ready) error {
	n.buf = n.buf[:0]
	for _, e := range r.Entries {
		n.buf = appendFrame(n.buf, e)
	}
	if !raft.IsEmptyHardState(r.HardState) {
		n.buf = appendFrame(n.buf, r.HardState)
		if err := n.memory.SetHardState(r.HardState); err != nil {
			return err
		}
	}
	if err := n.memory.Append(r.Entries); err != nil || !r.MustSync {
		return err
	}
	return n.disk.append(n.buf)
}

func appendFrame(b []byte, m proto.Message) []byte {
	at := len(b)
	b, err := proto.MarshalOptions{}.MarshalAppend(append(b, 0, 0, 0, 0), m)
	if err != nil {
		exit(err)
	}
	binary.BigEndian.PutUint32(b[at:], uint32(len(b)-at-4))
	return b
}

// send enqueues messages. If a queue is full, the message is dropped and the library resends it.
func (n *raftNode) send(messages []*pb.Message) {
	for _, m := range messages {
		select {
		case n.peers[m.GetTo()] <- m:
		default:
		}
	}
}

func sendTo(addr string, messages <-chan *pb.Message) {
	var conn net.Conn
	var buf []byte
	for m := range messages {
		buf = appendFrame(buf[:0], m)
		for len(messages) > 0 && len(buf) < 1<<20 {
			buf = appendFrame(buf, <-messages)
		}
		var err error
		if conn == nil {
			if conn, err = net.DialTimeout("tcp", addr, 200*time.Millisecond); err != nil {
				conn = nil
				continue
			}
		}
		if _, err = conn.Write(buf); err != nil {
			conn.Close()
			conn = nil
		}
	}
}

func (n *raftNode) receive(conn net.Conn) {
	defer conn.Close()
	r := bufio.NewReaderSize(conn, 256<<10)
	for {
		var length [4]byte
		if _, err := io.ReadFull(r, length[:]); err != nil {
			return
		}
		b := make([]byte, binary.BigEndian.Uint32(length[:]))
		if _, err := io.ReadFull(r, b); err != nil {
			return
		}
		m := new(pb.Message)
		if err := proto.Unmarshal(b, m); err != nil {
			exit(err)
		}
		n.received <- m
	}
}
