package loop

import (
	"sync"

	"github.com/quorate/quorate/impl/core"
)

// sentSnapshot is the snapshot whose transfer began last.
type sentSnapshot struct {
	mu sync.Mutex
	id core.SnapshotID // guarded by mu
}

// NoteSending records that a replica asks for the first chunk of a snapshot. The file is sent without being validated, so a
// repeated transfer is passed to [Loop].Sending.
func (l *Loop) NoteSending(id core.SnapshotID) {
	l.sent.mu.Lock()
	defer l.sent.mu.Unlock()
	if l.sent.id == id {
		select {
		case l.Sending <- id:
		default: // a check is due already
		}
	}
	l.sent.id = id
}
