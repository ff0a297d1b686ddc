package loop

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/stretchr/testify/require"
)

// A leader logs when a replica has records that the leader lacks, at ERROR level if the replica knows that they are
// committed.
func TestLeaderWithoutCommittedRecords(t *testing.T) {
	var captured bytes.Buffer
	l := newLoop(Config{}, lifecycle.New(slog.New(slog.NewTextHandler(&captured, nil)))).stepper
	for highWatermark, says := range map[core.Offset]string{-1: "level=INFO msg=\"a replica must truncate", 50: "level=ERROR msg=\"a replica has committed records"} {
		l.logDivergence(&position{2, 60, 1, highWatermark}, &core.Message{Diverging: core.EpochEnd{Epoch: 1, End: 40}})
		require.Regexp(t, says+".* replica=2 from=40 to=60 epoch=1", captured.String())
	}
}
