package simcluster

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestATrialHasOneOutcome(t *testing.T) {
	run := runIdle(func(c *Cluster, _ *idleProgram) {
		c.EndTrial(TrialNothingLeft)
		c.EndTrial(TrialLossAccepted)
	})
	assert.Equal(t, 1, run.Counts[TrialNothingLeft])
	assert.Zero(t, run.Counts[TrialLossAccepted])
}
