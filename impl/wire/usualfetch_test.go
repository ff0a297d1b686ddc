package wire

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
)

// variantsOf returns a body with each byte changed, removed or repeated, and cut at each length.
func variantsOf(body []byte) (all [][]byte) {
	for i, b := range body {
		for _, other := range [][]byte{{b}, {0}, {1}, {b + 1}, {b - 1}, {b ^ 0x80}, {}, {b, b}} {
			all = append(all, slices.Concat(body[:i], other, body[i+1:]))
		}
		all = append(all, body[:i])
	}
	return all
}

// Whatever is read without kmsg, kmsg reads alike.
func TestUsualFetchRequest(t *testing.T) {
	c := &Codec{ClusterID: "cluster"}
	for _, sent := range []core.Message{
		{From: core.ReplicaKey{ID: 1, Directory: [16]byte{2}}, Epoch: 3, Offset: 4, LastEpoch: 5, HighWatermark: 6},
		{From: core.ReplicaKey{ID: 1}, HighWatermark: core.NoHighWatermark, MaxWait: 7, MaxBytes: 8},
	} {
		usual := c.appendFetchRequest(nil, 18, &sent)
		require.True(t, readUsualFetchRequest(usual, c.ClusterID, new(core.Message)))
		for _, body := range variantsOf(usual) {
			var want, got core.Message
			if readUsualFetchRequest(body, c.ClusterID, &got) {
				refused, err := c.readAnyFetchRequest(body, 18, new(Request), &want)
				require.NoError(t, err, "%x", body)
				require.Zero(t, refused, "%x", body)
			}
			require.Equal(t, want, got, "%x", body)
		}
	}
}

func TestUsualFetchResponse(t *testing.T) {
	var told []any
	c := &Codec{Endpoints: map[core.ReplicaID]Endpoint{1: {"host", 2}}}
	c.Told = func(id core.ReplicaID, e Endpoint) { told = []any{id, e} }
	expect := Expect{API: Fetch, Version: 18, Offset: 5}
	for _, records := range [][]byte{nil, make([]byte, 130)} {
		sent := core.Message{Leader: 1, Epoch: 3, HighWatermark: 4, Diverging: core.NoEpochEnd, Records: records}
		usual := c.appendFetchResponse(nil, 18, &sent)
		require.True(t, c.readUsualFetchResponse(usual, expect, new(core.Message)))
		for _, body := range variantsOf(usual) {
			var want, got core.Message
			told = nil
			if c.readUsualFetchResponse(body, expect, &got) {
				toldFirst := told
				told = nil
				refused, err := c.readAnyFetchResponse(body, expect, &want)
				require.NoError(t, err, "%x", body)
				require.Zero(t, refused, "%x", body)
				require.Equal(t, told, toldFirst, "%x", body)
			}
			require.Equal(t, want, got, "%x", body)
		}
	}
}
