package loop

import "sync"

// publishedState holds the state after the last step. It is copied under a lock, because a pointer to a new copy
// would cost several allocations for each commit.
type publishedState struct {
	mu    sync.Mutex
	state State
}

// Load returns a copy. It is inlined, so the copy normally stays on the caller's stack.
func (p *publishedState) Load() *State { return new(p.get()) }

func (p *publishedState) get() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

// Store copies s.
func (p *publishedState) Store(s *State) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state = *s
}
