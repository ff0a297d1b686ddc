package main

// This file starts, kills and restarts the processes of a real run.

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/traces/event"
)

// processes manages the nodes of a run. Each node is a child process.
type processes struct {
	dir, work string
	snapshots int64             // bytes of records between snapshots, or 0 for no snapshots
	programs  []string          // executables that each node runs in turn
	calls     bool              // whether nodes record state machine calls
	drafts    simcluster.Config // only for its method DraftsOf
	net       *network          // nil if nodes connect to each other directly
	all       []*process
	// killed and started are counters. Only the run's main goroutine changes them.
	killed, started int

	mu   sync.Mutex
	died []error // unexpected process exits; guarded by mu
}

// process is a node and its current operating system process.
type process struct {
	id             int
	listen, client string // addresses
	voters         string // addresses at which this node reaches the voters
	dir            string
	disk           *disk           // nil if the node has no dedicated disk
	run            *launch.Process // nil before the first start
	started        int
	stderr         bytes.Buffer

	wanted bool // the exit was requested or has been recorded; guarded by processes.mu
	filled bool // the node's disk was filled; guarded by processes.mu
}

// newProcesses prepares n nodes, optionally with proxies between them.
func newProcesses(n int, dir, work string, snapshots int64, proxies bool) (*processes, error) {
	var addrs []string
	for range 2 * n {
		addr, _, err := loopback.Hold() // the address stays reserved until this program exits
		if err != nil {
			return nil, err
		}
		addrs = append(addrs, addr)
	}
	c := &processes{dir: dir, work: work, snapshots: snapshots}
	if err := os.WriteFile(c.keyFile(), []byte(rand.Text()+rand.Text()), 0o600); err != nil {
		return nil, err
	}
	listen := addrs[:n]
	for i := range n {
		c.all = append(c.all, &process{id: i + 1, listen: listen[i], client: addrs[n+i], dir: filepath.Join(work, fmt.Sprint(i+1))})
	}
	find := slices.Repeat([][]string{listen}, n)
	if proxies {
		var err error
		if c.net, find, err = newNetwork(listen); err != nil {
			return nil, err
		}
	}
	for i, p := range c.all {
		var voters []string
		for j, addr := range find[i] {
			voters = append(voters, fmt.Sprintf("%d@%s", j+1, addr))
		}
		p.voters = strings.Join(voters, ",")
	}
	return c, nil
}

// keyFile returns the file with the key of the nodes' digests.
func (c *processes) keyFile() string { return filepath.Join(c.work, "trace.key") }

// newDisks mounts a dedicated disk for each node.
func (c *processes) newDisks() error {
	for _, p := range c.all {
		d, err := newDisk(p.dir)
		if err != nil {
			return err
		}
		p.disk, p.dir = d, filepath.Join(p.dir, "node")
	}
	return nil
}

// close stops the network and disks. No node may be running.
func (c *processes) close() error {
	var errs error
	if c.net != nil {
		c.net.close()
	}
	for _, p := range c.all {
		if p.disk != nil {
			errs = errors.Join(errs, p.disk.close())
		}
	}
	return errs
}

// signal sends a signal to a node if it is running.
func (c *processes) signal(i int, s os.Signal) error {
	err := c.all[i].run.Process.Signal(s)
	if errors.Is(err, os.ErrProcessDone) {
		return nil
	}
	return err
}

// start starts a stopped node.
func (c *processes) start(i int) error {
	p := c.all[i]
	if p.run != nil && p.run.Running() {
		return nil
	}
	c.recordDeath(p)
	trace := filepath.Join(c.dir, fmt.Sprintf("node-%d.events", p.id))
	if other := p.started%len(c.programs) < len(c.programs)-1; other && p.started > 0 {
		if err := setAside(trace); err != nil {
			return err
		}
	}
	cmd := exec.Command(c.programs[p.started%len(c.programs)],
		"-id", fmt.Sprint(p.id), "-dir", p.dir, "-voters", p.voters,
		"-listen", p.listen, "-client", p.client, "-trace", trace, "-trace-key-file", c.keyFile(),
		"-election-timeout", "300ms", "-fetch-timeout", "800ms", "-request-timeout", "1s", "-cluster-id", "tracegen",
		// Make the log start at the latest snapshot.
		"-snapshot-bytes", fmt.Sprint(c.snapshots), "-retention-bytes", "1")
	if c.calls {
		cmd.Args = append(cmd.Args, "-trace-calls")
	}
	isOwn := p.started%len(c.programs) == len(c.programs)-1 // another version lacks the drafts
	if kips := c.drafts.DraftsOf(&simcluster.Node{ID: p.id}); isOwn && len(kips) > 0 {
		cmd.Args = append(cmd.Args, "-kips", strings.Join(kips, ","))
	}
	cmd.Env = append(os.Environ(), nodeVariable+"=1")
	p.stderr.Reset()
	cmd.Stderr = &p.stderr
	if _, err := cmd.StdinPipe(); err != nil { // the node runs until this pipe is closed
		return err
	}
	run, err := launch.Start(cmd)
	if err != nil {
		return err
	}
	c.started++
	p.started++
	c.mu.Lock()
	p.run, p.wanted, p.filled = run, false, false
	c.mu.Unlock()
	return nil
}

// setAside rotates a recording, which an earlier release cannot continue.
func setAside(path string) error {
	r, err := event.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer r.Close()
	content, first := r.Content()
	if content == event.NoContent { // the validator would take an empty rotated file for an unfinished copy
		return os.Remove(path)
	}
	if first != nil {
		return os.Rename(path, event.RotatedName(path, first.File))
	}
	// This version was killed before it recorded, so the trace lacks a process.
	return os.Rename(path, event.RotatedName(path, time.Now().UnixMilli()))
}

// recordDeath records a node's exit, if it was unexpected.
func (c *processes) recordDeath(p *process) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p.run == nil || p.run.Running() || p.wanted {
		return
	}
	p.wanted = true
	if said := p.stderr.String(); !p.filled || !strings.Contains(said, noSpace) {
		c.died = append(c.died, fmt.Errorf("node %d exited unexpectedly: %w: %s", p.id, p.run.Wait(), tail(said)))
	}
}

// noSpace is a node's error text for a full disk.
const noSpace = "no space left on device"

// tail returns a process's output, without the middle if it is long.
func tail(s string) string {
	if limit := 4000; len(s) > limit {
		s = s[:limit/2] + " … " + s[len(s)-limit/2:]
	}
	return strings.TrimSpace(s)
}

// end sends a signal to a node and waits up to limit for it to exit.
func (c *processes) end(p *process, s os.Signal, limit time.Duration) bool {
	if p.run == nil {
		return true
	}
	c.recordDeath(p)
	c.mu.Lock()
	p.wanted = true
	c.mu.Unlock()
	p.run.Process.Signal(s)
	return p.run.WaitWithin(limit) == nil
}

// kill sends SIGKILL to node i.
func (c *processes) kill(i int) {
	c.end(c.all[i], syscall.SIGKILL, 10*time.Second)
	c.killed++
}

// killAll kills all running nodes.
func (c *processes) killAll() {
	for _, p := range c.all {
		c.end(p, syscall.SIGKILL, 10*time.Second)
	}
}

// stopAll stops all nodes. It returns an error if one had already exited or exits with a failure.
func (c *processes) stopAll() error {
	var errs []error
	for _, p := range c.all {
		if !c.end(p, syscall.SIGTERM, 10*time.Second) {
			errs = append(errs, fmt.Errorf("node %d did not stop", p.id))
		} else if code := p.run.ProcessState.ExitCode(); code != 0 {
			errs = append(errs, fmt.Errorf("node %d stopped with exit code %d: %s", p.id, code, tail(p.stderr.String())))
		}
	}
	return errors.Join(append(errs, c.deaths())...)
}

// deaths returns the unexpected exits of processes.
func (c *processes) deaths() error {
	for _, p := range c.all {
		c.recordDeath(p)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return errors.Join(c.died...)
}

// fullDisks stops all nodes and returns an error if a node's disk or the run's directory is full. A full disk
// explains a stalled run.
func (c *processes) fullDisks() error {
	c.killAll()
	var errs []error
	for _, p := range c.all {
		for line := range strings.Lines(p.stderr.String()) {
			if strings.Contains(line, noSpace) {
				errs = append(errs, fmt.Errorf("node %d logged: %s", p.id, tail(line)))
				break
			}
		}
	}
	for _, dir := range []string{c.dir, c.work} {
		if err := tryDisk(dir); errors.Is(err, syscall.ENOSPC) {
			errs = append(errs, fmt.Errorf("there is no space left on the disk of %s", dir))
		}
	}
	return errors.Join(errs...)
}

// tryDisk writes a test file to dir to check that there is free space.
func tryDisk(dir string) error {
	f, err := os.CreateTemp(dir, ".space-")
	if err != nil {
		return err
	}
	_, err = f.Write(make([]byte, 1<<20))
	return errors.Join(err, f.Close(), os.Remove(f.Name()))
}
