package libraries

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"github.com/jackc/puddle"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

const poolSize = 2

// Pool counts callers and resources, so it does not matter which caller the library wakes.
type Pool struct{ Waiting, Constructing, Held, Idle int32 }

// serve gives each waiting caller an idle resource, or lets it construct one if there is room.
func (s *Pool) serve() {
	reused := min(s.Waiting, s.Idle)
	s.Waiting, s.Idle, s.Held = s.Waiting-reused, s.Idle-reused, s.Held+reused
	started := min(s.Waiting, poolSize-s.Constructing-s.Held-s.Idle)
	s.Waiting, s.Constructing = s.Waiting-started, s.Constructing+started
}

func poolModel() *model.Model[Pool] {
	m := model.New("pool", Pool{}).Strict()
	add := func(name string, change func(s *Pool)) {
		m.Action(name, func(s *Pool) bool {
			change(s)
			possible := s.Constructing >= 0 && s.Held >= 0 && s.Waiting <= 2
			s.serve()
			return possible
		})
	}
	add("Acquire", func(s *Pool) { s.Waiting++ })
	add("Construct", func(s *Pool) { s.Constructing--; s.Held++ })
	add("Fail", func(s *Pool) { s.Constructing-- })
	add("Release", func(s *Pool) { s.Held--; s.Idle++ })
	add("Destroy", func(s *Pool) { s.Held-- })
	return m
}

func TestPool(t *testing.T) {
	modeltest.DriveWith(t, poolModel(), func(r *modeltest.Run[Pool]) {
		var constructing atomic.Int32
		outcome, held := make(chan error), make(chan *puddle.Resource, 10)
		pool := puddle.NewPool(func(context.Context) (any, error) {
			constructing.Add(1)
			defer constructing.Add(-1)
			return nil, <-outcome
		}, func(any) {}, poolSize)
		r.On("Acquire", func() {
			go func() {
				if resource, err := pool.Acquire(context.Background()); err == nil {
					held <- resource
				}
			}()
		})
		r.On("Construct", func() { outcome <- nil })
		r.On("Fail", func() { outcome <- errors.New("refused") })
		r.On("Release", func() { (<-held).Release() })
		r.On("Destroy", func() { (<-held).Destroy() })
		modeltest.Compare(r, "constructing", func(s *Pool) int32 { return s.Constructing }, constructing.Load)
		modeltest.Compare(r, "held", func(s *Pool) int { return int(s.Held) }, func() int { return len(held) })
	}, modeltest.Options{Bubble: true})
}
