package loop

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/recording"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
)

func TestNewReturnsARefusalOfTheCore(t *testing.T) {
	invalid := core.Config{ID: 1, Voters: []core.ReplicaKey{{ID: 1}}, MaxFetchBytes: -1}.WithTimes()
	d, err := driver.Open(fs.NewDouble(), "log", driver.Config{Core: invalid, Incarnation: 1})
	require.NoError(t, err)
	defer d.Close()
	_, err = New(Config{Core: invalid, Driver: d, Dir: "/data", Recorder: recording.New(recording.Config{})}, lifecycle.New(nil))
	require.EqualError(t, err, "/data: core: a limit is negative")
}
