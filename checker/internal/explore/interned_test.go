package explore

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/report"
)

// The verdicts, and even the violating states, are the same for any number of workers.
func TestVerdictsDoNotDependOnWorkers(t *testing.T) {
	for name, sys := range Relays() {
		var first *report.Result
		for _, workers := range []int{1, 2, 8} {
			spec := Interned(sys)
			r, err := Run(spec, Options{Workers: workers, tableBits: 12})
			require.NoError(t, err)
			for _, v := range r.Violations {
				CheckTrace(t, spec, v.Trace)
			}
			if first == nil {
				first = r
				continue
			}
			require.Len(t, r.Violations, len(first.Violations), name)
			assert.Equal(t, first.Distinct, r.Distinct, name)
			assert.Equal(t, first.Generated, r.Generated, name)
			for i, v := range r.Violations {
				w := first.Violations[i]
				assert.Equal(t, w.Property, v.Property)
				require.Len(t, v.Trace, len(w.Trace), name)
				assert.Equal(t, last(w.Trace).Fields, last(v.Trace).Fields, name)
			}
		}
	}
}

// Changing any part of a tuple changes its fingerprint.
func TestFingerprintCoversEveryPart(t *testing.T) {
	sys := &sample.Relay{Processes: 3, InFlight: 3, MaxSeq: 2, Budgets: [4]uint8{0, 3, 3, 3}}
	spec := Interned(sys).(*interned)
	r, err := Run(Spec[Tuple](spec), Options{MaxDepth: 6, Projected: true, KeepGoing: true})
	require.NoError(t, err)
	assert.Less(t, r.Projected, r.Distinct)

	same := sample.RelayR{ID: 1}
	a, b := spec.intern(spec.procs, 0, value(&same)), spec.intern(spec.procs, 1, value(&same))
	assert.NotEqual(t, a, b, "one value at two positions is two processes")

	base := Tuple{0: 1, 1: 2, 2: 3, tupleGhost: 1}
	seen := map[uint64]Tuple{}
	add := func(t2 Tuple) {
		fp := spec.Fingerprint(&t2)
		other, ok := seen[fp]
		assert.False(t, ok, "%v and %v", t2, other)
		seen[fp] = t2
	}
	add(base)
	for i := range 3 {
		for id := uint32(4); id <= spec.procs.N; id++ {
			u := base
			u[i] = id
			add(u)
		}
	}
	for m := uint32(1); m <= spec.messages.N; m++ {
		for k := 1; k <= 3; k++ { // the number of copies matters
			u := base
			for x := range k {
				u[tupleNet+x] = m
			}
			add(u)
		}
	}
	for b := contract.Budget(1); b < 4; b++ {
		u := base
		for range 3 {
			u.spend(b)
			add(u)
			assert.Equal(t, spec.FingerprintWithoutBudgets(&base), spec.FingerprintWithoutBudgets(&u))
		}
	}
}

func TestComponentTypesAreValidated(t *testing.T) {
	type padded struct {
		A uint8
		B uint32
	}
	assert.NoError(t, checkTypes[padded, sample.RelayM, sample.RelayG](&contract.Info{Name: "x", Processes: []string{"A"}}))
	assert.Equal(t, []uintptr{1, 2, 3, 9, 10, 11}, layoutOf[[2]padded]().padding)
	assert.ErrorContains(t, checkTypes[struct{ Name string }, sample.RelayM, sample.RelayG](&contract.Info{Name: "x", Processes: []string{"A"}}), "field Name: type string")
	assert.NoError(t, checkTypes[struct{ P *int }, sample.RelayM, sample.RelayG](&contract.Info{Name: "x", Processes: []string{"A"}}))
	assert.ErrorContains(t, checkTypes[sample.RelayR, sample.RelayM, sample.RelayG](&contract.Info{Name: "x"}), "0 processes")
	assert.ErrorContains(t, checkTypes[sample.RelayR, sample.RelayM, sample.RelayG](&contract.Info{
		Name: "x", Processes: []string{"A"}, MaxInFlight: contract.MaxMessages + 1,
	}), "in flight")
}

func TestTupleKeepsMessagesSorted(t *testing.T) {
	var u Tuple
	for n, m := range []uint32{5, 2, 9, 2, 7, 1} {
		u.insert(tupleNet, n, m)
	}
	assert.Equal(t, []uint32{1, 2, 2, 5, 7, 9}, u[tupleNet:tupleGhost])
	assert.Equal(t, contract.MaxMessages, len((&tuples{net: tupleNet}).network(&u)))
	u.remove(tupleNet, 6, 2)
	u.remove(tupleNet, 5, 4)
	u.remove(tupleNet, 4, 0)
	assert.Equal(t, []uint32{2, 5, 7, 0, 0, 0}, u[tupleNet:tupleGhost])
	for b := range contract.Budget(contract.MaxBudgets) {
		u.spend(b)
		u.spend(b)
		assert.EqualValues(t, 2, u.budget(b))
	}
}

// mutatingRelay modifies a process state that it may only read.
type mutatingRelay struct {
	*sample.Relay
	in string
}

func (m mutatingRelay) Local(r *sample.RelayR, b contract.Budget, out *contract.Steps[sample.RelayR, sample.RelayM]) {
	m.Relay.Local(r, b, out)
	if m.in == "Local" {
		r.Spare++
	}
}

func (m mutatingRelay) Deliver(r *sample.RelayR, msg *sample.RelayM, out *contract.Steps[sample.RelayR, sample.RelayM]) {
	m.Relay.Deliver(r, msg, out)
	if m.in == "Deliver" {
		r.Spare++
	}
}

func TestStepsMustNotModifyInput(t *testing.T) {
	for _, method := range []string{"Local", "Deliver"} {
		_, err := Run(Interned(mutatingRelay{&sample.Relay{Processes: 2, InFlight: 1, MaxSeq: 1}, method}), Options{})
		assert.Regexp(t, method+`, in action \w+, modifies the process`, err)
	}
}

func last[T any](list []T) T { return list[len(list)-1] }

func checkTypes[R, M, G any](info *contract.Info) error {
	return systemError(info, [...]reflect.Type{reflect.TypeFor[R](), reflect.TypeFor[M](), reflect.TypeFor[G]()})
}
