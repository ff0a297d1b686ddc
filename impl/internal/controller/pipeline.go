package controller

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/node/observe"
	"github.com/quorate/quorate/kafka/records"
)

// pipeline lets a term's decisions run before the earlier ones are committed. It writes them in order, one group at
// a time, so all decisions that were made during one commit share the next. spec/designs/leadership/pipeline_test.go
// specifies it.
//
// Only the holder of [Controller].queue may call its methods.
type pipeline struct {
	c *Controller
	t *term

	latest *run // the run of the last decision, or nil

	mu      sync.Mutex
	current *run // the run with uncommitted decisions, or nil; guarded by mu

	discarded atomic.Bool  // a run has failed, and the next has not begun
	fastest   atomic.Int64 // the least time that a write has taken, or 0
}

// run is a series of decisions, each on the result of the one before. If one fails, all later ones fail too, and the
// next run starts from the committed state.
type run struct {
	// These fields belong to the holder of the queue. The records in unapplied are replayed only if another decision
	// needs them.
	image     *image.Image // nil once no decision can use it
	release   func()
	next      int64      // the offset after the records in image
	unapplied [][][]byte // nil once size exceeds maxRun
	records   int        // that image lacks
	decoder   records.Decoder
	size      int
	// isrs, if not nil, shows that the records in unapplied change only the ISRs and leaders of these partitions.
	isrs image.PartitionSet

	// These fields are guarded by the pipeline's mu.
	waiting []*proposal
	pending int // the size of the uncommitted decisions
	failed  error
	idle    chan struct{} // closed when the run has no more uncommitted decisions
}

// proposal is a decision that waits for its commit. It has no batches if it changed nothing.
type proposal struct {
	batches [][][]byte
	size    int
	done    chan error
}

// A run ends when its size exceeds maxRun. This bounds the uncommitted decisions, and the memory that the run's image
// does not share with the committed one. Records and decisions count with an overhead in bytes. isr.go has an
// exception.
const (
	maxRun      = 16 << 20
	perRecord   = 128
	perDecision = maxRun / maxWaiting
)

// state returns the run for the next decision. Its image includes all earlier decisions.
func (p *pipeline) state() *run {
	p.mu.Lock()
	r := p.current
	p.mu.Unlock()
	if r == nil || r.image == nil || r.size > maxRun || p.commitsSooner(r) || r.catchUp() != nil { // the state machine reports an invalid record
		p.latest.end()
		p.drain()
		if p.discarded.Swap(false) {
			p.t.sessions.DiscardDecisions()
		}
		r = new(run)
		r.image, r.next, r.release = p.c.lend()
		p.latest = r
	}
	return r
}

// end releases the image of a run, which may be nil. Applying records is cheaper while no run shares the committed
// image.
func (r *run) end() {
	if r != nil && r.image != nil {
		r.release()
		r.image, r.unapplied, r.isrs = nil, nil, nil
	}
}

// replayTime is roughly how long it takes to apply a record.
const replayTime = 3 * time.Microsecond

// commitsSooner reports whether waiting for the commit of a large decision is faster than applying its records twice,
// to the run's image and to the committed one.
func (p *pipeline) commitsSooner(r *run) bool {
	return r.records > sharedRecords && time.Duration(r.records)*replayTime > time.Duration(p.fastest.Load())
}

// catchUp applies the records of the run's decisions to its image.
func (r *run) catchUp() error {
	for _, batch := range r.unapplied {
		for i, b := range batch {
			image.Prefetch(r.image, batch, i, image.ChangedPartition)
			record, _, err := r.decoder.Decode(b)
			if err == nil {
				err = r.image.Replay(record, r.next)
			}
			if err != nil {
				return err
			}
			r.next++
		}
	}
	r.unapplied, r.records, r.isrs = nil, 0, nil
	return nil
}

// drain waits until every decision has been applied or has failed.
func (p *pipeline) drain() {
	p.mu.Lock()
	r := p.current
	p.mu.Unlock()
	if r != nil {
		<-r.idle
	}
}

// submit queues the batches of a decision that was made on a run's image. The channel receives the outcome, once they
// and all earlier ones are committed and applied. isrs is the new value of that field of the run.
func (p *pipeline) submit(r *run, batches [][][]byte, isrs image.PartitionSet) <-chan error {
	x := &proposal{batches, perDecision, make(chan error, 1)}
	for _, batch := range batches {
		x.size += sizeOf(batch) + perRecord*len(batch)
		r.records += len(batch)
	}
	observe.If(r.records > sharedRecords, observe.LargeDecision)
	r.unapplied, r.size, r.isrs = append(r.unapplied, batches...), r.size+x.size, isrs
	if isrs == nil && p.commitsSooner(r) {
		r.end()
	} else if r.size > maxRun {
		r.unapplied = nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.failed != nil {
		x.done <- r.failed
		return x.done
	}
	r.waiting, r.pending = append(r.waiting, x), r.pending+x.size
	if p.current == nil {
		p.current, r.idle = r, make(chan struct{})
		go p.write(r)
	}
	return x.done
}

func sizeOf(batch [][]byte) (bytes int) {
	for _, b := range batch {
		bytes += len(b)
	}
	return bytes
}

// write commits a run's decisions until none is waiting, or until one fails.
func (p *pipeline) write(r *run) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(r.waiting) > 0 {
		group := r.waiting
		r.waiting = nil
		p.mu.Unlock()
		err := p.commit(group)
		p.mu.Lock()
		if needsCommit(err) {
			p.confirmLater(r, group)
			continue
		}
		if err != nil {
			r.failed = notWritten(err)
			p.discarded.Store(true)
			p.t.interrupted.Store(true)
			for _, x := range r.waiting {
				x.done <- r.failed
			}
			r.waiting = nil
		}
		for _, x := range group {
			r.pending -= x.size
			x.done <- err
		}
		if wait := p.linger(); err == nil && wait > 0 && len(group)+len(r.waiting) > 1 {
			p.mu.Unlock()
			time.Sleep(wait)
			p.mu.Lock()
		}
	}
	p.current = nil
	close(r.idle)
}

// linger returns how long the next group waits for the clients that were just answered. A broker sends its next
// request at once, and would otherwise miss that group and wait for two commits. Only slow commits are worth it.
func (p *pipeline) linger() time.Duration {
	if commit := time.Duration(p.fastest.Load()); commit >= 8*time.Millisecond {
		return min(commit/8, 10*time.Millisecond)
	}
	return 0
}

// notWritten returns the error of a decision that is discarded because an earlier one failed.
func notWritten(cause error) error {
	if lostLeadership(cause) {
		return node.ErrNotLeader
	}
	return fmt.Errorf("%w: an earlier request failed, so this one was discarded: retry it", node.ErrBusy)
}

func lostLeadership(err error) bool {
	return errors.Is(err, node.ErrNotLeader) || errors.Is(err, node.ErrStopped) || errors.Is(err, node.ErrUnknown)
}

// commit writes a group of decisions, and waits until they are applied. That also proves that this node led when it
// made them. A group without records needs a read barrier instead.
func (p *pipeline) commit(group []*proposal) (err error) {
	quorum, batches := *p.c.quorum.Load(), merge(group)
	if len(batches) > 0 {
		began := time.Now()
		err = proposeAll(p.t.lease, quorum, p.t.epoch, slices.Values(batches))
		if took, least := int64(time.Since(began)), p.fastest.Load(); err == nil && (least == 0 || took < least) {
			p.fastest.Store(took)
		}
	} else if _, err = quorum.Read(p.t.lease); err == nil && p.t.superseded.Load() {
		err = node.ErrNotLeader
	}
	err = p.t.outcome(err)
	if lostLeadership(err) { // the records may yet be committed, so no later decision may assume that they are not
		p.t.superseded.Store(true)
	}
	if err != nil && len(group) > 1 && len(batches) > 1 { // the earlier batches may be committed
		return fmt.Errorf("%w: %w", node.ErrUnknown, err)
	}
	return err
}

// These are the limits of a batch that several decisions share.
const (
	sharedRecords = 1000
	sharedBytes   = 1 << 20
)

// merge returns the batches of a group. It joins small ones, and never splits one.
func merge(group []*proposal) (all [][][]byte) {
	bytes := 0 // of the last batch
	for _, x := range group {
		for i, batch := range x.batches {
			size, last := sizeOf(batch), len(all)-1
			if i == 0 && last >= 0 && len(all[last])+len(batch) <= sharedRecords && bytes+size <= sharedBytes {
				all[last], bytes = append(all[last], batch...), bytes+size
			} else {
				all, bytes = append(all, slices.Clip(batch)), size
			}
		}
	}
	return all
}
