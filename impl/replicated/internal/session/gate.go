package session

import (
	"context"
	"sync"
)

// gate admits the queries of a machine that answers them while it applies commands. Its other calls still exclude
// queries. They wait here, where they hold no lock that a command needs.
type gate struct {
	mu              sync.Mutex
	queries, pauses int
	// While there are pauses, idle is closed when no query runs, and resumed when the last pause ends.
	idle, resumed chan struct{}
}

// tryEnter begins a query and returns nil, or else returns a channel that is closed when the pauses have ended.
func (g *gate) tryEnter() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.pauses > 0 {
		return g.resumed
	}
	g.queries++
	return nil
}

func (g *gate) enter(ctx context.Context) error {
	for resumed := g.tryEnter(); resumed != nil; resumed = g.tryEnter() {
		select {
		case <-resumed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (g *gate) leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.queries--
	if g.queries == 0 && g.pauses > 0 {
		close(g.idle)
	}
}

// pause makes new queries wait until resume. The result is closed when the running ones have returned.
func (g *gate) pause() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.pauses++
	if g.pauses == 1 {
		g.idle, g.resumed = make(chan struct{}), make(chan struct{})
		if g.queries == 0 {
			close(g.idle)
		}
	}
	return g.idle
}

func (g *gate) resume() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.pauses--
	if g.pauses == 0 {
		close(g.resumed)
	}
}

// PauseQueries holds back new queries that would run beside commands, until the first call of resume. idle is closed
// when none runs. Snapshot, Sync and StateDigest then wait for no such query.
func (m *Machine) PauseQueries() (idle <-chan struct{}, resume func()) {
	return m.gate.pause(), sync.OnceFunc(m.gate.resume)
}

// QueriesAreIdle reports whether no query runs beside commands. During a pause, that stays true.
func (m *Machine) QueriesAreIdle() bool {
	m.gate.mu.Lock()
	defer m.gate.mu.Unlock()
	return m.gate.queries == 0
}

// exclude takes the lock for a call that no other may overlap. The result unlocks.
func (m *Machine) exclude(call int32) (unlock func()) {
	<-m.gate.pause()
	m.guard.lock(call)
	return func() {
		m.guard.unlock()
		m.gate.resume()
	}
}
