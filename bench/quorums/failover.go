package main

// This file measures the time without a commit after each fault.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/shared/launch"
)

// faultNames describes the signals that a leader can get.
var faultNames = map[syscall.Signal]string{syscall.SIGKILL: "kill", syscall.SIGTERM: "clean stop", syscall.SIGSTOP: "freeze"}

const (
	// writePause is the time between two attempts of a node's writer, and so the resolution of an outage.
	writePause = time.Millisecond
	// steadyTime is the least time for which writes are watched before a fault, and after the new leader's first.
	steadyTime = 300 * time.Millisecond
	// failoverLimit ends a measurement that finds no new leader.
	failoverLimit = time.Minute
)

// failovers prints the longest time without a commit after each fault. Every measurement has new processes.
func (o *options) failovers(out io.Writer) error {
	names := slices.DeleteFunc(slices.Clone(o.names), func(name string) bool {
		hasFixedLeader := strings.HasPrefix(name, "baseline")
		return hasFixedLeader || !systemOf(name).supports(o.workloads[0])
	})
	for _, fault := range o.faults {
		outages := make([][]float64, len(names))
		for range o.times {
			for _, i := range rand.Perm(len(names)) {
				q, err := o.start(names[i], o.workloads[0])
				if err != nil {
					return err
				}
				outage, err := q.failover(fault)
				q.end()
				if err != nil {
					return fmt.Errorf("%s, %s: %w", names[i], faultNames[fault], err)
				}
				outages[i] = append(outages[i], outage.Seconds()*1000)
			}
		}
		fmt.Fprintf(out, "| %s | median ms | least | most |\n|---|---:|---:|---:|\n", faultNames[fault])
		for i, ms := range outages {
			middle := median(ms, func(v float64) float64 { return v })
			fmt.Fprintf(out, "| %s | %.0f | %.0f | %.0f |\n", names[i], middle, slices.Min(ms), slices.Max(ms))
		}
		fmt.Fprintln(out)
	}
	return nil
}

// commit is a write that a node has acknowledged.
type commit struct {
	by *process
	at time.Time
}

// failover sends a signal to the leader during steady writes, and returns the longest time without a commit. The time
// to the new leader's first commit would be too long, since a leader may keep committing while it hands over.
// Afterwards the quorum can only be ended.
func (q *quorum) failover(fault syscall.Signal) (time.Duration, error) {
	if _, err := q.leader(); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), failoverLimit)
	defer cancel()
	commits := make(chan commit)
	for _, p := range q.nodes {
		go p.watchWrites(ctx, commits)
	}
	var times []time.Time
	await := func(wanted func(commit) bool) commit {
		for {
			select {
			case c := <-commits:
				times = append(times, c.at)
				if wanted(c) {
					return c
				}
			case <-ctx.Done():
				return commit{}
			}
		}
	}

	due := time.Now().Add(steadyTime + rand.N(steadyTime)) // a leader can fail at any point between two ticks
	last := await(func(c commit) bool { return c.at.After(due) })
	if ctx.Err() != nil {
		return 0, errors.New("no commits before the fault")
	}
	times = []time.Time{last.at}
	if err := last.by.cmd.Process.Signal(fault); err != nil {
		return 0, err
	}
	first := await(func(c commit) bool { return c.by != last.by })
	await(func(c commit) bool { return c.at.Sub(first.at) > steadyTime })
	if ctx.Err() != nil {
		return 0, fmt.Errorf("no new leader within %v", failoverLimit)
	}
	if fault == syscall.SIGTERM {
		if err := last.by.awaitCleanExit(); err != nil {
			return 0, err
		}
	}
	return longestGap(times), nil
}

// longestGap sorts the times, and returns the longest interval between two neighbours.
func longestGap(times []time.Time) (longest time.Duration) {
	slices.SortFunc(times, time.Time.Compare)
	for i := 1; i < len(times); i++ {
		longest = max(longest, times[i].Sub(times[i-1]))
	}
	return longest
}

// watchWrites starts the node's writer, and passes on its commits until the process or the context ends.
func (p *process) watchWrites(ctx context.Context, commits chan<- commit) {
	if p.ask.Encode(request{Do: "write"}) != nil {
		return
	}
	for a := (answer{}); p.out.Decode(&a) == nil; {
		select {
		case commits <- commit{p, a.At}:
		case <-ctx.Done():
			return
		}
	}
}

// awaitCleanExit returns an error if the node did not hand over, so that no kill is reported as a clean stop.
func (p *process) awaitCleanExit() error {
	if err := p.cmd.WaitWithin(failoverLimit); err != nil {
		return err
	}
	if err := p.cmd.Wait(); err != nil {
		return fmt.Errorf("the leader did not stop cleanly: %w: %s", err, launch.Tail(p.cmd.Output(), 500))
	}
	return nil
}

// keepWriting runs in a node's process. It writes whenever the node leads, and reports the time of each commit.
func keepWriting(n node, out *json.Encoder) {
	ctx, cancel := context.WithTimeout(context.Background(), failoverLimit)
	defer cancel()
	for leads := false; ctx.Err() == nil; time.Sleep(writePause) {
		if !leads && !n.Leads() {
			continue
		}
		leads = n.Write(ctx, make([]byte, 100)) == nil
		if leads && out.Encode(answer{At: time.Now()}) != nil {
			return
		}
	}
}

// closeOnSignal makes SIGTERM close the node and end its process. Each library's Close hands over the leadership.
func closeOnSignal(n io.Closer) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	go func() {
		<-signals
		if err := n.Close(); err != nil {
			exit(err)
		}
		os.Exit(0)
	}()
}

// handOver requests a transfer of the leadership, and waits until another node leads. A library abandons a transfer
// that takes too long, so the request is repeated.
func handOver(transfer func(), isReplaced func() bool) {
	const retry = 200 * time.Millisecond
	for asked := (time.Time{}); !isReplaced(); time.Sleep(writePause) {
		if time.Since(asked) > retry {
			asked = time.Now()
			transfer()
		}
	}
}

// successorOf returns the id of the voter after a node, for libraries that do not choose a successor.
func successorOf(c config) uint64 { return uint64(c.ID%len(c.Addrs) + 1) }
