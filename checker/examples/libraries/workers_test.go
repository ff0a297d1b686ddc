package libraries

import (
	"sync/atomic"
	"testing"

	"github.com/panjf2000/ants/v2"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

// Workers is a pool of goroutines, which runs as many of the unfinished tasks as its capacity allows.
type Workers struct{ Capacity, Tasks int32 }

func workersModel() *model.Model[Workers] {
	m := model.New("workers", Workers{Capacity: 1}).Strict()
	m.Action("Submit", func(s *Workers) bool { s.Tasks++; return s.Tasks <= 4 })
	m.Action("Finish", func(s *Workers) bool { s.Tasks--; return s.Tasks >= 0 })
	model.Action(m, "Grow", []int{1, 2}, func(s *Workers, n int) bool { s.Capacity += int32(n); return s.Capacity <= 3 })
	return m
}

func TestWorkers(t *testing.T) {
	modeltest.DriveWith(t, workersModel(), func(r *modeltest.Run[Workers]) {
		var running atomic.Int32
		finish := make(chan struct{})
		pool, _ := ants.NewPool(1)
		r.Cleanup(func() { close(finish); pool.Release() })
		r.On("Submit", func() { go pool.Submit(func() { running.Add(1); <-finish; running.Add(-1) }) })
		r.On("Finish", func() { finish <- struct{}{} })
		r.On("Grow", func(n int) { pool.Tune(pool.Cap() + n) })
		modeltest.Compare(r, "running", func(s *Workers) int32 { return min(s.Tasks, s.Capacity) }, running.Load)
	}, modeltest.Options{Bubble: true})
}
