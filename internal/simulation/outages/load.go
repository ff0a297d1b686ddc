package outages

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/replicated"
)

// method is a method of an embedded node.
type method string

const (
	apply      method = "apply"
	submit     method = "submit"
	query      method = "query"
	queryStale method = "stale"
)

func (m method) writes() bool { return m == apply || m == submit }

// place is a node, by its role at the start.
type place string

const (
	theLeader place = "leader"
	// theFollower is the one to which [favourite] gives a fault.
	theFollower place = "follower"
)

// callers is one part of a load. Its calls begin at random times, whether or not earlier ones have returned.
type callers struct {
	method method
	at     place
	// perSecond is the rate of bursts. With 0, there is a single one.
	perSecond float64
	burst     int           // 0: one call
	from      time.Duration // when they begin
	timeout   time.Duration // 0: that of the steady clients
	// isErratic makes the timeouts random, from 1/128 to the whole.
	isErratic          bool
	bytes, resultBytes int
	cost               time.Duration
	// isBackground leaves the calls out of [LoadFailed] and [LoadLatency].
	isBackground bool
}

// load returns a scenario in which callers use embedded nodes for some time, while the leader gets a fault.
func load(lasts time.Duration, f fault, all ...callers) func(*run) {
	return func(r *run) {
		r.begin()
		e := r.program.(*embedded)
		var calls sync.WaitGroup
		for _, c := range all {
			g := generator{c, e, r.leader, rand.New(rand.NewPCG(r.random.Uint64(), 0)), &calls}
			if c.at == theFollower {
				g.member = r.followers[0]
			}
			calls.Go(func() { g.runUntil(r.began.Add(lasts)) })
		}
		f(r, r.leader)
		calls.Wait()
		r.awaitReady(r.leader) // the commands that have failed may still run
		r.must(e.journal.measure(r.measures, r.log))
	}
}

// generator makes the calls of some callers.
type generator struct {
	callers
	program *embedded
	member  *member
	random  *rand.Rand
	calls   *sync.WaitGroup
}

func (g generator) runUntil(end time.Time) {
	for time.Sleep(g.from); time.Now().Before(end); {
		if n := g.program.nodes[g.member.id].Load(); n != nil {
			for range max(1, g.burst) {
				g.start(n)
			}
		}
		if g.perSecond == 0 {
			return
		}
		pause := time.Duration(g.random.ExpFloat64() / g.perSecond * float64(time.Second))
		time.Sleep(min(pause, time.Until(end)))
	}
}

func (g generator) start(n *replicated.Node) {
	timeout := cmp.Or(g.timeout, deadline)
	if g.isErratic {
		timeout >>= g.random.IntN(8)
	}
	limited, cancel := context.WithTimeout(context.Background(), timeout)
	j := &g.program.journal
	c := &loadCall{callers: &g.callers, node: n, ctx: pooledContext{Context: limited}}

	j.submitting.Lock()
	defer j.submitting.Unlock()
	data := order{j.begin(c), g.cost, g.resultBytes}.encode(g.bytes)
	var await func() ([]byte, error)
	switch g.method {
	case submit:
		await = n.Submit(&c.ctx, data).Result
	case apply:
		await = func() ([]byte, error) { return n.Apply(&c.ctx, data) }
	case query:
		await = func() ([]byte, error) { return n.Query(&c.ctx, data) }
	case queryStale:
		await = func() ([]byte, error) { return n.QueryStale(data) }
	}
	g.calls.Go(func() {
		defer cancel()
		result, err := await()
		c.ctx.isReturned.Store(true)
		j.end(c, result, err)
	})
}

// pooledContext notices a use after its call. By then, some web frameworks have given a context to another request.
type pooledContext struct {
	context.Context
	isReturned, wasUsedLate atomic.Bool
}

func (c *pooledContext) use() context.Context {
	if c.isReturned.Load() {
		c.wasUsedLate.Store(true)
	}
	return c.Context
}

func (c *pooledContext) Deadline() (time.Time, bool) { return c.use().Deadline() }
func (c *pooledContext) Done() <-chan struct{}       { return c.use().Done() }
func (c *pooledContext) Err() error                  { return c.use().Err() }
func (c *pooledContext) Value(key any) any           { return c.use().Value(key) }
