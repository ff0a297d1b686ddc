package explore

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

func reportRate(b *testing.B, generated, distinct uint64) {
	b.ReportMetric(float64(generated)/b.Elapsed().Seconds(), "generated/s")
	b.ReportMetric(float64(distinct)/b.Elapsed().Seconds(), "distinct/s")
}

// BenchmarkRelay explores a System with both Interned and Flat.
func BenchmarkRelay(b *testing.B) {
	large := func() *sample.Relay {
		return &sample.Relay{Processes: 3, InFlight: 3, Conn: true, MaxSeq: 2, Budgets: [4]uint8{0, 0, 1, 1}}
	}
	for _, workers := range []int{1, 2} {
		b.Run(fmt.Sprintf("interned/workers=%d", workers), func(b *testing.B) {
			benchmark(b, func(o Options) (*report.Result, error) { return Run(Interned(large()), o) }, workers)
		})
	}
	b.Run("flat/workers=1", func(b *testing.B) {
		benchmark(b, func(o Options) (*report.Result, error) { return Run(Flat(large()), o) }, 1)
	})
}

func benchmark(b *testing.B, run func(Options) (*report.Result, error), workers int) {
	var generated, distinct uint64
	for b.Loop() {
		r, err := run(Options{Workers: workers, KeepGoing: true})
		require.NoError(b, err)
		generated += r.Generated
		distinct += r.Distinct
	}
	reportRate(b, generated, distinct)
}

// BenchmarkTable inserts fingerprints in batches, as a search does. Three quarters of them are duplicates.
func BenchmarkTable(b *testing.B) {
	t := store.NewTable(1 << 24)
	defer t.Free()
	h := t.Handle()
	var batch [ringSize]uint64
	n := uint64(0)
	for b.Loop() {
		for i := range batch {
			n++
			batch[i] = store.Mix(n/4%(1<<22)+1, store.HashK1)
		}
		t.Insert(h, batch[:])
	}
	b.ReportMetric(float64(b.N*ringSize)/b.Elapsed().Seconds(), "inserts/s")
}
