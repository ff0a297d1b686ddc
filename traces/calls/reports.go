package calls

// This file compares the digests that nodes report for the same offset.

// report is a digest, and the event that had it first.
type report struct {
	digest  uint64
	key     string
	process int
	at      position
	// mayLackSettings is that of the process.
	mayLackSettings bool
}

// reported describes how an offset was reported before. A higher value is more useful.
type reported int

const (
	never reported = iota
	withOtherKey
	withSameKey
)

// reports holds one report for each recent offset and key.
type reports struct {
	// first has the first report of each offset. others stays empty if all nodes share their key.
	first  recent[int64, report]
	others recent[keyedOffset, report]
}

type keyedOffset struct {
	offset int64
	key    string
}

// get returns the report that a digest with a key can be compared with, if the second result is withSameKey.
func (r *reports) get(offset int64, key string) (report, reported) {
	first, known := r.first.get(offset)
	if known && first.key == key {
		return first, withSameKey
	}
	if other, ok := r.others.get(keyedOffset{offset, key}); ok {
		return other, withSameKey
	}
	if known {
		return report{}, withOtherKey
	}
	return report{}, never
}

func (r *reports) put(offset int64, one report) {
	if first, known := r.first.get(offset); known && first.key != one.key {
		r.others.put(keyedOffset{offset, one.key}, one)
	} else {
		r.first.put(offset, one)
	}
}
