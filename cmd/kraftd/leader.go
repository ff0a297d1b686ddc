package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"
	"time"
)

const retryAfter = 100 * time.Millisecond

var errSilent = errors.New("has not responded before the timeout")

// describe queries the given nodes, and the nodes that they report, until it finds the leader. It queries them at
// once, so that one that hangs delays no other. It retries while there is no leader, or while all nodes refuse
// connections, as they do just after starting. While it waits for one node, it also retries those that have closed a
// connection, as a node does once it is formatted or repaired.
func (c *quorumClient) describe() (*description, error) {
	type result struct {
		addr   string
		q      *description
		others []string
		err    error
	}
	// The context has no deadline, so that this timer is the only clock, which tests can replace.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer time.AfterFunc(time.Until(c.deadline), cancel).Stop()
	var addrs []string
	results, asking, last := make(chan result), map[string]bool{}, map[string]error{}
	ask := func(addr string) {
		asking[addr] = true
		go func() {
			r := result{addr: addr}
			if r.q, r.others, r.err = describeBy(ctx, addr, c.dialer); time.Now().Before(c.deadline) { // or else it was cut short
				select {
				case results <- r:
				case <-ctx.Done():
				}
			}
		}()
	}
	add := func(more []string) {
		for _, addr := range more {
			if last[addr] == nil {
				addrs, last[addr] = append(addrs, addr), errSilent
				ask(addr)
			}
		}
	}
	failure := func() (err error) {
		for _, addr := range addrs {
			err = errors.Join(err, fmt.Errorf("%s %w", addr, last[addr]))
		}
		return err
	}
	refuses := func(addr string) bool { return errors.Is(last[addr], syscall.ECONNREFUSED) }
	tick, began := time.NewTicker(retryAfter), time.Now()
	defer tick.Stop()
	add(c.addrs)
	for leaderless := false; ; {
		select {
		case r := <-results:
			if r.err == nil {
				return r.q, nil
			}
			delete(asking, r.addr)
			last[r.addr] = r.err
			add(r.others)
			leaderless = errors.Is(failure(), errNotLeader)
			if len(asking) == 0 && !leaderless && slices.ContainsFunc(addrs, func(addr string) bool { return !refuses(addr) }) {
				return nil, failure()
			}
		case <-tick.C:
			for _, addr := range addrs {
				if !asking[addr] && (leaderless || refuses(addr) || isClosed(last[addr])) {
					ask(addr)
				}
			}
		case <-ctx.Done():
			if leaderless {
				return nil, fmt.Errorf("no leader was found within %v: %w", time.Since(began).Round(time.Second), failure())
			}
			return nil, failure()
		}
	}
}

// isClosed reports whether the other end has closed a connection without an answer.
func isClosed(err error) bool {
	causes := []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}
