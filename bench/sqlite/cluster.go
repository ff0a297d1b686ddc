package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/launch"
)

// cluster runs the nodes as processes of this program. Its context ends at the first failure, after which all calls
// return at once.
type cluster struct {
	ctx         context.Context
	fail        context.CancelCauseFunc
	dir         string
	addrs, webs []string
	processes   []*launch.Process
}

const (
	anyNode = -1
	// patience is how long a request may fail. A majority runs for most of that time.
	patience = 2 * time.Minute
)

func withCluster(parent string, size int, run func(*cluster) error) error {
	dir, err := os.MkdirTemp(parent, "sqlite")
	if err != nil {
		return err
	}
	c := &cluster{processes: make([]*launch.Process, size)}
	if c.dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	c.ctx, c.fail = context.WithCancelCause(context.Background())
	var addrs []string
	for range 2 * size {
		addr, release, err := loopback.Hold()
		if err != nil {
			return err
		}
		defer release()
		addrs = append(addrs, addr)
	}
	c.addrs, c.webs = addrs[:size], addrs[size:]
	for i := range size {
		c.start(i)
	}
	err = run(c)
	for i := range size {
		c.kill(i)
	}
	if err = errors.Join(context.Cause(c.ctx), err); err != nil {
		return fmt.Errorf("%w\nthe nodes' files are in %s", err, dir)
	}
	return os.RemoveAll(dir)
}

func (c *cluster) nodeDir(i int) string { return filepath.Join(c.dir, strconv.Itoa(i)) }

func (c *cluster) start(i int) {
	cmd := exec.Command(os.Args[0], "-node", strconv.Itoa(i), "-dir", c.nodeDir(i), "-http", c.webs[i], "-addrs", strings.Join(c.addrs, ","))
	var err error
	c.processes[i], err = launch.StartLogged(cmd, c.nodeDir(i)+".log")
	c.check(err)
}

func (c *cluster) kill(i int) {
	if p := c.processes[i]; p != nil && !p.Running() && p.ProcessState.Exited() {
		c.fail(fmt.Errorf("node %d has exited by itself: %s", i, launch.Tail(p.Output(), 1000)))
	}
	c.processes[i].Kill()
}

func (c *cluster) signal(i int, s os.Signal) {
	if c.ctx.Err() == nil {
		c.check(c.processes[i].Process.Signal(s))
	}
}

func (c *cluster) check(err error) {
	if err != nil {
		c.fail(err)
	}
}

// call repeats a request until it succeeds.
func (c *cluster) call(node int, path, body string) string {
	for began := time.Now(); c.ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		at := node
		if node == anyNode {
			at = rand.IntN(len(c.webs))
		}
		result, err := post("http://"+c.webs[at]+path, body)
		if err == nil {
			return result
		}
		if time.Since(began) > patience {
			c.fail(fmt.Errorf("%s has failed for %v, last on node %d: %w", path, patience, at, err))
		}
	}
	return ""
}

// writer returns a function that applies each command exactly once.
func (c *cluster) writer() func(command string) string {
	session, number := url.QueryEscape(c.call(anyNode, "/session", "")), 0
	return func(command string) string {
		number++
		return c.call(anyNode, fmt.Sprintf("/apply?session=%s&n=%d", session, number), command)
	}
}

func post(to, body string) (string, error) {
	r, err := (&http.Client{Timeout: 2 * time.Second}).Post(to, "text/plain", strings.NewReader(body))
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	result, err := io.ReadAll(r.Body)
	if err == nil && r.StatusCode != http.StatusOK {
		err = errors.New(string(result))
	}
	return string(result), err
}
