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
