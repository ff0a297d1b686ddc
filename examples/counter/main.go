// Command counter replicates a counter, the smallest useful state machine for impl/node, on three nodes in one
// process. It adds numbers, kills the leader, adds more, and prints each node's final value.
package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// counter is the state machine: each record is a number to add.
type counter struct{ value atomic.Int64 }

// Apply implements [node.Machine].
func (c *counter) Apply(b node.Batch) error {
	for _, r := range b.Records {
		n, used := binary.Varint(r.Value)
		if used <= 0 || used != len(r.Value) { // it may be of a later version, so the node stops
			return errors.New("a record is not a number")
		}
		c.value.Add(n)
	}
	return nil
}

// Snapshot implements [node.Machine]. The snapshot is one record that holds the value.
func (c *counter) Snapshot() (func(node.SnapshotWriter) error, error) {
	now := binary.AppendVarint(nil, c.value.Load())
	return func(w node.SnapshotWriter) error { return w.Append([][]byte{now}) }, nil
}

// Load implements [node.Machine].
func (c *counter) Load(r node.SnapshotReader) error {
	var value int64
	if err := r.Records(func(b []byte) error { value, _ = binary.Varint(b); return nil }); err != nil {
		return err
	}
	c.value.Store(value)
	return nil
}

// StateDigest implements [node.Digester], by which recordings show that the nodes have equal states.
func (c *counter) StateDigest() (hash uint64, size int64) { return uint64(c.value.Load()), 8 }

// LeaderChange implements [node.Machine].
func (c *counter) LeaderChange(node.Leadership) {}

func main() {
	dir, err := os.MkdirTemp("", "counter")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	values, err := run(dir)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(values)
}

// run adds 1, 2, … 10 and kills the leader in between. It returns the value of each node.
func run(dir string) (values []int64, err error) {
	var voters []node.Voter
	var listeners []net.Listener
	for id := range core.ReplicaID(3) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		listeners = append(listeners, l)
		voters = append(voters, node.Voter{ID: id + 1, Addr: l.Addr().String()})
	}
	counters, nodes := make([]*counter, 3), make([]*node.Node, 3)
	begin := func(i int, l net.Listener) (err error) {
		counters[i] = new(counter)
		nodes[i], err = node.Start(node.Config{
			ID: voters[i].ID, Dir: filepath.Join(dir, fmt.Sprint(voters[i].ID)), Voters: voters, Machine: counters[i],
			Listener: l, Listen: voters[i].Addr, Core: core.Config{ElectionTimeout: 150, FetchTimeout: 400},
		})
		return err
	}
	for i, l := range listeners {
		if err := begin(i, l); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, nodes[i].Close()) }()
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var sum int64
	for n := int64(1); n <= 10; n++ {
		sum += n
		led, err := add(ctx, nodes, counters, n, sum)
		if err != nil {
			return nil, err
		}
		if n == 5 {
			nodes[led].Kill()
			if err := begin(led, nil); err != nil {
				return nil, err
			}
		}
	}
	for _, c := range counters {
		for c.value.Load() != sum && ctx.Err() == nil {
			time.Sleep(time.Millisecond) // a follower learns of the last commits slightly later
		}
		values = append(values, c.value.Load())
	}
	return values, nil
}

// add adds n exactly once, through the current leader, so that the sum becomes want. Nothing else may change the counters meanwhile.
//
// If the leader changes, Propose may fail with [node.ErrUnknown], and a retry might add the number twice. So each attempt first
// reads the counter: once Read has succeeded, it has every earlier record that will ever be committed.
func add(ctx context.Context, nodes []*node.Node, counters []*counter, n, want int64) (leader int, err error) {
	for i := 0; ctx.Err() == nil; i = (i + 1) % len(nodes) {
		_, err := nodes[i].Read(ctx)
		if err == nil && counters[i].value.Load() != want {
			_, _, err = nodes[i].Propose(ctx, [][]byte{binary.AppendVarint(nil, n)})
		}
		if err == nil {
			return i, nil
		}
		time.Sleep(5 * time.Millisecond)
	}
	return 0, ctx.Err()
}
