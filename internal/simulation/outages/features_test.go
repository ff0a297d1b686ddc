package outages

import (
	"context"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// UpdateFeatures keeps the controller's queue during its read, so it must commit the record for that read itself.
func TestUpdateFeaturesAtALeaderThatCannotConnect(t *testing.T) {
	var response kmsg.Response
	updatesFeatures := func(r *run, _ *member) {
		ctx, cancel := context.WithTimeout(r.ctx, deadline)
		defer cancel()
		response, _ = r.program.(*controllers).ask(ctx, func() kmsg.Request {
			q := kmsg.NewPtrUpdateFeaturesRequest()
			q.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "group.version", MaxVersionLevel: 1, UpgradeType: 1}}
			return q
		})
	}
	var scenarios table
	scenarios.add("kraftd/3/near/trial", atLeader(outgoing(simhost.NoRoute), updatesFeatures))
	measures, err := scenarios[0].Run(1, io.Discard)
	require.NoError(t, err)
	require.NotNil(t, response)
	require.Zero(t, measures[Failed])
}
