package history

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/quorate/quorate/traces/internal/edn"
)

// This file refuses the entries of a Jepsen history that say more than the reader understands. A test may add any field,
// and only its own checker knows whether that names a register, a version or a condition.

var (
	// readFields are the fields that the reader interprets.
	readFields = []string{":type", ":f", ":process", ":key", ":value", ":index", ":time"}
	// remarks say where and how an operation ran, but not what it did.
	remarks = []string{
		":error", ":exception", ":cause", ":message", ":debug", ":node", ":host", ":client", ":thread", ":worker",
		":latency", ":duration", ":retries", ":attempts", ":trace-id", ":span-id", ":final?", ":fails?", ":sub-index",
	}
)

// checkFields returns an error for a field that is unknown and not nil, or that occurs twice.
func checkFields(entry *edn.Value) error {
	for entry.Kind == edn.Tagged {
		entry = &entry.Items[0]
	}
	var seen []string
	for field := range slices.Chunk(entry.Items, 2) {
		name, value := field[0].String(), field[1]
		switch {
		case slices.Contains(seen, name):
			return fmt.Errorf("the field %s occurs twice", name)
		case value.Kind != edn.Nil && !slices.Contains(readFields, name) && !slices.Contains(remarks, name):
			return fmt.Errorf("the field %.60s is unknown, and may change the operation's meaning: "+
				"rename it to :key if it names the register, or remove it if it is only a remark", name)
		}
		seen = append(seen, name)
	}
	return nil
}

// pending is an operation that has not completed.
type pending struct {
	op         int // its index in Ops
	invocation edn.Value
	argument   edn.Value // the invocation's value, without a key
	notBefore  int64     // the latest :time up to the invocation
}

// keeps returns an error if a completion changes a field of its invocation. It may omit the field.
func (p *pending) keeps(completion *edn.Value, field string) error {
	was, is := p.invocation.Get(field), completion.Get(field)
	if is.Kind == edn.Nil || is.String() == was.String() {
		return nil
	}
	return fmt.Errorf("%s is invoked with the %s %.60s, but completes with %.60s: want the same, as in a plain register or lock",
		p.invocation.Get(":f"), field, was, is)
}

// checkTime returns an error if the times contradict the order of the entries. Jepsen's threads read the clock before they
// append an entry, so times may decrease a little. But no operation completes before an entry that precedes its invocation.
func (p *pending) checkTime(completion *edn.Value) error {
	if at, ok := number(completion, ":time"); ok && at < p.notBefore {
		return fmt.Errorf("the operation completes at :time %d, but is invoked after an entry of :time %d: sort the entries", at, p.notBefore)
	}
	return nil
}

// jepsenOrder follows the fields that state the order of the entries.
type jepsenOrder struct {
	index  int64 // the last :index
	latest int64 // the highest :time
}

func (o *jepsenOrder) add(entry *edn.Value) error {
	if at, ok := number(entry, ":time"); ok {
		o.latest = max(o.latest, at)
	}
	index, ok := number(entry, ":index")
	if !ok {
		return nil
	}
	if index < o.index {
		return fmt.Errorf(":index %d follows :index %d: want one history, sorted by :index", index, o.index)
	}
	o.index = index
	return nil
}

// number returns a field that is a natural number. Jepsen writes -1 for an unknown time or index.
func number(entry *edn.Value, field string) (n int64, ok bool) {
	n, err := strconv.ParseInt(entry.Get(field).Text, 10, 64)
	return n, err == nil && n >= 0
}
