package meaning

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
	bootstrapvalues "github.com/quorate/quorate/spec/bootstrap/values"
	"github.com/quorate/quorate/spec/clusterid"
	idvalues "github.com/quorate/quorate/spec/clusterid/values"
	"github.com/quorate/quorate/spec/composed"
	composedvalues "github.com/quorate/quorate/spec/composed/values"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/values"
)

// This file is trusted. It has all that the proof knows of the storage of metadata records, and of the loops in the files
// loops.go. Those panic beyond 16 records, epoch 15 or two snapshots, and a contract describes only a call that returns.
// The proof does read what one record does, which is Views and the two methods Apply.

// Goals is a set of the checker's goals. The proof knows nothing of the union of two.
type Goals = contract.Props

// Replay is the effect of some records on a controller and on a node, with a record that may come next.
type Replay struct {
	effect
	next kraft.Run
}

type effect struct {
	image bootstrap.Image
	ids   clusterid.Image
}

func (e effect) after(record kraft.Run) effect {
	forController, forNode := composed.Views(record)
	return effect{e.image.Apply(forController), e.ids.Apply(forNode)}
}

// isRegular reports whether both images agree on an open transaction, and keep nothing for an abort without one.
func (e effect) isRegular() bool {
	if e.ids.Tx {
		return e.image.Tx == bootstrap.Yes
	}
	return e == effect{bootstrap.Image{Version: e.image.Version, Rest: e.image.Rest}, clusterid.Image{Version: e.ids.Version, ID: e.ids.ID}}
}

// Induction states the steps by which [Replays] and the contract of Append follow for logs of any length.
func Induction(prove Fact, r Replay) {
	forController, forNode := composed.Views(r.next) // a view ends before its first zero
	prove("ViewsAreNotZero", forController.Epoch() == uint8(r.next.Epoch) && forNode.Kind() != clusterid.NoRecord)
	if r.isRegular() {
		prove("StaysRegular", r.after(r.next).isRegular())
		prove("ReplicasRecordsDoNothing", r.next.Kind >= kraft.OwnKinds || r.after(r.next) == r.effect)
	}
}

// Replays states what every step may assume about the effect of a log.
func Replays(fact Fact) {
	var empty Log
	fact("NoEffect", effectOf(empty) == effect{} && lastRecord(empty) == kraft.Run{} && new(clusterid.Log).End() == 0)
	fact("Regular", forall(func(x Log) bool { return effectOf(x).isRegular() }))
}

// Definitions states what only the proof of the model's axioms needs.
func Definitions(fact Fact) {
	fact("ReplayContinues", forall(func(x, b, z, y Log) bool {
		return !joins(x, b, z) || !begins(x, y) || !begins(y, z) || effectOf(y).ids == idsAfter(effectOf(x).ids, b, y.End()-x.End())
	}))
	fact("SameWriters", forall(func(x, y Log) bool { return keepsWriters(x, y) }))
	fact("JoinsWriters", forall(func(x, b, y Log) bool {
		cluster := clusterid.NoID
		if x.End() == 0 {
			cluster = clusterOf(b)
		} else if b.End() == 0 || clusterOf(x) == clusterOf(b) {
			cluster = clusterOf(x)
		}
		return !joins(x, b, y) || clusterOf(y) == cluster
	}))
}

func keepsWriters(x, y Log) bool {
	return !begins(x, y) || x.End() == 0 || clusterOf(y) == clusterid.NoID || clusterOf(x) == clusterOf(y)
}

// ProcessContracts is like [Contracts]. An entry for a function of that list only adds its Ensures.
var ProcessContracts = []Contract{
	{Of: effectOf},
	{Of: idsAfter},
	{Of: lastRecord},
	{Of: clusterOf},
	{Of: idOf},
	{Of: roleOf},
	{Of: formattedWith},
	{Of: originOfControllers},
	{Of: originOfNodes},
	{Of: originOfRecords},
	{Of: splitHigh},
	{Of: bootstrap.Record.Kind},
	{Of: bootstrap.Record.Epoch},
	{Of: bootstrap.Record.Content},
	{Of: clusterid.Record.Kind},
	{Of: clusterid.Record.ID},
	{Of: (*bootstrap.Log).End},
	{Of: (*clusterid.Log).End},
	{Of: clusterid.Lists},
	{Of: composed.CountOrdinary, IsOpaque: true},
	{Of: composed.HasIDFrom, IsOpaque: true},
	{Of: composed.LedAfterBootstrap, IsOpaque: true},
	{Of: Goals.If},
	{Of: (*module.Drop).Takes, Instead: func(d *module.Drop, a uint8, g module.Guard) bool { return d.Action == a && d.Guard == g }},
	{
		Of:      idvalues.Has,
		Ensures: func(s clusterid.Set, _ int, has bool) bool { return s != 0 || !has },
		Details: func(s clusterid.Set, i int, has bool) bool { return i < 0 || has == hasBit(s, i) },
	},
	{Of: idvalues.With, Details: func(s clusterid.Set, i int, now clusterid.Set) bool {
		isUnion := 0 <= int(now) && int(now) < 1<<8
		for k := range 8 {
			isUnion = isUnion && hasBit(now, k) == (k == i || hasBit(s, k))
		}
		return i < 0 || isUnion
	}},

	// Records.
	{
		Of:       composedvalues.Join,
		Requires: func(kind, _ kraft.RecordKind) bool { return kind < kinds },
		Ensures: func(kind, value, joined kraft.RecordKind) bool {
			low, high := composedvalues.Split(joined)
			return joined >= kind && low == kind && high == value
		},
	},
	{Of: composedvalues.Split, Instead: func(joined kraft.RecordKind) (kind, value kraft.RecordKind) {
		if joined < kinds {
			return joined, 0
		}
		return splitHigh(joined)
	}},
	{Of: bootstrapvalues.NewRecord, Ensures: func(k bootstrap.Kind, epoch uint8, c bootstrap.Content, r bootstrap.Record) bool {
		return k >= kinds || r.Kind() == k && r.Epoch() == epoch && r.Content() == c
	}},
	{Of: idvalues.NewRecord, Ensures: func(k clusterid.Kind, _ uint8, cluster int, id clusterid.ID, r clusterid.Record) bool {
		return k >= kinds || cluster < 0 || cluster > 1 || r.Kind() == k && r.ID() == id
	}},

	// A replica's log.
	{Of: follows, Ensures: func(x, y Log, does bool) bool {
		return does == (begins(x, y) && y.End() == x.End()+1) && (!does || effectOf(y) == effectOf(x).after(lastRecord(y)))
	}},
	{Of: (*Log).Append, Ensures: func(l *Log, run kraft.Run, now Log) bool {
		record := run
		record.Count = 1
		isOwn := l.End() == 0 || clusterOf(*l) == idOf(run.Origin)
		isNew := func(x Log) bool { return begins(x, now) && x.End() > l.End() }
		return (run.Count == 0 || lastRecord(now) == record && (!isOwn || clusterOf(now) == idOf(run.Origin))) &&
			forall(func(x Log) bool { return triggeredBy(lastRecord(x), !isNew(x) || lastRecord(x) == record) }) &&
			forall(func(x Log) bool {
				return triggeredBy(effectOf(x), !isNew(x) || run.Kind >= kraft.OwnKinds || effectOf(x) == effectOf(*l))
			})
	}},
	{Of: values.Recoverable, Ensures: func(log, disk *Log, logs []Log) bool {
		return forall(func(x Log) bool { return !among(logs, x) || keepsWriters(x, *log) && keepsWriters(x, *disk) })
	}},
	{Of: agreeBelow, Ensures: func(x, y Log, end Offset, _ bool) bool {
		return !begins(x, y) && !begins(y, x) || end > min(x.End(), y.End()) || new(upTo(x, end)).SameAs(new(upTo(y, end)))
	}},

	// A controller's view of it.
	{Of: composed.ControllerLog, Ensures: func(l *Log, view bootstrap.Log) bool {
		return Offset(view.End()) == l.End() && originOfControllers(view) == origin{true, *l, 0, l.End()}
	}},
	{Of: (*bootstrap.Log).At, Ensures: func(view *bootstrap.Log, at uint8, r bootstrap.Record) bool {
		o := originOfControllers(*view)
		return !o.isKnown || Offset(at) >= o.to || r == firstView(o.log.At(Offset(at)))
	}},
	{Of: (*bootstrap.Log).Last, Details: func(view *bootstrap.Log, r bootstrap.Record) bool { return r == view.At(max(view.End(), 1)-1) }},
	{Of: (*bootstrap.Log).Append, Ensures: func(_ *bootstrap.Log, r bootstrap.Record, now bootstrap.Log) bool {
		return r.Kind() == bootstrap.NoRecord || now.Last() == r
	}},
	{Of: bootstrap.Image.Replayed, Ensures: func(m bootstrap.Image, view *bootstrap.Log, from, to uint8, now bootstrap.Image) bool {
		if to <= from {
			return now == m
		}
		o := originOfControllers(*view)
		continues := o.isKnown && Offset(to) <= o.to && m == effectOf(upTo(o.log, Offset(from))).image
		return !continues || now == effectOf(upTo(o.log, Offset(to))).image
	}},

	// A node's view of it.
	{Of: composed.NodeLog, Ensures: func(l *Log, view clusterid.Log) bool {
		return Offset(view.End()) == l.End() && originOfNodes(view) == origin{true, *l, 0, l.End()} && (l.End() > 0 || !hasFirst(&view))
	}},
	{Of: (*clusterid.Log).At, Details: func(view *clusterid.Log, at uint8, r clusterid.Record) bool {
		o := originOfNodes(*view)
		return !o.isKnown || Offset(at) >= o.to || r == secondView(o.log.At(Offset(at)))
	}},
	{Of: (*clusterid.Log).Append, Ensures: func(view *clusterid.Log, r clusterid.Record, now clusterid.Log) bool {
		return r.Kind() == clusterid.NoRecord || now.End() == view.End()+1
	}},
	{Of: (*clusterid.Log).Records, Ensures: func(view *clusterid.Log, from, to uint8, part []clusterid.Record) bool {
		o := originOfNodes(*view)
		return !o.isKnown || Offset(to) > o.to || originOfRecords(part) == origin{true, o.log, Offset(from), Offset(to)}
	}},
	{Of: clusterid.Image.Replayed, Ensures: func(m clusterid.Image, part []clusterid.Record, now clusterid.Image) bool {
		o := originOfRecords(part)
		if !o.isKnown || o.to <= o.from {
			return !o.isKnown || now == m
		}
		continues := m == effectOf(upTo(o.log, o.from)).ids
		return (o.from > 0 || now == idsAfter(m, o.log, o.to)) && (!continues || now == effectOf(upTo(o.log, o.to)).ids)
	}},

	// The contents of snapshots.
	{Of: composed.SameSnapshots, Instead: func(a, b *kraft.Snapshots) bool { return *a == *b }},
	{Of: composed.Held, IsPartial: true, Ensures: func(was held, more composed.Contents, all *kraft.Snapshots, now held) bool {
		isKept := func(c composed.Contents) bool {
			isHeld := !forall(func(s Snapshot) bool { return !holds(*all, s) || s.End != Offset(c.End) })
			return c == composed.Contents{} || c.End > 0 && isHeld && (c == was[0] || c == was[1] || c == more)
		}
		return isKept(now[0]) && isKept(now[1]) && forall(func(s Snapshot) bool {
			return !holds(*all, s) || s.End == 0 || endsOne(now, s) || !endsOne(was, s) && Offset(more.End) != s.End
		})
	}},
}

// kinds is the number of kinds that a record can store.
const kinds = 16

type held = [2]composed.Contents

func endsOne(h held, s Snapshot) bool { return Offset(h[0].End) == s.End || Offset(h[1].End) == s.End }

func hasFirst(view *clusterid.Log) bool { return view.At(0).Kind() != clusterid.NoRecord }

func firstView(run kraft.Run) bootstrap.Record {
	r, _ := composed.Views(run)
	return r
}

func secondView(run kraft.Run) clusterid.Record {
	_, r := composed.Views(run)
	return r
}

// hasBit reports whether a set has a member, without the operators on bits.
func hasBit(s clusterid.Set, i int) (has bool) {
	for k := range 8 {
		has, s = has || k == i && s%2 == 1, s/2
	}
	return has
}

// The words of the contracts. The proof knows only what is said above, and tests run these bodies.

// follows reports whether y is x and one more record.
func follows(x, y Log) bool { return begins(x, y) && y.End() == x.End()+1 }

// agreeBelow does nothing. Its contract follows from [Axioms], but a call spares the solver the search for that.
func agreeBelow(_, _ Log, _ Offset) bool { return true }

func lastRecord(l Log) (last kraft.Run) {
	if l.End() > 0 {
		last = l.At(l.End() - 1)
	}
	return last
}

func effectOf(l Log) (e effect) {
	for _, record := range records(l) {
		e = e.after(record)
	}
	return e
}

// idsAfter applies the first n records of a batch.
func idsAfter(m clusterid.Image, batch Log, n Offset) clusterid.Image {
	for _, record := range records(upTo(batch, n)) {
		m = effect{ids: m}.after(record).ids
	}
	return m
}

// clusterOf returns the [idOf] that all writers of a log share, or NoID.
func clusterOf(l Log) (id clusterid.ID) {
	for i, run := range l.Runs() {
		if i > 0 && id != idOf(run.Origin) {
			return clusterid.NoID
		}
		id = idOf(run.Origin)
	}
	return id
}

func splitHigh(joined kraft.RecordKind) (kind, value kraft.RecordKind) {
	return joined % kinds, joined / kinds
}

// An origin is a ghost of a view: the part of a replica's log that it was converted from, unless it has changed since.
type origin struct {
	isKnown  bool
	log      Log
	from, to Offset
}

// traceOrigin stands in for that ghost in compiled code. Only tests set it, and only they reach it.
var traceOrigin func(view any) origin

func originOfControllers(view bootstrap.Log) origin { return traceOrigin(view) }

func originOfNodes(view clusterid.Log) origin { return traceOrigin(view) }

func originOfRecords(part []clusterid.Record) origin { return traceOrigin(part) }
