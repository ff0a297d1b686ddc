package workload

import (
	"runtime"
	"time"

	"github.com/quorate/quorate/internal/shared/cputime"
)

// Usage is the resource use of processes.
type Usage struct {
	CPU, Flushing   time.Duration
	Allocs, Flushes int64
}

// Used returns the resource use of this process.
func Used() Usage {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return Usage{cputime.Used(), time.Duration(flushNanos.Load()), int64(m.Mallocs), flushes.Load()}
}

// Plus returns the sum.
func (u Usage) Plus(v Usage) Usage {
	return Usage{u.CPU + v.CPU, u.Flushing + v.Flushing, u.Allocs + v.Allocs, u.Flushes + v.Flushes}
}

// Cost is the resource use of one call. Times are in microseconds.
type Cost struct {
	CPU, Allocs, Flushes float64
	FlushTime            float64 // the mean time of one flush
}

// CostSince divides the use since an earlier reading among calls.
func (u Usage) CostSince(before Usage, calls int) Cost {
	n, flushed := float64(calls), float64(u.Flushes-before.Flushes)
	return Cost{
		CPU:       float64((u.CPU - before.CPU).Microseconds()) / n,
		Allocs:    float64(u.Allocs-before.Allocs) / n,
		Flushes:   flushed / n,
		FlushTime: float64((u.Flushing - before.Flushing).Microseconds()) / max(flushed, 1),
	}
}
