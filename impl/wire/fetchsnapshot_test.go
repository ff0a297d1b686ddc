package wire

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
)

// A follower that retried this error would ask Kafka 4.4 for a deleted snapshot until the epoch ends.
func TestUnknownServerErrorEndsTransfer(t *testing.T) {
	e := ExpectFor(Header{Version: 1, Correlation: 9}, &core.Message{Kind: core.FetchSnapshot, Epoch: 7})
	frame := []byte{0, 0, 0, 9, 0, 0, 0, 0, 0, 0xff, 0xff, 1, 0} // header, throttle time, error -1, no topics
	var m core.Message
	code, err := new(Codec).ReadResponse(frame, e, &m)
	require.NoError(t, err)
	require.Equal(t, core.None, code)
	require.Equal(t, core.SnapshotNotFound, m.Error)
	require.EqualValues(t, 7, m.Epoch)
}
