package setup

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file merges the committed records that all nodes reported.

// reported is a record that a node applied, with the event that reports it.
type reported struct {
	event.Record
	epoch int32
	node  *node
	line  int
}

// records holds the relevant records by offset. If nodes disagree, it keeps the majority's version, and
// checkRecords reports the other versions.
type records struct {
	at map[int64]reported
	// mentioned holds the offsets that any node reported.
	mentioned map[int64]bool
	// submitted holds the records that leaders submitted, by epoch and in order.
	submitted map[int32][]reported
	// claimed holds the epochs whose leader recorded that it became the leader.
	claimed map[int32]bool
	// applied holds the offset ranges that nodes applied.
	applied []interval
}

type interval struct {
	from, to int64
	node     *node
	line     int
}

// collect adds a node's reports. It skips a log that the node discarded because its cluster was unknown.
func (r *records) collect(n *node) {
	dropped := 0
	for i, e := range n.lines {
		if e.Drops {
			dropped = i
		}
	}
	applied := int64(0)
	for i := dropped; i < len(n.lines); i++ {
		e := &n.lines[i].Event
		if e.Concern != event.Bootstrap || e.Fatal != "" {
			continue
		}
		switch e.Action {
		case "Start", "InstallSnapshot":
			applied = e.End
		case "Claim":
			r.claimed[e.Epoch] = true
		case "AppendChunk", "UpgradeFeatures":
			for _, one := range e.Records {
				if one.Kind != event.Data {
					r.submitted[e.Epoch] = append(r.submitted[e.Epoch], reported{one, e.Epoch, n, i})
				}
			}
		case "Replay":
			for at := range offsets(e) {
				r.mentioned[at] = true
			}
			r.applied = append(r.applied, interval{applied, e.End, n, i})
			applied = e.End
		case "TakeSnapshot":
			if e.End > applied {
				r.applied = append(r.applied, interval{applied, e.End, n, i})
				applied = e.End
			}
		}
	}
}

// recordVersion is a node's version of the record at an offset. It is empty if the node applied the record without
// reporting it.
type recordVersion struct {
	reported
	interval
	none bool
}

func (o recordVersion) same(other recordVersion) bool {
	return o.none == other.none && (o.none || o.Record == other.Record && o.epoch == other.epoch)
}

func (o recordVersion) text() string {
	if o.none {
		return "no relevant record"
	}
	return fmt.Sprintf("%s of epoch %d", text(o.Record), o.epoch)
}

// recordVersions returns all versions of the record at an offset, and the most common one.
func (r *records) recordVersions(at int64) (all []recordVersion, most recordVersion) {
	for _, i := range r.applied {
		if at < i.from || at >= i.to {
			continue
		}
		o := recordVersion{interval: i, none: true}
		e := &i.node.lines[i.line].Event
		for offset, one := range offsets(e) {
			if offset == at {
				o.reported, o.none = reported{one, e.Epoch, i.node, i.line}, false
			}
		}
		all = append(all, o)
	}
	best := 0
	for _, o := range all {
		votes := 0
		for _, other := range all {
			if o.same(other) {
				votes++
			}
		}
		if votes > best {
			most, best = o, votes
		}
	}
	return all, most
}

// settle chooses the most common version of each record.
func (r *records) settle() {
	for at := range r.mentioned {
		if _, most := r.recordVersions(at); !most.none {
			r.at[at] = most.reported
		}
	}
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

// covered reports whether all records below an offset are known.
func (r *records) covered(end int64) bool {
	at := int64(0)
	for moved := true; moved; {
		moved = false
		for _, i := range r.applied {
			if i.from <= at && i.to > at {
				at, moved = i.to, true
			}
		}
	}
	return at >= end
}

// image returns the effect of the records below an offset, or false if some are unknown.
func (r *records) image(end int64) (m event.Image, ok bool) {
	if !r.covered(end) {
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
			if m.Level = one.Level; m.Level < idLevel {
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

// checkRecords checks the committed records across nodes: all nodes report the same records, the leaders submitted them in
// this order, and exactly one complete bootstrap takes effect.
func (v *validator) checkRecords() *Rejection {
	for _, at := range slices.Sorted(maps.Keys(v.records.mentioned)) {
		all, most := v.records.recordVersions(at)
		for _, o := range all {
			if o.same(most) {
				continue
			}
			r := violated("LogContent")
			r.why = fmt.Sprintf("two nodes have applied different records at offset %d: node %d has %s, and node %d %s (%s:%d)",
				at, o.interval.node.id, o.text(), most.interval.node.id, most.text(), most.interval.node.name, most.interval.node.lines[most.interval.line].number)
			return v.reject(o.interval.node, o.interval.line, r)
		}
	}
	if r := v.checkSubmitted(); r != nil {
		return r
	}
	return v.checkEffect()
}

// checkSubmitted checks that each epoch's leader submitted its committed records in this order. Not every submitted
// record was appended.
func (v *validator) checkSubmitted() *Rejection {
	next := map[int32]int{}
	for _, at := range slices.Sorted(maps.Keys(v.records.at)) {
		one := v.records.at[at]
		if !v.records.claimed[one.epoch] {
			continue // the leader recorded no events
		}
		submitted, n := v.records.submitted[one.epoch], next[one.epoch]
		for n < len(submitted) && submitted[n].Record != one.Record {
			n++
		}
		if next[one.epoch] = n + 1; n < len(submitted) {
			continue
		}
		r := violated("LogContent")
		r.why = fmt.Sprintf("the leader of epoch %d did not submit this record at this position: %s (offset %d)", one.epoch, text(one.Record), at)
		return v.reject(one.node, one.line, r)
	}
	return nil
}

// checkEffect checks the properties of spec/bootstrap on the committed records.
func (v *validator) checkEffect() *Rejection {
	if len(v.records.at) == 0 || !v.records.covered(slices.Max(slices.Collect(maps.Keys(v.records.at)))+1) {
		return nil // part of the log is unknown
	}
	var log bootstrap.Log
	n := 0
	level := int16(0)
	for _, at := range slices.Sorted(maps.Keys(v.records.at)) {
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
			return v.reject(one.node, one.line, violated(bad...))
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
