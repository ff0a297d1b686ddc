package wire

import (
	"testing"

	"github.com/quorate/quorate/impl/core"
	"github.com/stretchr/testify/require"
)

func TestPipeliningFields(t *testing.T) {
	var c Codec
	h := Header{API: Fetch, Version: 18, Correlation: 7, ClientID: "follower"}
	for _, q := range []core.Message{{}, {Window: 1}, {Window: 1, Pipelined: true}, {LastChecksum: 7}, {Window: 1, LastChecksum: 1 << 31}} {
		q.Kind, q.Offset, q.LastEpoch, q.Epoch = core.Fetch, 5, 1, 2
		frame, _ := c.AppendRequest(nil, h, &q)
		var got Request
		require.NoError(t, c.ReadRequest(frame[4:], &got))
		require.Equal(t, []any{q.Window, q.Pipelined, q.Offset}, []any{got.Message.Window, got.Message.Pipelined, got.Message.Offset})
		require.Equal(t, q.LastChecksum, got.Message.LastChecksum)

		for _, records := range [][]byte{nil, []byte("records")} {
			sent := core.Message{Kind: core.Fetch, Response: true, Epoch: 2, Diverging: core.NoEpochEnd, Records: records, Window: 32, Offset: 9, LastEpoch: 2}
			frame = c.AppendResponse(nil, h, &sent)
			var m core.Message
			_, err := c.ReadResponse(frame[4:], ExpectFor(h, &q), &m)
			require.NoError(t, err)
			require.Equal(t, []any{32, sent.Offset, sent.LastEpoch}, []any{m.Window, m.Offset, m.LastEpoch})

			frame[14] = 0 // the window
			_, err = c.ReadResponse(frame[4:], ExpectFor(h, &q), &m)
			require.ErrorIs(t, err, ErrMalformed)
		}
	}
}
