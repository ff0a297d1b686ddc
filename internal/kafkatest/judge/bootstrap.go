package judge

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/kraft"
)

// spec/kraft validates the log, so only the actions of spec/bootstrap above it are taken here. Its logs and epochs are
// small. Each activation therefore begins from the image of the earlier records, in a log and an epoch of its own.

// Names of the known bugs of Kafka's loader and controller that the judge recognizes.
const (
	InterruptedBootstrap = "interrupted-bootstrap"
	AbortedRecordsLoaded = "aborted-records-loaded"
	TransactionForgotten = "transaction-forgotten"
)

const activationEpoch = 1

var bootstrapCtx = &bootstrap.Ctx{Rules: bootstrap.CleanRules(), Transactions: true}

// marker is a record of a bootstrap or of its transaction, with its place in the log.
type marker struct {
	bootstrap.Record
	offset kraft.Offset
	epoch  kraft.Epoch
}

// activation is the state of a process's controller.
type activation struct {
	bootstrap.Controller
	// epoch is the one that it has last claimed, and inherited its image at that time.
	epoch     kraft.Epoch
	inherited bootstrap.Image
	// leftOpen is the first epoch in which it was active while the committed records ended inside a transaction.
	leftOpen kraft.Epoch
}

// replay is the result of the records below an offset.
type replay struct {
	bootstrap.Image
	// aborted has a bit for each content of which records were aborted.
	aborted int16
}

func (j *Judge) replay(r *replica, end kraft.Offset) (p replay) {
	for _, m := range j.markers { // those of one log were written in its order
		if m.offset >= min(end, r.Log.End()) || r.Log.At(m.offset).Epoch != m.epoch {
			continue
		}
		if m.Kind() == bootstrap.Abort {
			p.aborted |= bitOf(p.Version)
		}
		p.Image = p.Apply(m.Record)
	}
	return p
}

func bitOf(c bootstrap.Content) int16 { return 1 << c &^ 1 }

func contentOf(level int16) bootstrap.Content {
	switch {
	case level == 0:
		return bootstrap.NoContent
	case level <= peer.BaseLevel || level > peer.BaseLevel+int16(bootstrap.OfOther):
		return bootstrap.Default
	}
	return bootstrap.Content(level - peer.BaseLevel)
}

// startController lets a new process choose between its two sources. One with a snapshot needs neither.
func (j *Judge) startController(r *replica) {
	if r.Controller == nil {
		return
	}
	c := bootstrap.Controller{Meta: 1, Legacy: bootstrap.Content(r.Controller.Legacy)}
	c.Zero = bootstrap.ZeroWith(bootstrap.Content(r.Controller.Zero))
	bootstrapCtx.Start(&c, 0)
	r.activation = activation{Controller: c}
}

// activate takes Claim and Activate, once in each epoch.
func (j *Judge) activate(r *replica) {
	a := &r.activation
	if a.epoch == r.Election.Epoch {
		return
	}
	a.epoch, a.inherited = r.Election.Epoch, j.replay(r, r.EpochStart).Image
	a.Controller = bootstrap.Controller{Up: 1, Leading: 1, Epoch: activationEpoch, Source: a.Source, Image: a.inherited}
	a.Log[0] = bootstrap.NewRecord(bootstrap.LeaderChange, activationEpoch, bootstrap.NoContent)
	var committed uint8
	if r.HighWatermark > r.EpochStart {
		committed = 1
	}
	if !bootstrapCtx.Claim(&a.Controller, committed) || !bootstrapCtx.Activate(&a.Controller) {
		j.reject(r, "Claim without EpochCommitted", "its controller is active before the first record of epoch %d is committed", a.epoch)
	}
	j.Actions += 2
}

// checkControllerBatch takes the actions with which an active controller writes a batch.
func (j *Judge) checkControllerBatch(r *replica, b *records.Batch) {
	j.activate(r)
	err := b.Records(func(e *records.Entry) bool {
		record, _, _ := records.Decode(e.Value) // one of an unknown type is ordinary
		j.checkControllerRecord(r, kraft.Offset(e.Offset), classify(record))
		return true
	})
	if err != nil {
		j.reject(r, "unreadable batch", "it writes a batch that cannot be read: %v", err)
	}
	j.checkInterrupted(r)
}

// checkInterrupted reports a controller that has only aborted a bootstrap, whose metadata.version it took for written.
func (j *Judge) checkInterrupted(r *replica) {
	a := &r.activation
	onlyAborted := a.Phase == bootstrap.Writing && a.Aborts == 1 && a.Chunk == 1
	if onlyAborted && a.inherited.Version != bootstrap.NoContent {
		j.known(r, InterruptedBootstrap, "node %v aborts its predecessor's bootstrap and writes none, so there is no metadata.version", r.key)
		a.Phase = bootstrap.Active
	}
}

func (j *Judge) checkControllerRecord(r *replica, offset kraft.Offset, seen bootstrap.Record) {
	a := &r.activation
	if seen.Kind() == bootstrap.Ordinary {
		j.checkInterrupted(r)
	} else {
		j.markers = append(j.markers, marker{seen, offset, a.epoch})
	}
	a.Log = bootstrap.Log{}
	if !bootstrapCtx.AppendChunk(&a.Controller) {
		bootstrapCtx.AppendOrdinary(&a.Controller)
	}
	j.Actions++
	switch want := a.Log[0]; {
	case want == seen:
	case want.Kind() == bootstrap.Abort && j.ForgotTransaction(r.key.Node):
		j.known(r, TransactionForgotten, "node %v writes offset %d into a transaction that was open when it last led", r.key, offset)
		j.damage = TransactionForgotten
		panic(rejection{})
	default:
		j.reject(r, "wrong activation record", "its controller writes %s at offset %d, instead of %s", recordText(seen), offset, recordText(want))
	}
}

func classify(record records.Record) bootstrap.Record {
	kind, content := bootstrap.Ordinary, bootstrap.NoContent
	switch r := record.(type) {
	case *records.BeginTransactionRecord:
		kind = bootstrap.Begin
	case *records.EndTransactionRecord:
		kind = bootstrap.End
	case *records.AbortTransactionRecord:
		kind = bootstrap.Abort
	case *records.FeatureLevelRecord:
		kind, content = bootstrap.Version, contentOf(r.FeatureLevel)
	case *records.ClientQuotaRecord:
		for _, entity := range r.Entity {
			if entity.EntityName != nil && strings.HasPrefix(*entity.EntityName, peer.BootstrapUser) {
				kind, content = bootstrap.Rest, contentOf(peer.BaseLevel+int16(r.Value))
			}
		}
	}
	return bootstrap.NewRecord(kind, activationEpoch, content)
}

func recordText(r bootstrap.Record) string {
	source := " of the " + r.Content().String() + " bootstrap"
	return map[bootstrap.Kind]string{
		bootstrap.Begin: "BeginTransaction", bootstrap.End: "EndTransaction", bootstrap.Abort: "AbortTransaction",
		bootstrap.Version: "the metadata.version" + source, bootstrap.Rest: "the quota" + source, bootstrap.Ordinary: "a client's record",
	}[r.Kind()]
}

// checkImage compares the bootstrap in a loader's image with the specification's.
func (j *Judge) checkImage(r *replica) {
	if r.Controller == nil {
		return
	}
	m := r.seen.Machine
	if r.Role == kraft.Leader && m.LedEpoch == int32(r.Election.Epoch) {
		j.activate(r)
		if a := &r.activation; a.leftOpen == 0 && j.replay(r, r.committed).Tx != 0 {
			a.leftOpen = a.epoch
		}
	}
	want, version := j.replay(r, kraft.Offset(m.Applied)), contentOf(m.Level)
	if want.Tx != 0 {
		j.reject(r, "image inside a transaction", "its loader has an image that ends at offset %d, inside a transaction", m.Applied)
	}
	switch wrong := bitOf(version) ^ bitOf(want.Version) | (m.Rests ^ bitOf(want.Rest)); {
	case wrong == 0:
	case wrong&^want.aborted == 0:
		j.known(r, AbortedRecordsLoaded, "node %v has records of an aborted transaction in its image below offset %d", r.key, m.Applied)
		j.damage = AbortedRecordsLoaded
		panic(rejection{})
	default:
		j.reject(r, "wrong bootstrap in its image", "its image below offset %d has metadata.version %d and the quotas %b, but the log has the bootstrap %q",
			m.Applied, m.Level, m.Rests, want.Version)
	}
}

// checkSnapshotOfImage evaluates the guard of spec/bootstrap's TakeSnapshot.
func (j *Judge) checkSnapshotOfImage(r *replica, end int64) {
	if r.Controller != nil && !bootstrapCtx.Rules.MaySnapshot(j.replay(r, kraft.Offset(end)).Image) {
		j.reject(r, "TakeSnapshot without StateIsStable", "its snapshot below offset %d lacks a metadata.version, or ends inside a transaction", end)
	}
}

// ForgotTransaction reports whether a node's process was the active controller of an earlier epoch while only a part of
// a transaction was committed.
func (j *Judge) ForgotTransaction(node int32) bool {
	r := j.current[node]
	return r.activation.leftOpen > 0 && int32(r.activation.leftOpen) < r.seen.Epoch
}

// AbortOffset returns the offset of the first record that has aborted a bootstrap, or -1.
func (j *Judge) AbortOffset() int64 {
	if i := slices.IndexFunc(j.markers, func(m marker) bool { return m.Kind() == bootstrap.Abort }); i >= 0 {
		return int64(j.markers[i].offset)
	}
	return -1
}

// InheritedTransaction reports whether a node's controller became active while its log had an unfinished bootstrap.
func (j *Judge) InheritedTransaction(node int32) bool {
	return j.current[node].activation.inherited.Tx != 0
}

// AbortedBootstrap reports whether any controller has aborted a bootstrap.
func (j *Judge) AbortedBootstrap() bool { return j.AbortOffset() >= 0 }
