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

// Once the former leader follows, a long fetch timeout no longer delays the fencing of a dead broker.
func TestDeadBrokerIsFencedAfterARestart(t *testing.T) {
	k, fenced := new(Program), false
	script := func() {
		beat, err := k.startSteadyBroker()
		k.c.Must(err)
		beat.CurrentMetadataOffset = -1 // otherwise the heartbeat would undo a fencing
		former := k.c.Node(k.leader)
		k.c.Stop(former)
		for !former.Running() {
			k.c.Sleep(time.Second)
		}
		k.c.Sleep(2 * sessionTimeout)
		for _, n := range k.c.Nodes {
			is, _ := k.isFenced(n, beat) // only the leader answers
			fenced = fenced || is
		}
	}
	run := simcluster.Run(simcluster.Config{Seed: 2, Voters: 3, Unit: 30 * time.Second, Script: script}, k)
	require.Nil(t, run.Failure)
	require.True(t, fenced)
}
