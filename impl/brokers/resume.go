package brokers

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/impl/image"
)

// Resume returns the records that are missing if only the first batches of a decision were committed (interrupt in
// spec/designs/leadership). It finishes controlled shutdowns, and the elections after an unfencing. Other decisions about a
// broker write its own record last, so its next request or the end of its session repeats them.
func Resume(m *image.Image, e *Env) [][]byte {
	d := &draft{Env: e, m: m}
	for _, id := range stoppingBrokers(m) {
		d.removeBroker(id, false)
	}
	for p := range d.image().PartitionsIn(image.Offline) {
		d.change(p, *p, cause{gone: nobody, election: d.allowed(p)})
	}
	return d.records
}

// MayResume reports whether [Resume] could return records. It reads no partitions.
func MayResume(m *image.Image) bool {
	return m.Counts().Offline > 0 || len(stoppingBrokers(m)) > 0
}

func stoppingBrokers(m *image.Image) (ids []int32) {
	for _, id := range slices.Sorted(maps.Keys(m.Brokers)) {
		if b := m.Brokers[id]; b.InControlledShutdown && !b.Fenced {
			ids = append(ids, id)
		}
	}
	return ids
}
