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
	fetchTimeouts := []time.Duration{2 * time.Second}
	if !testing.Short() { // slow with the race detector
		fetchTimeouts = append(fetchTimeouts, 30*time.Second)
	}
	for _, fetchTimeout := range fetchTimeouts {
		k := new(Program)
		run := simcluster.Run(simcluster.Config{
			Seed: 2, Voters: 3, Unit: fetchTimeout, Hostile: true, Log: io.Discard, Script: func() { k.c.OutlastEach() },
		}, k)
		require.Nil(t, run.Failure, "with %v, after %v", fetchTimeout, run.Counts)
	}
}

// A leader may hand over, and then stop responding. A broker leaves it only after its fetch timeout, two fetches and a heartbeat.
func TestSuccessorAwaitsTheSlowestBroker(t *testing.T) {
	for _, fetchTimeout := range []time.Duration{500 * time.Millisecond, 2 * time.Second, 10 * time.Second} {
		slowest := fetchTimeout + 2*fetchLimit + heartbeatTimeout + 10*brokerBackoff
		require.False(t, isFencedAfterElection(t, fetchTimeout, slowest), "with %v", fetchTimeout)
		require.True(t, isFencedAfterElection(t, fetchTimeout, slowest+fetchTimeout+time.Second), "a dead broker, with %v", fetchTimeout)
	}
}

// isFencedAfterElection switches the leader off, and reports whether its successor fences a broker that is silent for some time.
func isFencedAfterElection(t *testing.T, fetchTimeout, silence time.Duration) (fenced bool) {
	k := new(Program)
	script := func() {
		c := k.c
		beat, err := k.startSteadyBroker()
		c.Must(err)
		beat.CurrentMetadataOffset = -1 // otherwise the heartbeat would undo a fencing
		former := c.Node(k.leader)
		former.Computer.PowerOff(10*fetchTimeout + silence)
		former.Shunned = true
		for _, err := k.describe(); err != nil; _, err = k.describe() {
			c.Sleep(brokerBackoff)
		}
		former.Shunned = false
		c.Sleep(silence)
		fenced, err = k.isFenced(c.Node(k.leader), beat)
		c.Must(err)
	}
	run := simcluster.Run(simcluster.Config{Seed: 2, Voters: 3, Unit: fetchTimeout, Script: script}, k)
	require.Nil(t, run.Failure)
	return fenced
}
