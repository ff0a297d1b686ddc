package rounds

import (
	"cmp"
	"math/bits"
	"reflect"
	"unsafe"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// The epochs of a round. Those of earlier rounds are numbered from 1.
const (
	// now is the epoch that is being searched.
	now kraft.Epoch = 29
	// resting is the epoch of the replicas that have not entered it.
	resting = now - 1
	// maxEarlier is the most earlier epochs that a first state may have.
	maxEarlier = 15
)

// epochSet has bit e for each epoch e from 1 to now+1, and the bit outOfRange for all others. It never has epoch 0, which is not
// renumbered.
type epochSet = contract.RoundSet

const outOfRange epochSet = 1 << 31

func setOf(e kraft.Epoch) epochSet {
	if e < 0 || e > now+1 {
		return outOfRange
	}
	return 1 << e &^ 1
}

// upTo returns the epochs from 1 to e.
func upTo(e kraft.Epoch) epochSet { return 2<<e - 2 }

func count(s epochSet) int { return bits.OnesCount32(uint32(s)) }

// numbering has the new number of each epoch.
type numbering [now + 2]kraft.Epoch

// ranks returns the numbering that counts the epochs of a set from 1. It keeps resting and now, unless they are in the set.
func ranks(used epochSet) *numbering {
	n := &numbering{resting: resting, now: now}
	for e := range kraft.Epoch(len(n)) {
		if used&setOf(e) != 0 {
			n[e] = kraft.Epoch(count(used & upTo(e)))
		}
	}
	return n
}

// places is the inverse of ranks: it gives each rank the epoch that has it in a set.
func places(in epochSet) *numbering {
	n := new(numbering)
	for rank := 1; in != 0; rank, in = rank+1, in&(in-1) {
		n[rank] = kraft.Epoch(bits.TrailingZeros32(uint32(in)))
	}
	return n
}

// moving returns the numbering that changes only one epoch.
func moving(from, to kraft.Epoch) *numbering {
	n := new(numbering)
	for e := range n {
		n[e] = kraft.Epoch(e)
	}
	n[from] = to
	return n
}

// fields has the offsets of the epochs and of the runs of records in a type. They follow from its declaration, so a variable that
// a KIP adds is renumbered too.
type fields[T any] struct {
	epochs, runs []uintptr
	// numbers has the other integers, except for sets of replicas.
	numbers []number
}

// number is an integer in a value.
type number struct {
	variable     string
	offset, size uintptr
}

var (
	replicaFields = fieldsOf[kraft.Replica]()
	messageFields = fieldsOf[kraft.Msg]()
	ghostFields   = fieldsOf[kraft.Ghost]()
)

func fieldsOf[T any]() *fields[T] {
	f := new(fields[T])
	f.add(reflect.TypeFor[T](), "", 0)
	return f
}

// add adds the parts of a variable that have a type and an offset. Pointers are nil in a model's states.
func (f *fields[T]) add(t reflect.Type, variable string, at uintptr) {
	if t == reflect.TypeFor[kraft.Run]() {
		f.runs = append(f.runs, at)
	}
	switch {
	case t == reflect.TypeFor[kraft.Epoch]():
		f.epochs = append(f.epochs, at)
	case t.Kind() == reflect.Struct:
		for field := range t.Fields() {
			f.add(field.Type, cmp.Or(variable, field.Name), at+field.Offset)
		}
	case t.Kind() == reflect.Array:
		for i := range uintptr(t.Len()) {
			f.add(t.Elem(), variable, at+i*t.Elem().Size())
		}
	case t != reflect.TypeFor[kraft.Set]() && (reflect.Zero(t).CanInt() || reflect.Zero(t).CanUint()):
		f.numbers = append(f.numbers, number{variable, at, t.Size()})
	}
}

func fieldAt[F, T any](v *T, offset uintptr) *F { return (*F)(unsafe.Add(unsafe.Pointer(v), offset)) }

// used returns the epochs in a value.
func (f *fields[T]) used(v *T) (set epochSet) {
	for _, at := range f.epochs {
		if e := *fieldAt[kraft.Epoch](v, at); e != 0 {
			set |= setOf(e)
		}
	}
	return set
}

// renumber changes the epochs of a value, which must be in range.
func (f *fields[T]) renumber(v *T, n *numbering) *T {
	for _, at := range f.epochs {
		if e := fieldAt[kraft.Epoch](v, at); *e != 0 {
			*e = n[*e]
		}
	}
	return v
}

// bytesOf returns the bytes of one of the numbers in a value.
func (f *fields[T]) bytesOf(v *T, n number) (bytes [8]byte) {
	copy(bytes[:], unsafe.Slice(fieldAt[byte](v, n.offset), n.size))
	return bytes
}

// eachRun visits the runs of records in a value.
func (f *fields[T]) eachRun(v *T, visit func(*kraft.Run)) {
	for _, at := range f.runs {
		if run := fieldAt[kraft.Run](v, at); run.Epoch != 0 || run.Origin != kraft.Nobody {
			visit(run)
		}
	}
}

// forgetWriters clears the writer of each record. An epoch has one, so records are equal afterwards only if they were before.
func (f *fields[T]) forgetWriters(v *T) *T {
	f.eachRun(v, func(run *kraft.Run) { run.Origin = kraft.Nobody })
	return v
}
