package peers

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/impl/wire"
)

// A remembered address may belong to another cluster by now. An open connection to that would hide the peer's new address.
func TestConnectionToAStrangerIsReplaced(t *testing.T) {
	for code, isReplaced := range map[core.ErrorCode]bool{
		wire.InconsistentClusterID: true, core.InvalidVoterKey: true, dial.ClusterAuthorizationFailed: true,
		core.NotLeaderOrFollower: false,
	} {
		synctest.Test(t, func(t *testing.T) {
			group, book := lifecycle.New(slog.New(slog.DiscardHandler)), new(AddressBook)
			defer group.Fail(lifecycle.ErrStopped)
			book.SetVoters(map[core.ReplicaID]string{1: "peer:1"}, false)
			pool := NewPool(Config{Addresses: book}, group, nil)
			ask := func() *Conn {
				c, _ := pool.Prepare(1, 0, &core.Message{Kind: core.Vote})
				require.True(t, pool.Finish(c, &core.Input{Kind: core.InputRequestFailed, Error: code}, nil))
				return c
			}
			first := ask()
			require.Same(t, first, ask())
			time.Sleep(strangerPatience)
			require.Equal(t, isReplaced, first != ask(), "error %d", code)
		})
	}
}
