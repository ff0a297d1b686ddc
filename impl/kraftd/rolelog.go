package kraftd

import (
	"log/slog"
	"sync"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// roleLog logs the roles of one replica. The replica runs before the line "started" is logged, but readers of the log take that
// line for the beginning of a process. So roles are held back until release is called.
type roleLog struct {
	log *slog.Logger

	mu       sync.Mutex
	released bool         // guarded by mu
	held     []node.State // guarded by mu
}

func (r *roleLog) add(s node.State) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.released {
		r.write(s)
	} else {
		r.held = append(r.held, s)
	}
}

func (r *roleLog) release() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.held {
		r.write(s)
	}
	r.released, r.held = true, nil
}

func (r *roleLog) write(s node.State) {
	leader := any("none")
	if s.Leader != core.NoReplica {
		leader = int(s.Leader)
	}
	r.log.Info("is "+s.Role.String(), "epoch", int(s.Epoch), "leader", leader, "logEnd", int64(s.LogEnd), "highWatermark", int64(s.HighWatermark))
}
