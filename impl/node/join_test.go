package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A node checks once per fetch timeout whether it must join, as Kafka 4.4 does.
func TestJoinPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group := lifecycle.New(nil)
		time.AfterFunc(7*time.Second, func() { group.Fail(nil) })
		n, began := &Node{group: group, coreCfg: core.Config{FetchTimeout: 2000}}, time.Now()
		var seconds []float64
		n.sendVoterChanges(func() (kmsg.Request, core.ReplicaID, error) {
			seconds = append(seconds, time.Since(began).Seconds())
			return nil, 0, nil
		})
		require.Equal(t, []float64{2, 4, 6}, seconds)
	})
}
