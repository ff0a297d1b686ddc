package kraftd

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Go lets the heap grow to twice the live data. Above largeHeap that is mostly partitions, which have few pointers, so
// collecting more often costs little.
const (
	largeHeap        = 128 << 20
	largeHeapPercent = 60
)

// limitGarbage lowers the collector's target once the live heap is large, unless GOGC is set. It returns when it has,
// or when stop is closed.
func limitGarbage(large uint64, every time.Duration, stop <-chan struct{}) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for os.Getenv("GOGC") == "" {
		metrics.Read(live)
		if live[0].Value.Uint64() >= large {
			debug.SetGCPercent(largeHeapPercent)
			return
		}
		select {
		case <-stop:
			return
		case <-time.After(every):
		}
	}
}
