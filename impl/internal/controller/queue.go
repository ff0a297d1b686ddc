package controller

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/quorate/quorate/impl/node"
)

// priority orders the requests that wait for a decision.
type priority int

const (
	// lifecycle is for registering, fencing and unfencing brokers. A broker gives up on a heartbeat after half a
	// session, so it would never reach the front of a long queue of client requests.
	lifecycle priority = iota
	ordinary
	priorities
)

// maxWaiting is the maximum number of waiting requests of each priority.
const maxWaiting = 4096

var (
	errQueueFull    = fmt.Errorf("%w: %d requests are waiting for the controller: retry later", node.ErrBusy, maxWaiting)
	errDisconnected = errors.New("the client disconnected while its request was waiting")
)

// queue is the lock that serializes decisions. It is granted by priority, and then in order of arrival.
type queue struct {
	mu      sync.Mutex
	held    bool                  // guarded by mu
	waiting [priorities]list.List // of chan struct{}, which is closed to grant the lock; guarded by mu
}

// enter acquires the lock. It fails if the queue is full, or if ctx ends or its client disconnects first.
func (q *queue) enter(ctx context.Context, p priority) error {
	q.mu.Lock()
	if !q.held {
		q.held = true
		q.mu.Unlock()
		return nil
	}
	if q.waiting[p].Len() >= maxWaiting {
		q.mu.Unlock()
		return errQueueFull
	}
	granted := make(chan struct{})
	entry := q.waiting[p].PushBack(granted)
	q.mu.Unlock()

	err := errDisconnected
	select {
	case <-granted:
		return nil
	case <-node.Disconnected(ctx):
	case <-ctx.Done():
		err = node.ErrStopped
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-granted:
		q.grantNext()
	default:
		q.waiting[p].Remove(entry)
	}
	return err
}

// leave releases the lock.
func (q *queue) leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.grantNext()
}

func (q *queue) grantNext() {
	for p := range q.waiting {
		if first := q.waiting[p].Front(); first != nil {
			close(q.waiting[p].Remove(first).(chan struct{}))
			return
		}
	}
	q.held = false
}
