package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These are the operations of IncrementalAlterConfigs.
const (
	opSet      = 0
	opDelete   = 1
	opAppend   = 2
	opSubtract = 3
)

// change is an IncrementalAlterConfigs or AlterConfigs request in progress.
type change struct {
	resources []kmsg.IncrementalAlterConfigsRequestResource
	times     map[resource]int // how often each resource appears in resources
	replace   bool             // AlterConfigs: keys that are not named are deleted
	validate  bool             // only
	forwarded bool             // the request was forwarded by a broker
	rights    *brokers.Rights  // the client's permissions
	refused   []*refusal       // one entry per resource; nil on success
	came      time.Time
	done      chan struct{}
}

// alter handles IncrementalAlterConfigs (ControllerApis.handleIncrementalAlterConfigs). Each resource changes
// atomically, and independently of the others.
func (c *Controller) alter(ctx context.Context, q *kmsg.IncrementalAlterConfigsRequest, who node.Caller, replace bool) *kmsg.IncrementalAlterConfigsResponse {
	ch := &change{
		resources: q.Resources, times: map[resource]int{}, replace: replace, validate: q.ValidateOnly, forwarded: who.Forwarded,
		rights: c.rights(who), refused: make([]*refusal, len(q.Resources)), done: make(chan struct{}),
	}
	for _, r := range q.Resources {
		ch.times[resource{int8(r.ResourceType), r.ResourceName}]++
	}
	c.submit(ctx, ch)
	resp := kmsg.NewPtrIncrementalAlterConfigsResponse()
	for i, r := range q.Resources {
		if ch.refused[i] == duplicateResource { // reported once
			of := resource{int8(r.ResourceType), r.ResourceName}
			ch.times[of]--
			if ch.times[of] > 0 {
				continue
			}
		}
		out := kmsg.NewIncrementalAlterConfigsResponseResource()
		out.ResourceType, out.ResourceName = r.ResourceType, r.ResourceName
		out.ErrorCode, out.ErrorMessage = ch.refused[i].fields()
		resp.Resources = append(resp.Resources, out)
	}
	return resp
}

// replace handles AlterConfigs, which replaces the whole configuration of each resource.
func (c *Controller) replace(ctx context.Context, q *kmsg.AlterConfigsRequest) kmsg.Response {
	incremental := &kmsg.IncrementalAlterConfigsRequest{ValidateOnly: q.ValidateOnly}
	for _, r := range q.Resources {
		sets := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: r.ResourceType, ResourceName: r.ResourceName}
		for _, cfg := range r.Configs {
			sets.Configs = append(sets.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: cfg.Name, Op: opSet, Value: cfg.Value})
		}
		incremental.Resources = append(incremental.Resources, sets)
	}
	resp := kmsg.NewPtrAlterConfigsResponse()
	for _, r := range c.alter(ctx, incremental, node.CallerOf(ctx), true).Resources {
		resp.Resources = append(resp.Resources, kmsg.AlterConfigsResponseResource(r))
	}
	return resp
}

// changeQueue holds the changes that wait for the previous batch to commit.
type changeQueue struct {
	mu      sync.Mutex
	waiting []*change // guarded by mu
	busy    bool      // a goroutine is draining the queue; guarded by mu
}

// submit queues a change and waits for its result. It withdraws a waiting change if the client disconnects.
func (c *Controller) submit(ctx context.Context, ch *change) {
	ch.came = time.Now()
	q := &c.changes
	q.mu.Lock()
	if len(q.waiting) >= maxWaiting {
		q.mu.Unlock()
		refuseAll([]*change{ch}, errQueueFull)
		return
	}
	q.waiting = append(q.waiting, ch)
	var disconnected <-chan struct{}
	if q.busy {
		disconnected = node.Disconnected(ctx)
	} else {
		q.busy = true
		go c.drain()
	}
	q.mu.Unlock()
	select {
	case <-ch.done:
		return
	case <-disconnected:
	}
	q.mu.Lock()
	if i := slices.Index(q.waiting, ch); i >= 0 {
		q.waiting = slices.Delete(q.waiting, i, i+1)
		refuseAll([]*change{ch}, errDisconnected)
		close(ch.done)
	}
	q.mu.Unlock()
	<-ch.done
}

// drain processes the queue until it is empty. Every batch finishes, at the latest when the node stops or loses
// leadership.
func (c *Controller) drain() {
	q := &c.changes
	for {
		q.mu.Lock()
		n := min(len(q.waiting), maxTogether)
		group := q.waiting[:n:n]
		q.waiting = q.waiting[n:]
		if n == 0 {
			q.busy, q.waiting = false, nil
			q.mu.Unlock()
			return
		}
		q.mu.Unlock()
		c.commit(group)
		for _, ch := range group {
			close(ch.done)
		}
		c.awaitAnswered(len(group))
	}
}

// awaitAnswered gives the clients of a slow commit time to send their next changes, which would otherwise miss the next
// batch and wait for two commits. It takes half of [pipeline.linger], so that the batch still joins the pipeline's next group.
func (c *Controller) awaitAnswered(answered int) {
	q := &c.changes
	q.mu.Lock()
	clients := answered + len(q.waiting)
	q.mu.Unlock()
	if t := c.term.Load(); t != nil && clients > 1 {
		time.Sleep(t.pipeline.linger() / 2)
	}
}

// maxTogether is the maximum number of changes in one batch.
const maxTogether = 500

// commit validates changes and commits their records as one batch. Nothing is committed if another node has become
// leader in the meantime.
func (c *Controller) commit(group []*change) {
	var tooLarge error
	last := <-c.begin(context.Background(), ordinary, group[0].came, func(m *image.Image, _ *brokers.Env) [][][]byte {
		switch before, all := c.configRecords(m, group); {
		case len(all) > brokers.MaxRecords:
			tooLarge = errTooManyRecords
		case len(all) > 0:
			return append(c.batches(before), all)
		}
		return nil
	})
	if last != nil { // a refusal may be based on records that were never committed
		for _, ch := range group {
			clear(ch.refused)
		}
	}
	last = cmp.Or(last, tooLarge)
	if errors.Is(last, node.ErrTooLarge) && !errors.Is(last, node.ErrUnknown) && len(group) > 1 {
		for i := range group {
			clear(group[i].refused)
			c.commit(group[i : i+1])
		}
		return
	}
	refuseAll(group, last)
}

// refuseAll reports an error, if not nil, for each resource that has no refusal yet.
func refuseAll(group []*change, err error) {
	if refused := refusalOf(err); refused != nil {
		for _, ch := range group {
			for i := range ch.refused {
				ch.refused[i] = cmp.Or(ch.refused[i], refused)
			}
		}
	}
}

var (
	errTooManyRecords = fmt.Errorf("%w: the request would write more than %d metadata records: split it", node.ErrTooLarge, brokers.MaxRecords)
	errTooManyBytes   = fmt.Errorf("%w: the request would write more than %d bytes of metadata records: split it", node.ErrTooLarge, maxBatchBytes)
)
