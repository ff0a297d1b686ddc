package setup

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file merges the committed records that the nodes report.

// reported is a record that a node applied or submitted, and a rejection of the event that says so.
type reported struct {
	event.Record
	epoch int32
	where *Rejection
}

// because returns the rejection of the record's event.
func (one reported) because(r *refusal) *Rejection {
	out := *one.where
	out.Why, out.Properties = r.why, r.properties
	return &out
}

// records holds the relevant records of one cluster.
type records struct {
	// at has them by offset, as the first node applied them. It has all that lie below known.
	at    map[int64]reported
	known int64
	// submitted has what each leader submitted since its Claim, by epoch. It is kept only if no event can be missing.
	submitted map[int32][]event.Record
}

// offsets yields the relevant records of a Replay event, with their offsets.
func offsets(e *event.Event) func(yield func(int64, event.Record) bool) {
	return func(yield func(int64, event.Record) bool) {
		at := e.Base
		for _, r := range e.Records {
			if r.Kind == event.Data {
				at += int64(r.Count)
				continue
			}
			if !yield(at, r) {
				return
			}
			at++
		}
	}
}

// image returns the effect of the records below an offset, or false if some are unknown.
func (r *records) image(end int64) (m event.Image, ok bool) {
	if end > r.known {
		return m, false
	}
	var stable event.Image
	for _, at := range slices.Sorted(maps.Keys(r.at)) {
		if at >= end {
			break
		}
		switch one := r.at[at]; one.Kind {
		case event.Begin:
			stable, m.Open = m, true
		case event.EndOfTx:
			m.Open = false
		case event.Abort:
			m = stable
		case event.MetaVersion:
			m.Level = one.Level
			if m.Level < idLevel {
				m.Cluster = ""
			}
		case event.ClusterIDRec:
			m.Cluster = one.Cluster
		}
	}
	if m.Open {
		stable.Open = true
		return stable, true
	}
	return m, true
}

// noteApplied compares the records that node n has applied in event i with those of the other nodes, and adds them. The
// node has applied no other relevant record since an offset.
func (v *validator) noteApplied(n *node, i int, since int64) *Rejection {
	e, all := &n.lines[i].Event, v.records
	mine := map[int64]reported{}
	for at, one := range offsets(e) {
		mine[at] = reported{one, e.Epoch, v.reject(n, i, new(refusal))}
	}
	for _, at := range slices.Sorted(maps.Keys(all.at)) {
		if _, has := mine[at]; !has && since <= at && at < e.End {
			return v.reject(n, i, differs(at, n.id, "no relevant record", all.at[at]))
		}
	}
	for _, at := range slices.Sorted(maps.Keys(mine)) {
		one := mine[at]
		switch first, has := all.at[at]; {
		case has && (first.Record != one.Record || first.epoch != one.epoch), !has && at < all.known:
			return v.reject(n, i, differs(at, n.id, one.text(), first))
		case !has:
			all.at[at] = one
		}
	}
	if since > all.known || e.End <= all.known {
		return nil
	}
	all.known = e.End
	return v.checkEffect()
}

func (one reported) text() string { return fmt.Sprintf("%s of epoch %d", text(one.Record), one.epoch) }

// differs reports a node's version of the record at an offset. first is zero if no other node found it relevant.
func differs(at int64, node int32, has string, first reported) *refusal {
	other := "another node no relevant record"
	if w := first.where; w != nil {
		other = fmt.Sprintf("node %d %s (%s:%d)", w.Node, first.text(), w.File, w.Line)
	}
	r := violated("LogContent")
	r.why = fmt.Sprintf("two nodes have applied different records at offset %d: node %d has %s, and %s", at, node, has, other)
	return r
}

// noteSubmitted keeps the records that an event submits.
func (r *records) noteSubmitted(e *event.Event) {
	switch _, claimed := r.submitted[e.Epoch]; {
	case e.Action == "Claim" && !claimed:
		r.submitted[e.Epoch] = nil
	case claimed && (e.Action == "AppendChunk" || e.Action == "UpgradeFeatures"):
		r.submitted[e.Epoch] = append(r.submitted[e.Epoch], e.Records...)
	}
}

// checkSubmitted checks that each epoch's leader submitted its committed records in this order. Not every submitted
// record was appended.
func (r *records) checkSubmitted() *Rejection {
	rest := maps.Clone(r.submitted)
	for _, at := range slices.Sorted(maps.Keys(r.at)) {
		one := r.at[at]
		submitted, claimed := rest[one.epoch]
		if i := slices.Index(submitted, one.Record); i >= 0 {
			rest[one.epoch] = submitted[i+1:]
		} else if claimed {
			bad := violated("LogContent")
			bad.why = fmt.Sprintf("the leader of epoch %d did not submit this record at this position: %s (offset %d)",
				one.epoch, text(one.Record), at)
			return one.because(bad)
		}
	}
	return nil
}

// checkEffect checks the properties of spec/bootstrap on the committed records.
func (v *validator) checkEffect() *Rejection {
	var log bootstrap.Log
	n := 0
	level := int16(0)
	for _, at := range slices.Sorted(maps.Keys(v.records.at)) {
		if at >= v.records.known {
			break
		}
		one := v.records.at[at]
		kind := kinds[one.Kind]
		if kind == bootstrap.NoRecord || kind == bootstrap.Version && level > 0 && n > 0 && log[n-1].Kind() != bootstrap.Begin {
			continue // a cluster id or an upgrade
		}
		if kind == bootstrap.Version {
			level = one.Level
			if n == 0 || log[n-1].Kind() != bootstrap.Begin {
				kind = bootstrap.Whole
			}
		}
		if n == bootstrap.MaxLog-1 {
			return nil // longer than the specification's logs; each node's steps were still validated
		}
		if n == 0 { // every log begins with the voter set
			log[0] = bootstrap.NewRecord(bootstrap.LeaderChangeVoters, 1, bootstrap.NoContent)
			n++
		}
		log[n] = bootstrap.NewRecord(kind, 1, bootstrap.Default)
		n++
		took := bootstrap.EffectOf(&log, uint8(n))
		var bad []string
		if took.Bootstraps > 1 {
			bad = append(bad, "OneBootstrap")
		}
		if took.Broken {
			bad = append(bad, "TransactionClosed")
		}
		if bad != nil {
			return one.because(violated(bad...))
		}
	}
	return nil
}

// kinds maps the names of record kinds in events to the specification's kinds. Other names map to
// bootstrap.NoRecord.
var kinds = map[string]bootstrap.Kind{
	event.Begin: bootstrap.Begin, event.EndOfTx: bootstrap.End, event.Abort: bootstrap.Abort, event.MetaVersion: bootstrap.Version,
}

func text(r event.Record) string {
	switch r.Kind {
	case event.MetaVersion:
		return fmt.Sprintf("metadata.version %d", r.Level)
	case event.ClusterIDRec:
		return fmt.Sprintf("cluster id %q", r.Cluster)
	case event.Data:
		return fmt.Sprintf("%d other", r.Count)
	}
	return r.Kind
}
