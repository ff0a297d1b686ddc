package volumes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"syscall"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// library is an application that embeds a node, and exits when that stops.
type library struct {
	*run
	opened map[*simhost.Process]*replicated.Node
}

func newLibrary(r *run) *library { return &library{r, map[*simhost.Process]*replicated.Node{}} }

func (l *library) config(n *simcluster.Node, p *simhost.Process) replicated.Config {
	trace, timeout := l.TraceFile(n), core.Ticks(unit.Milliseconds())
	return replicated.Config{
		ID: n.ID, Dir: simcluster.DataDir, Addr: n.Addr(), Machine: new(journal), SnapshotBytes: l.plan.logBytes,
		Join: simcluster.Addrs(l.Nodes), Bootstrap: l.creating || l.plan.createsCluster(),
		Logger: slog.New(slog.NewTextHandler(l.Output(p), nil)),
		Tune: func(c *node.Config) {
			c.Host, c.CheckEvery = p.Host, l.plan.checkEvery
			c.Core.FetchTimeout, c.Core.RequestTimeout = timeout, timeout
			c.Core.ElectionTimeout, c.Core.ElectionBackoffMax = timeout/2, timeout/2
			c.Log.SegmentBytes, c.Retention = l.plan.logBytes, snapshot.Retention{MaxBytes: 2 * l.plan.logBytes, MaxMs: -1}
			c.Trace, c.TraceKey = trace, []byte(simcluster.TraceKey)
		},
	}
}

func (l *library) serve(n *simcluster.Node, p *simhost.Process) error {
	cfg, signals := l.config(n, p), make(chan os.Signal, 1)
	p.Host.Notify(signals, os.Interrupt, syscall.SIGTERM)
	running, stop := context.WithCancel(p.Context)
	go func() {
		<-signals // at the latest when the process ends
		stop()
	}()
	return l.CallIn(p, 0, func(context.Context) error {
		opened, err := replicated.Open(running, cfg)
		if err != nil {
			return err
		}
		l.Locked(func() { l.opened[p] = opened })
		select {
		case <-running.Done():
		case <-opened.Done():
		}
		return opened.Close()
	})
}

var errDown = errors.New("the node is down")

// call calls a node. Whatever a killed process returns counts as an unknown outcome.
func (l *library) call(n *simcluster.Node, f func(context.Context, *replicated.Node) error) error {
	p := n.Process
	opened := l.opened[p]
	if opened == nil || p.Dead() {
		return errDown
	}
	err := l.CallIn(p, 1, func(ctx context.Context) error { return f(ctx, opened) })
	if p.Dead() {
		return errDown
	}
	return err
}

func (l *library) write(n *simcluster.Node, name, first string) (hasFirst bool, err error) {
	err = l.call(n, func(ctx context.Context, opened *replicated.Node) error {
		result, err := opened.Apply(ctx, []byte(name))
		hasFirst = string(result) == first
		return err
	})
	return hasFirst, err
}

// missing reads at every node, since each has its own machine.
func (l *library) missing(names []string) (missing []string, err error) {
	for _, n := range l.Nodes {
		var all []byte
		err := l.call(n, func(ctx context.Context, opened *replicated.Node) (err error) {
			all, err = opened.Query(ctx, nil)
			return err
		})
		if err != nil {
			return nil, err
		}
		missing = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return bytes.Contains(all, []byte(name)) })
		if len(missing) > 0 {
			break
		}
	}
	return missing, nil
}

func (l *library) allVote() error {
	for _, n := range l.Nodes {
		err := l.call(n, func(ctx context.Context, opened *replicated.Node) error {
			if _, err := opened.Query(ctx, nil); err != nil {
				return err
			}
			s := opened.Status()
			self := replicated.Member{ID: n.ID, Addr: n.Addr(), Directory: s.Directory}
			if len(s.Voters) != l.plan.voters || !slices.Contains(s.Voters, self) {
				return fmt.Errorf("the voters are %v", s.Voters)
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("node %d: %w", n.ID, err)
		}
	}
	return nil
}

func (l *library) leader() *simcluster.Node {
	for _, n := range l.Nodes {
		opened := l.opened[n.Process]
		if opened != nil && n.Running() && opened.Status().Leader == n.ID {
			return n
		}
	}
	return nil
}

func (l *library) replaceDisk(n *simcluster.Node) {
	l.installEmptyDisk(n)
	l.Until("remove the voter with the lost disk", func() error {
		at := simcluster.Pick(l.Random, l.Nodes...)
		return l.call(at, func(ctx context.Context, opened *replicated.Node) error { return opened.Remove(ctx, n.ID) })
	})
}

// journal is a machine that keeps all writes. The result of each is the first.
type journal struct{ writes []byte }

func (j *journal) Apply(name []byte) []byte {
	j.writes = append(j.writes, name...)
	return slices.Clone(j.writes[:len(name)])
}

func (j *journal) Query([]byte) []byte { return slices.Clone(j.writes) }

func (j *journal) Snapshot() (func(io.Writer) error, error) {
	writes := j.writes // they are only appended to
	return func(w io.Writer) error {
		_, err := w.Write(writes)
		return err
	}, nil
}

func (j *journal) Restore(r io.Reader) (err error) {
	j.writes, err = io.ReadAll(r)
	return err
}
