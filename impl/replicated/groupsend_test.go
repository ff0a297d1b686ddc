package replicated

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExecutedCommandKeepsItsOutcome(t *testing.T) {
	g := &group{groups: new(groups), groupBuffers: &groupBuffers{calls: make([]groupedCall, 1)}}
	c := &g.calls[0]
	g.note(c, message{kind: kindOK, body: []byte("result")})
	for _, stopped := range []error{nil, ErrStopped} {
		require.False(t, g.finish(stopped, nil), "the command counts as abandoned")
		require.NoError(t, c.err)
		require.Equal(t, "result", string(c.result))
	}
}
