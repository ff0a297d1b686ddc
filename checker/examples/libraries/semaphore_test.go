package libraries

import (
	"context"
	"slices"
	"testing"

	"golang.org/x/sync/semaphore"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

const permits = 2

type Request struct {
	Caller model.Actor
	Weight int64
}

type Semaphore struct {
	Held    [3]int64 `model:"by=Actor"`
	Waiting []Request
}

// grant serves the waiting callers in order, as far as the permits last.
func (s *Semaphore) grant() {
	for len(s.Waiting) > 0 && s.Held[0]+s.Held[1]+s.Held[2]+s.Waiting[0].Weight <= permits {
		s.Held[s.Waiting[0].Caller], s.Waiting = s.Waiting[0].Weight, s.Waiting[1:]
	}
}

func semaphoreModel() *model.Model[Semaphore] {
	m, callers := model.New("semaphore", Semaphore{}).Strict(), model.Range[model.Actor](3)
	position := func(s *Semaphore, a model.Actor) int {
		return slices.IndexFunc(s.Waiting, func(r Request) bool { return r.Caller == a })
	}
	model.Action(m, "Acquire", model.Pairs(callers, []int64{1, 2}), func(s *Semaphore, p model.Pair[model.Actor, int64]) bool {
		idle := s.Held[p.A] == 0 && position(s, p.A) < 0
		s.Waiting = append(s.Waiting, Request{p.A, p.B})
		s.grant()
		return idle
	})
	model.Action(m, "Release", callers, func(s *Semaphore, a model.Actor) bool {
		holds := s.Held[a] > 0
		s.Held[a] = 0
		s.grant()
		return holds
	})
	model.Action(m, "Cancel", callers, func(s *Semaphore, a model.Actor) bool {
		i := position(s, a)
		if i >= 0 {
			s.Waiting = slices.Delete(s.Waiting, i, i+1)
			s.grant()
		}
		return i >= 0
	})
	return m
}

func TestSemaphore(t *testing.T) {
	modeltest.DriveWith(t, semaphoreModel(), func(r *modeltest.Run[Semaphore]) {
		sem := semaphore.NewWeighted(permits)
		var held [3]int64
		var cancel [3]func()
		r.On("Acquire", func(p model.Pair[model.Actor, int64]) {
			ctx, stop := context.WithCancel(context.Background())
			cancel[p.A] = stop
			r.Cleanup(stop)
			go func() {
				if sem.Acquire(ctx, p.B) == nil {
					held[p.A] = p.B
				}
			}()
		})
		r.On("Release", func(a model.Actor) { sem.Release(held[a]); held[a] = 0 })
		r.On("Cancel", func(a model.Actor) { cancel[a]() })
		modeltest.Compare(r, "held", func(s *Semaphore) [3]int64 { return s.Held }, func() [3]int64 { return held })
	}, modeltest.Options{Bubble: true})
}
