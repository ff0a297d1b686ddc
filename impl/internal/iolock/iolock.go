// Package iolock provides a lock that may be held while a disk or a peer is slow.
//
// A goroutine that waits for a sync.Mutex stops the clock of a simulation (testing/synctest), so the holder's
// simulated flush would never end. Waiting for this lock lets that clock advance.
package iolock

import "sync"

// Mutex is a reader/writer lock, like sync.RWMutex. The zero value is unlocked.
type Mutex struct {
	mu      sync.Mutex
	changed sync.Cond
	readers int
	// Writers, and readers that find one ahead of them, draw tickets and are served in that order.
	drawn, served uint64
}

func (m *Mutex) wait() {
	if m.changed.L == nil {
		m.changed.L = &m.mu
	}
	m.changed.Wait()
}

// Lock locks m for writing.
func (m *Mutex) Lock() {
	m.mu.Lock()
	ticket := m.drawn
	m.drawn++
	for m.served != ticket || m.readers > 0 {
		m.wait()
	}
	m.mu.Unlock()
}

// Unlock undoes Lock.
func (m *Mutex) Unlock() {
	m.mu.Lock()
	m.served++
	m.mu.Unlock()
	m.changed.Broadcast()
}

// RLock locks m for reading.
func (m *Mutex) RLock() {
	m.mu.Lock()
	if m.served != m.drawn {
		ticket := m.drawn
		m.drawn++
		for m.served != ticket {
			m.wait()
		}
		m.served++
		m.changed.Broadcast()
	}
	m.readers++
	m.mu.Unlock()
}

// RUnlock undoes RLock.
func (m *Mutex) RUnlock() {
	m.mu.Lock()
	m.readers--
	m.mu.Unlock()
	m.changed.Broadcast()
}
