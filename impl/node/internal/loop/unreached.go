package loop

import (
	"slices"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// Unreached is a result of [core.Replica.UnreachedVoters]. Since is when that was last empty.
type Unreached struct {
	Voters []core.ReplicaID
	Since  time.Time
}

// Unreached returns the voters to which this leader cannot connect, or nil. It does not wait for a step.
func (n *Loop) Unreached() *Unreached { return n.unreached.Load() }

func (l *stepper) publishUnreached() {
	voters, was := l.replica.UnreachedVoters(), l.unreached.Load()
	switch {
	case was == nil && voters == nil:
	case was == nil:
		l.unreached.Store(&Unreached{voters, time.Now()})
	case voters == nil:
		l.unreached.Store(nil)
	case !slices.Equal(voters, was.Voters):
		l.unreached.Store(&Unreached{voters, was.Since})
	}
}
