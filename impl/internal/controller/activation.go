package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
)

// term is an epoch in which this node leads.
type term struct {
	epoch int32
	// activated is closed when activation has ended, and active is set if it succeeded.
	activated chan struct{}
	active    bool
	ended     chan struct{} // closed when the node no longer leads in this epoch
	// lease ends soon after the node has stopped leading, even if its replica or its state machine is stuck. Every wait for
	// the quorum uses it, so that the clients try another node.
	lease context.Context
	// superseded is set when the term has ended, when a commit has found that it has, or when records of a later epoch
	// are applied.
	superseded atomic.Bool
	// interrupted is set while the log may have only the first batches of a decision.
	interrupted atomic.Bool
	pipeline    pipeline
	sessions    *brokers.Sessions
	assignments waitingAssignments
	// committed is a read-only copy of the applied metadata without the partitions. It needs no lock.
	committed atomic.Pointer[image.Image]
}

// publish updates the committed metadata of a term, which may be nil, after records of an epoch were applied. Only the
// state machine's goroutine may call it.
func (c *Controller) publish(t *term, epoch int32) {
	if t != nil {
		if epoch > t.epoch {
			t.superseded.Store(true)
		}
		t.committed.Store(c.view())
	}
}

// activeTerm returns the term in which this node is the active controller, or nil. It waits for an activation in
// progress, so that no write or response precedes the activation.
func (c *Controller) activeTerm() *term {
	t := c.term.Load()
	if t == nil {
		return nil
	}
	<-t.activated
	if !t.active || t.superseded.Load() || !c.leadsIn(t.epoch) {
		return nil
	}
	return t
}

// maxReplayWait is how long a request waits for a new leader to apply the log.
const maxReplayWait = time.Second

// awaitTerm is like activeTerm, but first waits for a node that was elected and is still applying the log. After
// NOT_CONTROLLER, each broker would reconnect to it 20 times a second, and slow it down.
func (c *Controller) awaitTerm(ctx context.Context) *term {
	if changed := *c.leaderChanged.Load(); c.term.Load() == nil && c.elected() {
		select {
		case <-changed:
		case <-time.After(maxReplayWait):
		case <-ctx.Done():
		}
	}
	return c.activeTerm()
}

// elected reports whether the node leads the quorum, which its state machine may not know yet.
func (c *Controller) elected() bool {
	q := c.quorum.Load()
	if q == nil {
		return false
	}
	n, ok := (*q).(interface{ State() node.State })
	return ok && n.State().Role == core.Leader
}

// LeaderChange implements [node.Machine]. A new leader has applied all records of earlier epochs, so activation
// sees the complete state (QuorumController.claim, completeActivation).
func (c *Controller) LeaderChange(l node.Leadership) {
	defer func() { close(*c.leaderChanged.Swap(new(make(chan struct{})))) }()
	c.begins(start{})
	c.stepsDown()
	if t := c.term.Swap(nil); t != nil {
		t.superseded.Store(true)
		close(t.ended)
	}
	if !l.Self {
		return
	}
	c.claims(l.Epoch)
	t := &term{epoch: l.Epoch, activated: make(chan struct{}), ended: make(chan struct{}), lease: c.watchLease(l.Epoch)}
	t.sessions = brokers.NewSharedSessions(cmp.Or(c.cfg.SessionTimeout, defaultSessions), new(sync.Mutex))
	t.sessions.AwaitBrokers(c.searchTime())
	t.pipeline.c, t.pipeline.t = c, t
	c.publish(t, t.epoch)
	t.interrupted.Store(brokers.MayResume(c.image))
	c.term.Store(t)
	c.startTasks(t)
	records, err := c.activation()
	c.activates(l.Epoch, records, err)
	if err == nil && len(records) == 0 {
		t.active = true
		close(t.activated)
		return
	}
	go func() {
		defer close(t.activated)
		<-c.used
		quorum := *c.quorum.Load()
		if err == nil {
			err = c.writeChunks(quorum, t, records)
		}
		switch {
		case err == nil:
			t.active = true
		case errors.Is(err, node.ErrNotLeader), errors.Is(err, node.ErrUnknown), errors.Is(err, node.ErrStopped):
			// The next leader repeats the activation, based on the committed records.
		default:
			quorum.Fail(fmt.Errorf("activation in epoch %d: %w", t.epoch, err))
		}
	}()
}

// activation returns the records that a new leader must write first (ActivationRecordsGenerator). They abort any
// open transaction, and add the bootstrap records unless the state outside that transaction already has them
// (MustWrite and MustAbort in spec/bootstrap).
func (c *Controller) activation() ([][]byte, error) {
	var records [][]byte
	open, version := c.state.log.Transaction != nil, c.state.version()
	if version > 0 {
		switch {
		case open && version < metadata.TransactionVersion:
			return nil, fmt.Errorf("a transaction is open, but metadata.version %s does not support ending it", version)
		case open:
			slog.Warn("aborting the previous leader's transaction", "node", c.cfg.Node, "records", len(c.state.log.Transaction))
			records = append(records, metadata.AppendAbortTransaction(nil, failover))
		}
		return records, nil
	}
	b, err := c.bootstrapRecords()
	if err != nil {
		return nil, err
	}
	slog.Info("writing the cluster's bootstrap records", "node", c.cfg.Node, "records", len(b.records), "metadata.version", b.version.String(), "source", b.source)
	if b.version < metadata.TransactionVersion {
		if open {
			return nil, fmt.Errorf("a transaction is open, but metadata.version %s of %s does not support ending it", b.version, b.source)
		}
		if n := len(chunksOf(b.records, maxBatchRecords)); n > 1 {
			return nil, fmt.Errorf("the %d records of %s do not fit in one batch, and metadata.version %s does not support transactions", len(b.records), b.source, b.version)
		}
		return b.records, nil
	}
	if open {
		records = append(records, metadata.AppendAbortTransaction(nil, failover))
	}
	records = append(records, metadata.AppendBeginTransaction(nil, bootstrapName))
	records = append(records, b.records...)
	return append(records, metadata.AppendEndTransaction(nil)), nil
}

// These are Kafka's name for the bootstrap transaction, and Kafka's reason for aborting an open transaction.
const (
	bootstrapName = "Bootstrap records"
	failover      = "Controller failover"
)

// bootstrapRecords returns the records of the bootstrap source, and the records derived from them.
func (c *Controller) bootstrapRecords() (bootstrap, error) {
	b, err := c.source()
	if err != nil {
		return bootstrap{}, err
	}
	own := c.knownID()
	switch {
	case !b.version.StoresClusterID() && b.cluster != "":
		return bootstrap{}, fmt.Errorf("%s has a cluster id, which metadata.version %s does not support", b.source, b.version)
	case !b.version.StoresClusterID():
	case b.cluster == "" && own == "" && c.cfg.DrawsClusterID:
		// The id must not be used before it is committed. If it is never committed, this node discards it.
		b.cluster = cmp.Or(c.cfg.GivenClusterID, metaprops.NewDirectoryID().String())
		at := len(b.features)
		b.records = slices.Insert(slices.Clone(b.records), at, b.version.AppendClusterID(nil, b.cluster))
		slog.Warn("generating the cluster id", "node", c.cfg.Node, "cluster", b.cluster)
	case b.cluster == "":
		return bootstrap{}, fmt.Errorf("%s has metadata.version %s and no cluster id: this controller was not formatted properly", b.source, b.version)
	case own != "" && own != b.cluster:
		return bootstrap{}, fmt.Errorf("%s has cluster id %q, but meta.properties has %q", b.source, b.cluster, own)
	}
	if b.features[metadata.ELRFeature] > 0 {
		b.records = append(slices.Clone(b.records), c.insyncRecord())
	}
	return b, nil
}

// writeChunks writes records in as many batches as needed, each after the previous one is committed and applied.
func (c *Controller) writeChunks(quorum Quorum, t *term, records [][]byte) error {
	for _, chunk := range chunksOf(records, cmp.Or(c.chunk, maxBatchRecords)) {
		c.appends(t.epoch, chunk)
		if _, err := quorum.ProposeIn(t.lease, t.epoch, chunk); err != nil {
			return t.outcome(err)
		}
	}
	return nil
}

// These constants limit the size of a batch (QuorumController.MAX_RECORDS_PER_BATCH,
// KafkaRaftClient.MAX_BATCH_SIZE_BYTES).
const (
	maxBatchRecords = 10_000
	maxBatchBytes   = 8 << 20
	batchOverhead   = 61 // the size of a batch header in bytes
	recordOverhead  = 20 // the maximum size of a record without its value
)

// chunksOf splits records into non-empty batches, within the limits on records and bytes.
func chunksOf(records [][]byte, most int) (chunks [][][]byte) {
	from, size := 0, batchOverhead
	for i, r := range records {
		n := len(r) + recordOverhead
		if i > from && (i-from == most || size+n > maxBatchBytes) {
			chunks = append(chunks, records[from:i:i])
			from, size = i, batchOverhead
		}
		size += n
	}
	if from < len(records) {
		chunks = append(chunks, records[from:])
	}
	return chunks
}
