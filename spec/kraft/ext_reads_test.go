package kraft

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each of several pending reads is confirmed exactly as if it were alone. LinearizableRead relies on that.
func TestOverlappingReadsAreIndependent(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for leader := ID(1); leader <= MaxReplicas; leader++ {
		c, out := Ctx{Rules: CleanRules(), Voters: All(MaxReplicas)}, new(Outbox)
		r := Replica{ID: leader, Role: Leader, HighWatermark: 1, Election: Election{Epoch: 1, Leader: leader}}
		r.End[leader.Index()] = Unknown
		var confirmed []Set // by read
		served, most := 0, 0
		for range 2000 {
			pending := len(confirmed) - served
			most = max(most, pending)
			switch from := ID(1 + random.IntN(MaxReplicas)); random.IntN(3) {
			case 0:
				room := pending <= MaxLaterReads
				require.Equal(t, room, c.Take(ActionStartRead, &r, nil, Args{Park: true}, out))
				if room {
					confirmed = append(confirmed, SetOf(leader))
				}
			case 1:
				read := max(0, len(confirmed)-random.IntN(pending+2))
				m := Msg{Kind: BeginQuorumEpoch, Response: true, Src: from, Dst: leader, Epoch: 1, Leader: leader, Read: uint32(read)}
				c.Take(ActionHandleBeginQuorumEpochResponse, &r, &m, Args{}, out)
				for i := served; i < read; i++ {
					confirmed[i] = confirmed[i].With(from)
				}
			case 2:
				ready := pending > 0 && confirmed[served].Len() > MaxReplicas/2
				require.Equal(t, ready, c.Take(ActionServeRead, &r, nil, Args{}, out))
				if ready {
					served++
				}
			}
			require.EqualValues(t, len(confirmed), r.LastRead())
		}
		require.Equal(t, 1+MaxLaterReads, most)
	}
}
