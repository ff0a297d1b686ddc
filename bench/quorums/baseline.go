package main

// This file has the least work that a log on three disks needs, as a baseline for the real systems.

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

// baselineLog does the minimum work of a log replicated on three disks: no election, no epochs, no checksums. Node 1
// always leads. As in KRaft, a follower has one pending request: it fetches from an offset, which acknowledges that
// all earlier data is on its disk.
type baselineLog struct {
	mu      sync.Mutex
	more    sync.Cond
	log     []byte           // values; mu guards this and the following fields
	start   int64            // offset of the first byte of log; all nodes have the earlier data
	flushed []int64          // durable end offset of each node, or -1 if unknown
	waiting []baselineWriter // ascending
}

type baselineWriter struct {
	end  int64
	done chan struct{}
}

// baselineKept is the maximum number of fully replicated bytes to keep in memory.
const baselineKept = 8 << 20

var baselineDone = sync.Pool{New: func() any { return make(chan struct{}, 1) }}

func startBaseline(c config) (node, error) {
	d, err := newDisk(c)
	if err != nil {
		return nil, err
	}
	n := &baselineLog{flushed: slices.Repeat([]int64{-1}, len(c.Addrs))}
	n.flushed[0] = 0
	n.more.L = &n.mu
	if c.ID != 1 {
		go func() {
			for {
				if err := follow(c.Addrs[0], d); !errors.Is(err, errNoLeader) {
					exit(err)
				}
				time.Sleep(5 * time.Millisecond)
			}
		}()
		return n, nil
	}
	l, err := net.Listen("tcp", c.Listen)
	if err != nil {
		return nil, err
	}
	go func() { exit(n.flush(d)) }()
	go func() {
		for i := 1; i < len(c.Addrs); i++ {
			conn, err := l.Accept()
			if err != nil {
				exit(err)
			}
			go func() { exit(n.serve(i, conn)) }()
		}
	}()
	return n, nil
}

// exit terminates the process after a fatal error.
func exit(err error) {
	os.Stderr.WriteString(err.Error() + "\n")
	os.Exit(1)
}

func (n *baselineLog) Leads() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Min(n.flushed) >= 0
}

func (n *baselineLog) Write(_ context.Context, value []byte) error {
	w := baselineWriter{done: baselineDone.Get().(chan struct{})}
	n.mu.Lock()
	n.log = append(n.log, value...)
	w.end = n.start + int64(len(n.log))
	n.waiting = append(n.waiting, w)
	n.more.Broadcast()
	n.mu.Unlock()
	<-w.done
	baselineDone.Put(w.done)
	return nil
}

// after waits until the log has bytes after an offset and returns them. The bytes are never modified.
func (n *baselineLog) after(at int64) []byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	for n.start+int64(len(n.log)) <= at {
		n.more.Wait()
	}
	return n.log[at-n.start : len(n.log) : len(n.log)]
}

// recordFlushed records a node's durable end offset. Data on a majority is committed.
func (n *baselineLog) recordFlushed(node int, end int64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.flushed[node] = end
	ends := append(make([]int64, 0, maxVoters), n.flushed...)
	slices.Sort(ends)
	done := 0
	for ; done < len(n.waiting) && n.waiting[done].end <= ends[(len(ends)-1)/2]; done++ {
		n.waiting[done].done <- struct{}{}
	}
	n.waiting = n.waiting[:copy(n.waiting, n.waiting[done:])]
	if all := ends[0] - n.start; all > baselineKept {
		n.log, n.start = append(make([]byte, 0, 2*baselineKept), n.log[all:]...), ends[0]
	}
}

func (n *baselineLog) flush(d *disk) error {
	for at := int64(0); ; {
		b := n.after(at)
		if err := d.append(b); err != nil {
			return err
		}
		at += int64(len(b))
		n.recordFlushed(0, at)
	}
}

// serve answers a follower.
func (n *baselineLog) serve(node int, conn net.Conn) error {
	var at [8]byte
	var out []byte
	for {
		if _, err := io.ReadFull(conn, at[:]); err != nil {
			return err
		}
		offset := int64(binary.BigEndian.Uint64(at[:]))
		n.recordFlushed(node, offset)
		b := n.after(offset)
		out = append(binary.BigEndian.AppendUint64(out[:0], uint64(len(b))), b...)
		if _, err := conn.Write(out); err != nil {
			return err
		}
	}
}

// errNoLeader means that the leader does not listen yet. A delaying proxy accepts the connection anyway.
var errNoLeader = errors.New("the leader has not started")

func follow(leader string, d *disk) error {
	conn, err := net.Dial("tcp", leader)
	if err != nil {
		return errNoLeader
	}
	defer conn.Close()
	r := bufio.NewReaderSize(conn, 1<<20)
	var head [8]byte
	var b []byte
	for at := uint64(0); ; at += uint64(len(b)) {
		binary.BigEndian.PutUint64(head[:], at)
		if _, err = conn.Write(head[:]); err == nil {
			_, err = io.ReadFull(r, head[:])
		}
		if err != nil && at == 0 {
			return errNoLeader
		} else if err != nil {
			return err
		}
		b = slices.Grow(b[:0], int(binary.BigEndian.Uint64(head[:])))[:binary.BigEndian.Uint64(head[:])]
		if _, err := io.ReadFull(r, b); err != nil {
			return err
		}
		if err := d.append(b); err != nil {
			return err
		}
	}
}
