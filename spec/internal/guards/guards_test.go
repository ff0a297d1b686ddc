package guards

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPagesClaimOnlyWhatWasSearched(t *testing.T) {
	row, _ := Named("election", "SendVoteRequest.NotGranted")
	assert.Equal(t, "no outcome", row.VerdictIn("election"))
	row.Text += ", or so"
	assert.Equal(t, "not searched yet", row.VerdictIn("election"))

	row = shared("HandlePingResponse.NotStale", "learn", "HandleVoteResponse")
	assert.False(t, row.HasReason())
	assert.Equal(t, "see there", row.VerdictIn("election"))
}
