package simcluster

// This file has the timeouts of a quorum, which a run scales together.

import "time"

// Timeouts are those of a quorum. A program has its default for each that is 0.
type Timeouts struct{ Fetch, Request, Election, BackoffMax time.Duration }

// ScaledTimeouts returns timeouts in the proportions of the defaults.
func ScaledTimeouts(fetch time.Duration) Timeouts {
	return Timeouts{Fetch: fetch, Request: fetch, Election: fetch / 2, BackoffMax: fetch / 2}
}
