package main

// This file carries the messages of the etcd/raft node.

import (
	"bufio"
	"encoding/binary"
	"go.etcd.io/raft/v3"
	"io"
	"net"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

func appendFrame(b []byte, m proto.Message) []byte {
	at := len(b)
	b, err := proto.MarshalOptions{}.MarshalAppend(append(b, 0, 0, 0, 0), m)
	if err != nil {
		exit(err)
	}
	binary.BigEndian.PutUint32(b[at:], uint32(len(b)-at-4))
	return b
}

// send enqueues messages. If a peer's queue is full, the message is dropped and the library resends it.
func (n *raftNode) send(messages []*pb.Message) {
	for _, m := range messages {
		switch to := m.GetTo(); to {
		case raft.LocalAppendThread:
			n.appends <- m
		case raft.LocalApplyThread:
			n.applies <- m
		case n.id:
			n.received <- m
		default:
			select {
			case n.peers[to] <- m:
			default:
			}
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
