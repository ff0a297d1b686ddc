package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/proxy"
)

// quorum is a set of child processes, each running one node. Requests and responses are single lines of JSON.
type quorum struct {
	dir   string
	nodes []*process
	ports []func() // release them
}

type process struct {
	cmd *launch.Process
	ask *json.Encoder
	out *json.Decoder
}

// start starts the processes of a quorum.
func (o *options) start(name string) (*quorum, error) {
	dir, err := os.MkdirTemp(o.dir, "quorums-"+name+"-")
	if err != nil {
		return nil, err
	}
	q, program := &quorum{dir: dir}, os.Args[0]
	if strings.HasSuffix(name, other) {
		program = o.against
	}
	var addrs, listens []string
	size := cmp.Or(o.voters, 3)
	for range size {
		addr, release, err := loopback.Hold()
		if err != nil {
			return nil, errors.Join(err, q.end())
		}
		listens, q.ports = append(listens, addr), append(q.ports, release)
		if o.delay > 0 {
			link, err := proxy.Start(addr, proxy.Delay(o.delay))
			if err != nil {
				return nil, errors.Join(err, q.end())
			}
			addr, q.ports = link.Addr, append(q.ports, link.Close)
		}
		addrs = append(addrs, addr)
	}
	for i := range size {
		c := config{ID: i + 1, Addrs: addrs, Listen: listens[i], Dir: filepath.Join(dir, strconv.Itoa(i+1)), Quick: o.quick}
		if o.trace != "" {
			c.Trace = filepath.Join(o.trace, filepath.Base(dir))
		}
		if err := q.add(program, strings.TrimSuffix(name, other), c); err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", name, err), q.end())
		}
	}
	return q, nil
}

// add starts a process.
func (q *quorum) add(program, name string, c config) error {
	text, err := json.Marshal(setup{name, c})
	if err != nil {
		return err
	}
	cmd := exec.Command(program, nodeCommand, string(text))
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	p := &process{ask: json.NewEncoder(in), out: json.NewDecoder(out)}
	if p.cmd, err = launch.StartLogged(cmd, c.Dir+".err"); err != nil {
		return err
	}
	q.nodes = append(q.nodes, p)
	return nil
}

// end kills the remaining processes and deletes their files.
func (q *quorum) end() error {
	for _, p := range q.nodes {
		p.cmd.Kill()
	}
	for _, release := range q.ports {
		release()
	}
	return os.RemoveAll(q.dir)
}

func (p *process) do(r request) (a answer, err error) {
	if err := p.ask.Encode(r); err != nil {
		return a, err
	}
	if err := p.out.Decode(&a); err != nil {
		return a, err
	}
	if a.Error != "" {
		return a, errors.New(a.Error)
	}
	return a, nil
}

// leader waits for a node that leads.
func (q *quorum) leader() (int, error) {
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		for i, p := range q.nodes {
			a, err := p.do(request{Do: "leads"})
			if err != nil {
				return 0, fmt.Errorf("node %d: %w: %s", i+1, err, launch.Tail(p.cmd.Output(), 500))
			}
			if a.Leads {
				return i, nil
			}
		}
	}
	return 0, errors.New("no leader within 20 s")
}

// measure runs the writers for a while and counts the resource use of all nodes.
func (q *quorum) measure(load request) (r result, err error) {
	leader, err := q.leader()
	if err != nil {
		return r, err
	}
	before, err := q.used()
	if err != nil {
		return r, err
	}
	load.Do = "load"
	a, err := q.nodes[leader].do(load)
	if err != nil {
		return r, err
	}
	after, err := q.used()
	if err != nil {
		return r, err
	}
	r = a.Result
	r.CPU = float64((after.CPU - before.CPU).Nanoseconds()) / 1e3 / float64(r.Commits)
	r.Allocs = float64(after.Allocs-before.Allocs) / float64(r.Commits)
	return r, nil
}

func (q *quorum) used() (sum usage, err error) {
	for _, p := range q.nodes {
		a, err := p.do(request{Do: "usage"})
		if err != nil {
			return sum, err
		}
		sum.CPU += a.Usage.CPU
		sum.Allocs += a.Usage.Allocs
	}
	return sum, nil
}

// failover sends a signal to the leader and returns the time until a new leader commits.
func (q *quorum) failover(signal syscall.Signal) (time.Duration, error) {
	if _, err := q.measure(request{Clients: 1, Size: 100, Lasts: 300 * time.Millisecond}); err != nil {
		return 0, err
	}
	leader, err := q.leader()
	if err != nil {
		return 0, err
	}
	// Wait a random time, because a leader can fail at any point between two heartbeats.
	time.Sleep(time.Duration(time.Now().UnixNano() % int64(200*time.Millisecond)))
	first := make(chan answer, len(q.nodes))
	for i, p := range q.nodes {
		if i != leader {
			go func() {
				a, _ := p.do(request{Do: "lead"})
				first <- a
			}()
		}
	}
	time.Sleep(20 * time.Millisecond)
	began := time.Now()
	if err := q.nodes[leader].cmd.Process.Signal(signal); err != nil {
		return 0, err
	}
	select {
	case a := <-first:
		return a.At.Sub(began), nil
	case <-time.After(20 * time.Second):
		return 0, errors.New("no new leader within 20 s")
	}
}
