package kraftd

import (
	"fmt"
	"path"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
)

const frequentChecks = "\nquorate.check.interval.ms=1000"

func (q *joiningQuorum) loseDirectory(id int32) {
	require.NoError(q.t, fs.RemoveAll(q.computers[id].Disk(), "/data"))
}

// loseVote deletes both copies of the vote until a repair has missed them. A running node restores them, but a second
// repair soon after the first begins with a pause.
func (q *joiningQuorum) loseVote(id int32) {
	disk, former := q.computers[id].Disk(), q.properties(id).Directory
	q.damageLog(id)
	time.Sleep(5 * time.Second)
	q.damageLog(id)
	for deadline := time.Now().Add(time.Minute); q.properties(id).Directory == former; time.Sleep(30 * time.Millisecond) {
		require.True(q.t, time.Now().Before(deadline), "the node keeps its directory id")
		require.NoError(q.t, fs.RemoveAll(disk, path.Join("/data", smallfile.StateFile)))
		require.NoError(q.t, fs.RemoveAll(disk, path.Join("/data", metadata.LogDir, quorumstate.FileName)))
	}
}

// votes reports whether the leader lists a node with its present directory id.
func (q *joiningQuorum) votes(id int32) bool {
	for _, v := range q.voters() {
		if v.ReplicaID == id {
			return v.ReplicaDirectoryID == q.properties(id).Directory
		}
	}
	return false
}

func TestNewDirectoryIDJoinsUnlessRemoved(t *testing.T) {
	losses := map[string]func(*joiningQuorum, int32){"directory": (*joiningQuorum).loseDirectory, "vote": (*joiningQuorum).loseVote}
	for lost, lose := range losses {
		for _, isRemoved := range []bool{false, true} {
			t.Run(fmt.Sprintf("lost=%s,removed=%t", lost, isRemoved), func(t *testing.T) {
				simulate(t, func(t *testing.T) {
					q := newJoiningQuorum(t, "")
					q.join(2, "")
					q.join(3, frequentChecks)
					time.Sleep(5 * time.Second)
					if isRemoved {
						q.remove(3)
						time.Sleep(5 * time.Second)
					}
					for range 2 { // the second time, no stored voter set shows a removal of this directory id
						former := q.properties(3).Directory
						lose(q, 3)
						time.Sleep(2 * time.Minute)
						require.NotEqual(t, former, q.properties(3).Directory)
						require.Equal(t, !isRemoved, q.votes(3))
					}
				})
			})
		}
	}
}

func TestUnformattedNodeJoinsAgainAfterALostDirectory(t *testing.T) {
	simulate(t, func(t *testing.T) {
		const idInLog = "\nunstable.feature.versions.enable=true\nquorate.format.release.version=4.5-IV0-quorate"
		q := newJoiningQuorum(t, idInLog)
		q.join(2, idInLog)
		q.join(3, idInLog+frequentChecks+"\nquorate.format=never")
		time.Sleep(5 * time.Second)
		q.loseDirectory(3)
		time.Sleep(time.Minute)
		require.True(t, q.votes(3))
	})
}

func TestLostDirectoryCreatesNoSecondCluster(t *testing.T) {
	const static = "\ncontroller.quorum.voters=1@a.test:9093\ncontroller.quorum.auto.join.enable=false"
	for name, c := range map[string]struct{ settings, says string }{
		"dynamic":        {"", "the directory is empty: waiting"},
		"static":         {static, ErrNotFormatted.Error()},
		"static, always": {static + "\nquorate.format=always", ErrNotFormatted.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				q := newJoiningQuorum(t, frequentChecks+c.settings)
				require.Len(t, q.voters(), 1)
				q.loseDirectory(1)
				time.Sleep(time.Minute)
				require.False(t, fs.Exists(q.computers[1].Disk(), path.Join("/data", metaprops.FileName)), "it was formatted")
				require.Contains(t, q.stop[1](), c.says)
			})
		})
	}
}
