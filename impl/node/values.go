package node

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sort"
	"sync"

	"github.com/cespare/xxhash/v2"
)

// Value is a committed record.
type Value struct {
	Offset int64
	Value  []byte
}

// Values is the default state machine. It keeps every committed value in memory, without bound, for tests and for
// runs whose whole history is checked.
type Values struct {
	mu  sync.Mutex
	all []Value // guarded by mu; append-only
}

var _ Machine = (*Values)(nil)

// Apply implements [Machine].
func (v *Values) Apply(b Batch) error {
	size := 0
	for _, r := range b.Records {
		size += len(r.Value)
	}
	arena := make([]byte, 0, size)
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, r := range b.Records {
		at := len(arena)
		arena = append(arena, r.Value...)
		v.all = append(v.all, Value{Offset: r.Offset, Value: arena[at:len(arena):len(arena)]})
	}
	return nil
}

// StateDigest implements [Digester].
func (v *Values) StateDigest() (hash uint64, size int64) {
	v.mu.Lock()
	all := v.all
	v.mu.Unlock()
	for _, value := range all {
		hash += xxhash.Sum64(value.Value) * uint64(2*value.Offset+1)
		size += 8 + int64(len(value.Value))
	}
	return hash, size
}

// Snapshot implements [Machine]. It writes one record per value, prefixed with the value's offset.
func (v *Values) Snapshot() (func(SnapshotWriter) error, error) {
	cut := v.from(0, 0, math.MaxInt)
	return func(w SnapshotWriter) error {
		for part := range slices.Chunk(cut, 1000) {
			records := make([][]byte, len(part))
			for i, value := range part {
				records[i] = append(binary.BigEndian.AppendUint64(nil, uint64(value.Offset)), value.Value...)
			}
			if err := w.Append(records); err != nil {
				return err
			}
		}
		return nil
	}, nil
}

// Load implements [Machine].
func (v *Values) Load(r SnapshotReader) error {
	var all []Value
	err := r.Records(func(b []byte) error {
		if len(b) < 8 {
			return fmt.Errorf("record of %d bytes is too short for an offset and a value", len(b))
		}
		all = append(all, Value{Offset: int64(binary.BigEndian.Uint64(b)), Value: slices.Clone(b[8:])})
		return nil
	})
	if err != nil {
		return err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.all = all
	return nil
}

// LeaderChange implements [Machine].
func (v *Values) LeaderChange(Leadership) {}

// below returns the last value below an offset; its Offset is -1 if there is none.
func (v *Values) below(offset int64) Value {
	v.mu.Lock()
	defer v.mu.Unlock()
	i := sort.Search(len(v.all), func(i int) bool { return v.all[i].Offset >= offset })
	if i == 0 {
		return Value{Offset: -1}
	}
	return v.all[i-1]
}

// from returns values starting at an offset. It stops after limit values, unless limit is 0, or after size bytes.
func (v *Values) from(offset int64, limit, size int) []Value {
	v.mu.Lock()
	defer v.mu.Unlock()
	i := sort.Search(len(v.all), func(i int) bool { return v.all[i].Offset >= offset })
	if limit <= 0 {
		limit = math.MaxInt
	}
	j := i
	for ; j < len(v.all) && j-i < limit && size > 0; j++ {
		size -= len(v.all[j].Value)
	}
	return v.all[i:j:j]
}
