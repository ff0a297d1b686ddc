package simtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/snapshot"
)

const (
	// patience is how long the cluster may take for an action, or to commit after it. It allows for a loaded computer.
	patience = 30 * time.Second
	// attemptTimeout is how long a client waits for one node.
	attemptTimeout = 300 * time.Millisecond
	// The maximum pauses between the actions of the operator, and between the operations of a client.
	maxActionPause, maxClientPause = 100 * time.Millisecond, 20 * time.Millisecond
)

// Operate tests a machine on real nodes, on loopback and with disks in memory. While clients run, an operator at
// random stops and restarts nodes, lets them join and leave, removes them, moves the leadership, restores the cluster
// from a backup, stalls a machine and makes snapshots fail.
//
// Besides the checks of [Run], no node may stop by itself, and the cluster must commit after every action. Duration
// is real time. The seed determines the random choices but not the timing, so the error lists the actions.
func Operate(cfg Config) (Report, error) {
	if err := cfg.complete(); err != nil {
		return Report{}, err
	}
	o := &operator{cfg: cfg, random: rand.New(rand.NewPCG(cfg.Seed, 1)), disk: fs.NewDouble(), began: time.Now(), states: states{encode: cfg.State}}
	o.ctx, o.cancel = context.WithCancelCause(context.Background())
	o.fail(o.run())
	err := context.Cause(o.ctx)
	o.cancel(nil)
	o.clients.Wait()
	o.closeAll()
	for _, release := range o.releases {
		release()
	}
	o.Restores, o.SnapshotErrors, o.StatesCompared = int(o.restores.Load()), int(o.snapshotErrors.Load()), o.states.compared
	if err == nil {
		err = checkHistory(cfg, o.History)
	} else {
		err = fmt.Errorf("simtest: seed %d: %w", cfg.Seed, err)
	}
	if err != nil {
		err = fmt.Errorf("%w. The actions were: %s", err, strings.Join(o.Actions, "; "))
	}
	return o.Report, err
}

// operator runs the cluster of Operate.
type operator struct {
	cfg      Config
	random   *rand.Rand
	disk     *fs.Double
	began    time.Time
	ctx      context.Context // ends with the first failure
	cancel   context.CancelCauseFunc
	releases []func() // of the addresses
	dirs     int      // directories used so far

	states                   states
	results                  sync.Map // each command's result on the first node that applied it, by its number
	restores, snapshotErrors atomic.Int64

	clients sync.WaitGroup
	ending  atomic.Bool
	quiet   sync.RWMutex // clients hold it for reading during an operation

	mu     sync.Mutex
	Report           // clients change History and Retries with mu
	voters []*member // changed with mu, as is each member's node
}

// member is a voter.
type member struct {
	cfg     replicated.Config
	node    *replicated.Node // nil while it is stopped
	machine *faulty
}

func running(m *member) bool { return m.node != nil }

func stalled(m *member) bool { return running(m) && m.machine.stall.Load() != nil }

func healthy(m *member) bool { return running(m) && !stalled(m) }

// those returns the voters that satisfy a condition.
func (o *operator) those(is func(*member) bool) []*member {
	return slices.DeleteFunc(slices.Clone(o.voters), func(m *member) bool { return !is(m) })
}

// fail ends the run, unless err is nil.
func (o *operator) fail(err error) {
	if err != nil {
		o.cancel(err)
	}
}

func (o *operator) run() error {
	if err := o.createCluster("", o.cfg.Nodes); err != nil {
		return err
	}
	for id := range o.cfg.Clients {
		o.clients.Go(func() { o.client(id) })
	}
	for end := time.Now().Add(o.cfg.Duration); time.Now().Before(end); {
		time.Sleep(time.Duration(o.random.Int64N(int64(maxActionPause))))
		if err := o.checkCommits(); err != nil {
			return err
		}
		if err := o.act(); err != nil {
			return err
		}
	}
	if err := o.checkCommits(); err != nil {
		return err
	}
	// Every replica catches up, so that all are compared.
	o.ending.Store(true)
	for _, m := range o.voters {
		if running(m) {
			m.machine.resume()
		} else if err := o.open(m); err != nil {
			return err
		}
	}
	o.clients.Wait()
	return o.within(func(ctx context.Context) error {
		for _, m := range o.voters {
			_, failed := m.node.NewSession(ctx)
			for target := o.leader().node.Status().Applied; failed == nil && m.node.Status().Applied < target; time.Sleep(time.Millisecond) {
				failed = cmp.Or(m.node.Err(), ctx.Err())
			}
			if failed != nil {
				return fmt.Errorf("node %d does not catch up: %w", m.cfg.ID, failed)
			}
		}
		return nil
	})
}

func (o *operator) within(f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(o.ctx, patience)
	defer cancel()
	return f(ctx)
}

// checkCommits checks that the cluster commits and applies a record. Opening a session leaves the machine unchanged.
func (o *operator) checkCommits() error {
	return o.within(func(ctx context.Context) error {
		if _, err := o.pick(healthy).node.NewSession(ctx); err != nil {
			return fmt.Errorf("the cluster does not commit, although the operator has left it a majority and a working machine: %w", err)
		}
		return nil
	})
}

// add starts a node with a new directory and the lowest free id.
func (o *operator) add(cfg replicated.Config) error {
	addr, release, err := loopback.Hold()
	if err != nil {
		return err
	}
	for slices.ContainsFunc(o.voters, func(m *member) bool { return m.cfg.ID == cfg.ID }) {
		cfg.ID++
	}
	for _, m := range o.those(running) {
		cfg.Join = append(cfg.Join, m.cfg.Addr)
	}
	o.releases, cfg.Addr, cfg.Dir = append(o.releases, release), addr, o.newDir()
	cfg.SnapshotBytes, cfg.Logger = 2000, slog.New(slog.DiscardHandler)
	cfg.Tune = func(c *node.Config) {
		c.FS, c.Core = o.disk, core.Config{ElectionTimeout: 100, ElectionBackoffMax: 100, FetchTimeout: 300, RequestTimeout: 400}
		c.Log.SegmentBytes, c.Retention = 4000, snapshot.Retention{MaxBytes: 1, MaxMs: -1}
	}
	m := &member{cfg: cfg}
	if err := o.open(m); err != nil {
		return err
	}
	m.cfg.Restore = ""
	o.mu.Lock()
	defer o.mu.Unlock()
	o.voters = append(o.voters, m)
	return nil
}

func (o *operator) newDir() string {
	o.dirs++
	return fmt.Sprint("dir", o.dirs)
}

// createCluster starts a new cluster, from a backup unless that is empty.
func (o *operator) createCluster(backup string, voters int) error {
	err := o.add(replicated.Config{Bootstrap: backup == "", Restore: backup})
	for err == nil && len(o.voters) < voters {
		err = o.add(replicated.Config{})
	}
	return err
}

func (o *operator) open(m *member) error {
	m.machine = &faulty{StateMachine: o.cfg.New(), o: o}
	m.cfg.Machine = m.machine
	return o.within(func(ctx context.Context) error {
		n, err := replicated.Open(ctx, m.cfg)
		if err != nil {
			return err
		}
		go func(id int) {
			if <-n.Done(); n.Err() != nil {
				o.fail(fmt.Errorf("node %d has stopped by itself: %w", id, n.Err()))
			}
		}(m.cfg.ID)
		o.mu.Lock()
		defer o.mu.Unlock()
		m.node = n
		return nil
	})
}

// close stops a node if it runs.
func (o *operator) close(m *member) {
	if n := m.node; n != nil {
		o.mu.Lock()
		m.node = nil
		o.mu.Unlock()
		m.machine.resume()
		n.Close() // the goroutine of open reports an error
	}
}

func (o *operator) closeAll() {
	for _, m := range o.voters {
		o.close(m)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.voters = nil
}

// client runs one operation at a time, and retries it at random nodes until it completes.
func (o *operator) client(id int) {
	random := rand.New(rand.NewPCG(o.cfg.Seed, uint64(2+id)))
	var session replicated.Session
	for seq := uint64(1); !o.ending.Load() && o.ctx.Err() == nil; seq++ {
		time.Sleep(time.Duration(random.Int64N(int64(maxClientPause))))
		o.mu.Lock()
		in := o.cfg.Next(random)
		o.mu.Unlock()
		o.quiet.RLock()
		op := porcupine.Operation{ClientId: id, Input: in, Call: time.Since(o.began).Microseconds()}
		err := o.retry(random, func(ctx context.Context, n *replicated.Node) (err error) {
			if session == "" {
				if session, err = n.NewSession(ctx); err != nil {
					return err
				}
			}
			if in.Query {
				op.Output, err = n.Query(ctx, in.Input)
			} else {
				op.Output, err = n.ApplyOnce(ctx, session, seq, in.Input)
			}
			return err
		})
		op.Return = time.Since(o.began).Microseconds()
		o.quiet.RUnlock()
		if err != nil {
			o.fail(fmt.Errorf("the operation %.200q of client %d does not complete: %w", in.Input, id, err))
			return
		}
		o.mu.Lock()
		o.History = append(o.History, op)
		o.mu.Unlock()
	}
}

func (o *operator) retry(random *rand.Rand, attempt func(context.Context, *replicated.Node) error) error {
	for end := time.Now().Add(2 * patience); ; time.Sleep(time.Millisecond) {
		o.mu.Lock()
		up := o.those(running)
		if len(up) == 0 { // a restore has failed
			o.mu.Unlock()
			return replicated.ErrStopped
		}
		n := up[random.IntN(len(up))].node
		o.mu.Unlock()
		ctx, cancel := context.WithTimeout(o.ctx, attemptTimeout)
		err := attempt(ctx, n)
		cancel()
		if err == nil || errors.Is(err, replicated.ErrTooLarge) || errors.Is(err, replicated.ErrSession) || o.ctx.Err() != nil || time.Now().After(end) {
			return err
		}
		o.mu.Lock()
		o.Retries++
		o.mu.Unlock()
	}
}
