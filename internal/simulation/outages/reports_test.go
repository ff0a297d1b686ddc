package outages

import (
	"bytes"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// reports counts the warnings of a leader that cannot connect.
type reports struct{ atomic.Int32 }

func (r *reports) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("the node is impaired")) && bytes.Contains(line, []byte("cause=cannot-connect")) {
		r.Add(1)
	}
	return len(line), nil
}

// A leader that cannot connect to any follower warns once. No other fault of the links causes that warning.
func TestOnlyALeaderThatCannotConnectSaysSo(t *testing.T) {
	var impaired, others table
	impaired.add("*/3/near/dropped", atLeader(outgoing(simhost.Drop)))
	impaired.add("*/3/near/without-reads", atLeader(outgoing(simhost.NoRoute)),
		func(s *Scenario) { s.kinds = []simcluster.CallKind{write} })
	others.add("*/3/near/without-names", atLeader(withoutNames))
	others.add("*/3/near/one-follower-unreachable", atFollower(incoming(simhost.Refuse)))
	others.add("*/3/near/isolated", atLeader(incoming(simhost.NoRoute), outgoing(simhost.NoRoute)))
	others.add("*/3/near/rolling-restart", rolling(restarted, 0))
	for i, s := range slices.Concat(impaired, others) {
		var log reports
		_, err := s.Run(1, &log)
		require.NoError(t, err)
		if i < len(impaired) {
			require.EqualValues(t, 1, log.Load(), s.Name)
		} else {
			require.Zero(t, log.Load(), s.Name)
		}
	}
}
