package main

// This file starts and commands the child processes of one quorum.

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/bench/internal/stages"
	"github.com/quorate/quorate/bench/internal/workload"
	"github.com/quorate/quorate/internal/shared/launch"
)

// quorum is a set of child processes, each running one node. Requests and responses are single lines of JSON.
type quorum struct {
	dir     string
	nodes   []*process
	release func() // frees the ports
}

type process struct {
	addr string
	cmd  *launch.Process
	ask  *json.Encoder
	out  *json.Decoder
	// The file of the current profile, and the role at its start.
	profile, role string
}

// start starts the processes of a quorum.
func (o *options) start(name string, w workload.Workload) (*quorum, error) {
	dir, err := os.MkdirTemp(o.dir, "quorums-"+name+"-")
	if err != nil {
		return nil, err
	}
	q, program := &quorum{dir: dir}, os.Args[0]
	if strings.HasSuffix(name, other) {
		program = o.against
	}
	configs, release, err := w.Prepare(dir, cmp.Or(o.voters, 3))
	q.release = release
	trace := ""
	if ours := systemOf(name).has&observers != 0; err == nil && ours && o.trace != "" {
		trace = filepath.Join(o.trace, filepath.Base(dir))
		err = os.MkdirAll(trace, 0o755)
	}
	if err != nil {
		return nil, errors.Join(err, q.end())
	}
	for _, c := range configs {
		c.Timeout, c.Trace = o.timeout, trace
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
	p := &process{addr: c.Listen, ask: json.NewEncoder(in), out: json.NewDecoder(out)}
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
	q.release()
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
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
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
	return 0, errors.New("no leader within a minute")
}

// result describes one turn.
type result struct {
	workload.Result
	workload.Cost
}

// measure runs a workload for a while and counts the resource use of all nodes.
func (q *quorum) measure(w workload.Workload, lasts time.Duration) (r result, err error) {
	leader, err := q.leader()
	if err != nil {
		return r, err
	}
	err = w.Observed(q.nodes[leader].addr, func() error {
		before, err := q.used()
		if err != nil {
			return err
		}
		a, err := q.nodes[w.Caller(leader, len(q.nodes))].do(request{Do: "load", Load: w.Load, Lasts: lasts})
		if err != nil {
			return err
		}
		after, err := q.used()
		r = result{a.Result, after.CostSince(before, a.Result.Commits)}
		return err
	})
	if err == nil && w.Flush > 0 && r.Flushes == 0 {
		err = errors.New("no flush was delayed: build the program for -against with build-at")
	}
	return r, err
}

// startProfiles makes each node write a CPU profile into dir.
func (q *quorum) startProfiles(dir string, round int) error {
	leader, err := q.leader()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for i, p := range q.nodes {
		name := fmt.Sprint("follower", i+1)
		p.role = "follower"
		if i == leader {
			name, p.role = "leader", "leader"
		}
		p.profile = filepath.Join(dir, fmt.Sprintf("%s-%d.pprof", name, round))
		if _, err := p.do(request{Do: "profile", File: p.profile}); err != nil {
			return err
		}
	}
	return nil
}

func (q *quorum) stopProfiles() error {
	for _, p := range q.nodes {
		if _, err := p.do(request{Do: "end-profile"}); err != nil {
			return err
		}
		if err := stages.LabelProfile(p.profile, p.role); err != nil {
			return err
		}
	}
	return nil
}

func (q *quorum) used() (sum workload.Usage, err error) {
	for _, p := range q.nodes {
		a, err := p.do(request{Do: "usage"})
		if err != nil {
			return sum, err
		}
		sum = sum.Plus(a.Usage)
	}
	return sum, nil
}
