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
func (l *Loop) Unreached() *Unreached { return l.unreached.Load() }

// publishUnreached follows each step. It allocates only if the voters have changed, and keeps Since while any is unreached.
func (st *stepper) publishUnreached() {
	voters, was := st.replica.UnreachedVoters(), st.unreached.Load()
	switch {
	case was == nil && voters == nil:
	case was == nil:
		st.unreached.Store(&Unreached{voters, time.Now()})
	case voters == nil:
		st.unreached.Store(nil)
	case !slices.Equal(voters, was.Voters):
		st.unreached.Store(&Unreached{voters, was.Since})
	}
}
