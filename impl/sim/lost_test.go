package sim

import (
	"cmp"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/quorumstate"
)

// lossy is a three-node cluster whose operator makes a mistake after the first replica has stored acknowledged
// writes. From then on, property violations are recorded but do not end the run.
type lossy struct {
	*cluster
	t      *testing.T
	broken []error
}

func newLossy(t *testing.T, voters int) *lossy {
	l := &lossy{t: t}
	observers := cmp.Or(3-voters, -1) // with 0, the seed would choose
	c, err := newCluster(Config{Seed: 7, Voters: voters, Observers: observers, Clients: 1, PreVote: On, NoFaults: true,
		onViolation: func(err error) error {
			if l.broken == nil {
				return err
			}
			if err != nil {
				l.broken = append(l.broken, err)
			}
			return nil
		}}, Sinks{})
	require.NoError(t, err)
	l.cluster = c
	require.NoError(t, c.build())
	for _, n := range c.nodes {
		n.store = quorumstate.Config{}
		for _, v := range n.cfg.Voters {
			n.store.Voters = append(n.store.Voters, int32(v.ID))
		}
	}
	l.wait("clients are answered, and the first replica has all", func() bool {
		return c.committed >= 20 && c.nodes[0].up && c.nodes[0].committed >= 20
	})
	c.quiet = true
	return l
}

func (l *lossy) wait(what string, done func() bool) {
	l.t.Helper()
	require.NoError(l.t, l.until(l.now+100*second, done))
	require.True(l.t, done(), "%s: %s", what, l.describe())
}

// newDisks replaces the disks of the second and third replicas, which then form a quorum while the first is
// isolated. voters is the new voter set of all replicas.
func (l *lossy) newDisks(voters []core.ReplicaKey) {
	l.broken = []error{errors.New("the disks are new")}
	for _, n := range l.nodes {
		if n.index > 0 {
			l.blocked[n.index], l.blocked[n.index*3] = true, true
		}
		n.cfg.Voters = voters
		require.NoError(l.t, n.crash())
		if n.index > 0 {
			n.loseDisk()
		}
	}
	for range 3 { // advance to an epoch that the first replica has not seen
		led := l.leads()
		l.wait("the new ones elect a leader", func() bool { led = l.leads(); return led != nil })
		require.NoError(l.t, led.crash())
	}
	l.wait("the new ones elect a leader", func() bool { return l.leads() != nil })
}

// leads returns the second or third replica, whichever leads and has committed a record.
func (l *lossy) leads() *node {
	for _, n := range l.nodes[1:] {
		if n.up && n.core.State().Role == core.Leader && n.core.State().HighWatermark >= 0 {
			return n
		}
	}
	return nil
}

// meet reconnects the first replica to the others, and returns the resulting error.
func (l *lossy) meet() error {
	clear(l.blocked)
	first := l.nodes[0]
	return l.until(l.now+100*second, func() bool {
		return first.up && first.core.State().Role == core.Follower && first.core.State().HighWatermark >= 0
	})
}

// shows checks that a leader without the committed records was detected.
func (l *lossy) shows() {
	l.t.Helper()
	for _, err := range l.broken {
		var v *ViolationError
		if errors.As(err, &v) && v.Property == "LeaderCompleteness" {
			return
		}
	}
	l.t.Fatalf("the history shows no loss: %v", l.broken)
}

// Two of three disks are replaced. The first replica still has acknowledged writes, and truncates them to follow
// the others. If it knows that they are committed, it keeps them and reports the potential loss.
func TestTwoOfThreeDisksAreNew(t *testing.T) {
	for _, knows := range []bool{false, true} {
		l := newLossy(t, 3)
		had := l.nodes[0].core.State().LogEnd
		l.newDisks(l.nodes[0].cfg.Voters)
		l.shows()
		if !knows {
			l.nodes[0].committed = 0
			require.NoError(t, l.nodes[0].crash())
			require.NoError(t, l.meet())
			require.Less(t, l.nodes[0].core.State().LogEnd, had, "the acknowledged records are gone")
			continue
		}
		require.ErrorContains(t, l.meet(), "NothingLost: replica ")
		require.GreaterOrEqual(t, l.nodes[0].core.State().LogEnd, had)
	}
}

// The configuration grows from one voter to three. The new voters form a majority without the first voter's log, so
// its records would be lost. Its disk check therefore rejects the new voters.
func TestGrownByConfiguration(t *testing.T) {
	l := newLossy(t, 1)
	had, before := l.nodes[0].core.State().LogEnd, l.nodes[0].cfg.Voters
	require.Len(t, before, 1)
	voters := []core.ReplicaKey{{ID: 1}, {ID: 2}, {ID: 3}}
	require.NoError(t, driver.CheckVoters(l.nodes[0].disk, dataDir, 1, []core.ReplicaID{1}))
	err := driver.CheckVoters(l.nodes[0].disk, dataDir, 1, []core.ReplicaID{1, 2, 3})
	require.ErrorContains(t, err, "the voters were [1], and are configured as [1, 2, 3]")

	l.newDisks(voters)
	l.shows()
	l.nodes[0].committed = 0
	require.NoError(t, l.nodes[0].crash())
	require.NoError(t, l.meet())
	require.Less(t, l.nodes[0].core.State().LogEnd, had, "the acknowledged records are gone")
}
