package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/peers"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/wire"
)

func TestLeaderNamesAllItsListeners(t *testing.T) {
	t.Parallel()
	c := newDynamicCluster(t, 1)
	first, second := c.addrs[0], loopback.Addr(t)
	c.tune = func(cfg *Config) { cfg.Listeners = []Listener{{Name: "SECOND", Listen: second}} }
	c.start(0)
	leader := c.leader()

	for asked, other := range map[string]string{first: second, second: first} {
		require.EventuallyWithT(t, func(c *assert.CollectT) { // the leader first adds the listener to the voter set
			r, err := leader.Ask(t.Context(), asked, wire.DescribeQuorumRequest())
			require.NoError(c, err)
			var described []string
			for _, l := range r.(*kmsg.DescribeQuorumResponse).Nodes[0].Listeners {
				described = append(described, peers.HostPort(l.Host, l.Port))
			}
			require.Equal(c, []string{asked, other}, described)
		}, time.Minute, 10*time.Millisecond)

		r, err := leader.Ask(t.Context(), asked, kmsg.NewPtrUpdateRaftVoterRequest())
		require.NoError(t, err)
		named := r.(*kmsg.UpdateRaftVoterResponse).CurrentLeader
		require.Equal(t, asked, peers.HostPort(named.Host, uint16(named.Port)))
	}

	for _, kind := range []core.MessageKind{core.BeginQuorumEpoch, core.EndQuorumEpoch} {
		frame, code := leader.codec.AppendRequest(nil, wire.Header{Version: 1}, &core.Message{Kind: kind, From: c.key(0)})
		require.Equal(t, core.None, code)
		for listener, addr := range map[string]string{"CONTROLLER": first, "SECOND": second} {
			var told string
			voter := wire.Codec{Listener: listener}
			voter.Told = func(_ core.ReplicaID, e wire.Endpoint) { told = peers.HostPort(e.Host, e.Port) }
			const sizePrefix = 4
			require.NoError(t, voter.ReadRequest(frame[sizePrefix:], new(wire.Request)))
			require.Equal(t, addr, told, "%v to a voter that uses %s", kind, listener)
		}
	}
}
