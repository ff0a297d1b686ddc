package replicated

import (
	"testing"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/stretchr/testify/require"
)

func FuzzDecode(f *testing.F) {
	f.Add(encode([]message{{kind: kindCluster, body: []byte("id")}, {kind: kindRead, body: nil}}))
	f.Add([]byte{1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1})
	f.Add([]byte{1})
	f.Fuzz(func(t *testing.T, b []byte) {
		messages := decode(b)
		require.Equal(t, messages, decode(encode(messages)))
	})
}

// A delayed request may overtake its own retry, which must then look at the voters again.
func TestOvertakenVoterChangeIsRetried(t *testing.T) {
	for _, code := range []core.ErrorCode{core.DuplicateVoter, core.VoterNotFound} {
		require.Equal(t, kindRetry, response(nil, &node.OpError{Code: code}).kind)
	}
}

// A command succeeds only with the leader's offset, for which the follower's local reads then wait.
func TestIncompleteReportFailsTheCommands(t *testing.T) {
	executed := message{kind: kindOK, body: []byte("result")}
	responses, _, _ := splitReport([]message{executed, leaderReport{cost: 1, applied: 7, maxCommands: maxLongCall}.message()})
	require.Equal(t, []message{{kind: kindOK, body: executed.body, applied: 7}}, responses)

	onlyCost := message{kind: kindOK, body: []byte{2}}
	for _, report := range []message{onlyCost, failure(kindUnknown, "unknown request")} {
		responses, _, _ = splitReport([]message{executed, report})
		require.Equal(t, []message{failure(kindUnknown, reasonOldLeader)}, responses)
	}
}
