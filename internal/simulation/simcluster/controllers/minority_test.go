package controllers

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// No fault of the leader gets a broker fenced, whatever the fetch timeout is.
func TestBrokerOutlastsEachFault(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // it simulates hours
	for _, fetchTimeout := range []time.Duration{2 * time.Second, 30 * time.Second} {
		k := new(Program)
		run := simcluster.Run(simcluster.Config{
			Seed: 2, Voters: 3, Unit: fetchTimeout, Hostile: true, Log: io.Discard, Script: func() { k.c.OutlastEach() },
		}, k)
		require.Nil(t, run.Failure, "with %v, after %v", fetchTimeout, run.Counts)
	}
}
