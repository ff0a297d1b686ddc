package node_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// words is a state machine that holds a list of words.
type words struct {
	said    []string
	elected chan int32 // receives an epoch in which this node leads
}

func (w *words) Apply(b node.Batch) error {
	for _, r := range b.Records {
		w.said = append(w.said, string(r.Value))
	}
	return nil
}

func (w *words) Snapshot() (func(node.SnapshotWriter) error, error) {
	cut := w.said[:len(w.said):len(w.said)] // existing elements are never modified
	return func(to node.SnapshotWriter) error {
		for _, word := range cut {
			if err := to.Append([][]byte{[]byte(word)}); err != nil {
				return err
			}
		}
		return nil
	}, nil
}

func (w *words) Load(r node.SnapshotReader) error {
	var said []string
	if err := r.Records(func(b []byte) error { said = append(said, string(b)); return nil }); err != nil {
		return err
	}
	w.said = said
	return nil
}

func (w *words) LeaderChange(l node.Leadership) {
	if !l.Self {
		return
	}
	select {
	case w.elected <- l.Epoch:
	default: // blocking here would delay Apply
	}
}

// A single-voter quorum replicates a state machine. Propose appends records, and Read waits until the machine is up
// to date.
func Example() {
	slog.SetLogLoggerLevel(slog.LevelError)
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	w := &words{elected: make(chan int32, 1)}
	n, err := node.Start(node.Config{
		ID: 1, Dir: dir, Voters: []node.Voter{{ID: 1, Addr: "127.0.0.1:9091"}}, Listen: "127.0.0.1:0", Machine: w,
		Core: core.Config{ElectionTimeout: 10},
	})
	if err != nil {
		panic(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	select {
	case epoch := <-w.elected:
		fmt.Println("leads epoch", epoch)
	case <-ctx.Done():
		panic(ctx.Err())
	}
	offset, _, err := n.Propose(ctx, [][]byte{[]byte("hello"), []byte("world")})
	fmt.Println("committed at", offset, err)
	if _, err := n.Read(ctx); err == nil {
		fmt.Println(strings.Join(w.said, " "))
	}
	fmt.Println(n.Close())
	_, err = n.Read(ctx)
	fmt.Println(err)
	// Output:
	// leads epoch 1
	// committed at 1 <nil>
	// hello world
	// <nil>
	// node is stopped
}

// An OpError shows whether a failed append may have taken effect.
func ExampleOpError() {
	err := error(&node.OpError{Code: core.NotLeaderOrFollower, Leader: 2})
	var failed *node.OpError
	if errors.Is(err, node.ErrNotLeader) && !errors.Is(err, node.ErrUnknown) && errors.As(err, &failed) {
		fmt.Println("nothing has happened; ask node", failed.Leader)
	}
	// Output:
	// nothing has happened; ask node 2
}
