package outages

// This file has the clients whose calls measure an outage.

import (
	"errors"
	"time"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

const write, read, refusal = simcluster.Write, simcluster.Read, simcluster.Refusal

const (
	// period is the time between the calls of a steady client.
	period = 500 * time.Millisecond
	// busyPause is the longest pause of a busy client, which ends after busyCalls calls that began after the fault.
	busyPause = 2 * time.Millisecond
	busyCalls = 4
	// deadline limits each call.
	deadline = 5 * time.Second
)

func (r *run) startSteadyClients() {
	for _, entrance := range r.callers.Service.Entrances() {
		for _, k := range r.kinds {
			r.callers.StartSteady(entrance, k, period)
		}
	}
}

// startBusyClients starts a writer and a reader for each voter. The voters' logs then often differ at the time of the fault.
func (r *run) startBusyClients(fault time.Time) {
	entrances := r.callers.Service.Entrances()
	for i := range r.voters {
		for _, k := range r.kinds {
			if k != refusal {
				r.Go(func() { r.busyClient(entrances[i%len(entrances)], k, fault) })
			}
		}
	}
}

func (r *run) busyClient(entrance int, k simcluster.CallKind, fault time.Time) {
	for left := busyCalls; left > 0; {
		r.Sleep(r.Random.UpTo(busyPause))
		if time.Now().After(fault) {
			left--
		}
		if errors.Is(r.callers.Perform(&call{Kind: k, Entrance: entrance}), simcluster.ErrDown) {
			return
		}
	}
}
