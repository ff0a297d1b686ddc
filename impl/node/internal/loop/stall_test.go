package loop

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
)

// Only consecutive lost responses are a stall.
func TestResponseEndsASeriesOfLostOnes(t *testing.T) {
	for _, kind := range []core.MessageKind{core.Fetch, core.FetchSnapshot} {
		st := newLoop(Config{}, lifecycle.New(nil)).stepper
		st.stalls.lost = lostResponses - 1
		st.watchResponse(&core.Message{Kind: kind, Response: true})
		assert.Zero(t, st.stalls.lost, "%v", kind)
	}
}
