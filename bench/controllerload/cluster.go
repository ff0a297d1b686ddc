//go:build linux

package main

// This file formats and starts a quorum with its scripted brokers.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/proxy"
)

// cluster is a quorum with its scripted brokers.
type cluster struct {
	*options
	ctx  context.Context // ends with the run
	stop context.CancelFunc
	out  io.Writer
	dir  string

	nodes   []*controller
	active  atomic.Int32 // the index of the node that is believed to be active
	members []*broker
	mirror  *mirror

	wronglyFenced atomic.Int64 // counts the fencing records of healthy brokers
	mu            sync.Mutex
	// The times until the responses to this step's heartbeats of healthy brokers arrived and were read. Guarded by mu.
	arrived, read []time.Duration
}

// newCluster formats the controllers. The result must be closed even after an error.
func newCluster(ctx context.Context, o *options, p program, out io.Writer) (c *cluster, err error) {
	c = &cluster{options: o, out: out}
	c.ctx, c.stop = context.WithCancel(ctx)
	c.mirror = newMirror(c)
	if c.dir, err = os.MkdirTemp("", "controllerload"); err != nil {
		return c, err
	}
	var voters []string
	for id := 1; id <= o.controllers; id++ {
		reserved, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return c, err
		}
		defer reserved.Close()
		node := &controller{program: p, id: id, dir: filepath.Join(c.dir, strconv.Itoa(id)), addr: reserved.Addr().String()}
		forPeers := node.addr
		if o.rtt > 0 {
			link, err := proxy.Start(node.addr, proxy.Delay(o.rtt/2))
			if err != nil {
				return c, err
			}
			context.AfterFunc(c.ctx, link.Close)
			forPeers = link.Addr
		}
		c.nodes, voters = append(c.nodes, node), append(voters, fmt.Sprint(id, "@", forPeers))
	}
	for _, node := range c.nodes {
		if err := node.format(o, strings.Join(voters, ",")); err != nil {
			return c, err
		}
	}
	for i := range int32(o.brokers) {
		c.members = append(c.members, newBroker(c, firstBroker+i))
	}
	return c, nil
}

func (c *cluster) close() {
	c.stop()
	for _, node := range c.nodes {
		node.kill()
	}
	os.RemoveAll(c.dir)
}

// start starts the controllers and the brokers.
func (c *cluster) start(ctx context.Context) (string, error) {
	for _, node := range c.nodes {
		if err := node.start(); err != nil {
			return "", err
		}
	}
	go c.mirror.follow(c.ctx)
	return "", c.boot(ctx, c.members, false)
}

// restartActive kills the active controller and starts it again.
func (c *cluster) restartActive() error {
	node := c.nodes[c.mirror.leader.Load()]
	node.kill()
	return node.start()
}

// until waits for a condition.
func until(ctx context.Context, done func() bool) error {
	for !done() {
		if host.Sleep(ctx, 5*time.Millisecond) != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

// eachBroker runs a function for all brokers at once, and returns the first error.
func (c *cluster) eachBroker(do func(*broker) error) error {
	errs := make([]error, len(c.members))
	var wg sync.WaitGroup
	for i, b := range c.members {
		wg.Go(func() { errs[i] = do(b) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

func (c *cluster) recordHeartbeat(arrived, read time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.arrived, c.read = append(c.arrived, arrived), append(c.read, read)
}

// takeP99 returns the 99th percentiles of the heartbeats since the last call, as text.
func (c *cluster) takeP99() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	arrived, read := c.arrived, c.read
	c.arrived, c.read = nil, nil
	if len(read) == 0 {
		return ""
	}
	slices.Sort(arrived)
	slices.Sort(read)
	i := len(read) * 99 / 100
	return fmt.Sprintf("%d (%d)", arrived[i].Milliseconds(), read[i].Milliseconds())
}

const tableHeading = `| step | time, s | CPU, s | peak, MB | heartbeat p99, ms: arrived (read) | healthy brokers fenced | records | |
|---|---:|---:|---:|---:|---:|---:|---|
`

// step is a measured part of a phase. It returns a remark for the table.
type step func(ctx context.Context) (remark string, err error)

// measure runs a step and prints its row. CPU time is that of all controllers, and memory that of the largest.
func (c *cluster) measure(name string, do step) error {
	ctx, cancel := context.WithTimeoutCause(c.ctx, c.limit, fmt.Errorf("not finished after %v", c.limit))
	defer cancel()
	var cpu time.Duration
	for _, node := range c.nodes {
		node.resetPeak()
		spent, _ := node.usage()
		cpu -= spent
	}
	c.takeP99()
	fenced, records, began := c.wronglyFenced.Load(), c.mirror.records.Load(), time.Now()

	failedOver := make(chan error, 1)
	if c.failover && name != "start" && name != restartStep {
		go func() { // only a step without records ends before its failover
			if until(ctx, func() bool { return c.mirror.records.Load() > records }) != nil {
				failedOver <- nil
				return
			}
			failedOver <- c.restartActive()
		}()
	} else {
		failedOver <- nil
	}
	remark, err := do(ctx)
	took := time.Since(began)
	bound := ""
	if err == nil {
		err = c.mirror.catchUp(ctx)
	} else if ctx.Err() == context.DeadlineExceeded {
		bound = "more than "
	}
	cancel()
	err = cmp.Or(errors.Join(err, <-failedOver), c.mirror.err())

	peak := 0
	for _, node := range c.nodes {
		spent, bytes := node.usage()
		cpu, peak = cpu+spent, max(peak, bytes)
	}
	if err != nil {
		remark = "FAILED " + remark
	}
	fmt.Fprintf(c.out, "| %s | %s%.2f | %s%.2f | %d | %s | %d | %d | %s |\n",
		name, bound, took.Seconds(), bound, cpu.Seconds(), peak/1e6, c.takeP99(), c.wronglyFenced.Load()-fenced, c.mirror.records.Load()-records, remark)
	if err != nil {
		return fmt.Errorf("%s: %w\nthe controller's output ends with:\n%s", name, err, c.nodes[c.active.Load()].lastOutput())
	}
	return nil
}
