package outages

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// UpdateFeatures keeps the controller's queue during its read, so it must commit the record for that read itself.
func TestUpdateFeaturesAtALeaderThatCannotConnect(t *testing.T) {
	var response kmsg.Response
	updatesFeatures := func(r *run, _ *member) {
		response, _ = r.kraftd.AskAll(deadline, func() kmsg.Request { return controllers.RaiseFeature("group.version", 1, time.Minute) })
	}
	var scenarios table
	scenarios.add("kraftd/3/near/trial", atLeader(outgoing(simhost.NoRoute), updatesFeatures))
	measures, err := scenarios[0].Run(1, io.Discard)
	require.NoError(t, err)
	require.NotNil(t, response)
	require.Zero(t, measures[Failed])
}
