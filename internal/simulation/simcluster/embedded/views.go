package embedded

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"sync"

	"github.com/quorate/quorate/impl/replicated"
)

// The workload's calls are made one at a time. But a database may let a command wait until its views are released, as bbolt does
// while its file grows. So the functions that its Snapshot has returned can also be called early, from another goroutine.

// heldViews has the functions that have not been called yet.
type heldViews struct {
	mu  sync.Mutex
	all map[*heldView]bool
}

// heldView is a view of a machine whose state is written once, and then kept.
type heldView struct {
	write func(io.Writer) error
	once  sync.Once
	state bytes.Buffer
	err   error
}

// capture calls Snapshot of one of the workload's machines. Its result may be called once.
func (h *heldViews) capture(m replicated.StateMachine) (func(io.Writer) error, error) {
	write, err := m.Snapshot()
	if err != nil {
		return nil, err
	}
	v := &heldView{write: write}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.all == nil {
		h.all = map[*heldView]bool{}
	}
	h.all[v] = true
	return func(w io.Writer) error {
		h.release(v)
		if _, err := v.state.WriteTo(w); err != nil {
			return err
		}
		return v.err
	}, nil
}

func (h *heldViews) release(v *heldView) {
	h.mu.Lock()
	delete(h.all, v)
	h.mu.Unlock()
	v.once.Do(func() { v.err = v.write(&v.state) })
}

// ReleaseViews writes the snapshots that the workload's machines have captured into memory, and returns their number. It may
// run beside a call of the workload.
func (e *Program) ReleaseViews() int {
	h := &e.views
	h.mu.Lock()
	held := maps.Clone(h.all)
	h.mu.Unlock()
	for v := range held {
		func() {
			defer func() {
				if p := recover(); p != nil {
					v.err = fmt.Errorf("panic: %v", p)
				}
			}()
			h.release(v)
		}()
	}
	return len(held)
}
