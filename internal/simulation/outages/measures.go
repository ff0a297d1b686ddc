package outages

// This file defines the figures of a run, and computes them from the clients' calls.

import (
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// Measure names a figure of a run. Less is better for each.
type Measure string

// Times are in milliseconds.
const (
	// NoWrite and NoRead are the longest times for which clients have waited while no such call has succeeded at any node.
	NoWrite Measure = "no-write"
	NoRead  Measure = "no-read"
	// Recovery is the time from the first fault until a majority of the nodes serves every kind of call, and keeps doing so.
	// Waits below [noticeable] do not count. For kraftd, it is enough that the leader serves.
	Recovery Measure = "recovery"
	// Failed is the percentage of the steady calls at running nodes that have failed, except those of the last five seconds.
	Failed Measure = "failed"
	// Elections is the number of new epochs.
	Elections Measure = "elections"
	// Unfenced is the time for which a dead broker stays unfenced.
	Unfenced Measure = "unfenced"
	// Records is the number of records that reads have added to the log.
	Records Measure = "records"
	// FailedTransfers is 1 if a transfer of the leadership has not elected the chosen voter.
	FailedTransfers Measure = "failed-transfers"

	// LoadFailed is the percentage of a load's calls that have failed, and LoadLatency the time within which nine in ten have returned.
	LoadFailed  Measure = "load-failed"
	LoadLatency Measure = "load-latency"
	// LoadUnknown is the percentage that have ended with ErrUnknown. It includes the calls in the background.
	LoadUnknown Measure = "load-unknown"
	// BrokenPromises is 1 if a call contradicts docs/embedding.md. That ends the run, whose failure describes it.
	BrokenPromises Measure = "broken-promises"
)

// AllMeasures lists the measures in the order of the table.
var AllMeasures = []Measure{
	NoWrite, NoRead, Recovery, Failed, Elections, Unfenced, Records, FailedTransfers,
	LoadFailed, LoadUnknown, LoadLatency, BrokenPromises,
}

// Measures holds the figures that apply to a scenario.
type Measures map[Measure]int

// noticeable is the shortest wait that delays a [Recovery].
const noticeable = time.Second

func milliseconds(d time.Duration) int { return int(d.Round(time.Millisecond).Milliseconds()) }

// measure ends the measurement.
func (r *run) measure() {
	epoch, _ := r.election()
	r.measures[Elections] = epoch - r.epoch
	if r.needsElection && epoch == r.epoch {
		r.Must(errors.New("the fault has caused no election"))
	}
	all := history{r.callers.Calls, r.began, time.Now()}
	r.measures[Failed] = all.percentFailed()
	timed := all.where(func(c *call) bool { return !slices.Contains(r.untimed, r.Node(c.Entrance)) })
	for k, measure := range map[simcluster.CallKind]Measure{write: NoWrite, read: NoRead} {
		if slices.Contains(r.kinds, k) {
			longest, _ := timed.where(func(c *call) bool { return c.Kind == k }).outages()
			r.measures[measure] = milliseconds(longest)
		}
	}
	if slices.Contains(r.kinds, refusal) {
		r.measures[Recovery] = milliseconds(all.recovery(r.callers.Service.Entrances()))
	}
}

// call is the record of one call of a client.
type call = simcluster.Call

// history holds calls in the order in which they began, and the interval that is measured.
type history struct {
	calls    []*call
	from, to time.Time
}

func (h history) where(keep func(*call) bool) history {
	h.calls = slices.DeleteFunc(slices.Clone(h.calls), func(c *call) bool { return !keep(c) })
	return h
}

// outages returns the longest wait between two successes, and how long after the start the last noticeable one has ended.
func (h history) outages() (longest, over time.Duration) {
	note := func(since, until time.Time) {
		wait := until.Sub(since)
		longest = max(longest, wait)
		if wait >= noticeable {
			over = until.Sub(h.from)
		}
	}
	successes := h.where(func(c *call) bool { return c.Succeeded() && c.Ended.After(h.from) }).calls
	slices.SortFunc(successes, func(a, b *call) int { return a.Ended.Compare(b.Ended) })
	previous := h.from
	for _, success := range successes {
		note(h.waitingSince(success, previous), success.Ended)
		previous = success.Ended
	}
	if h.to.Sub(previous) >= noticeable { // the outage outlasts the run
		note(previous, h.to)
	}
	return longest, over
}

// waitingSince returns when the wait for a success began. That is at the previous success, unless the clients at its entrance
// were then idle for longer than a busy client is.
func (h history) waitingSince(success *call, previous time.Time) time.Time {
	first := slices.IndexFunc(h.calls, func(c *call) bool {
		outlastsPrevious := c.Ended.IsZero() || c.Ended.After(previous)
		return c == success || c.Entrance == success.Entrance && outlastsPrevious
	})
	asked := h.calls[first].Began
	wasIdle := asked.Sub(previous) > busyPause && asked.Sub(previous) <= period
	if wasIdle {
		return asked
	}
	return previous
}

// recovery returns [Recovery].
func (h history) recovery(entrances []int) time.Duration {
	recovered := make([]time.Duration, len(entrances))
	for i, entrance := range entrances {
		for _, k := range []simcluster.CallKind{write, read, refusal} {
			_, over := h.where(func(c *call) bool { return c.Entrance == entrance && c.Kind == k }).outages()
			recovered[i] = max(recovered[i], over)
		}
	}
	slices.Sort(recovered)
	return recovered[len(entrances)/2]
}

// percentFailed returns [Failed], rounded up. It counts only calls whose deadline lies within the interval.
func (h history) percentFailed() int {
	counted := h.where(func(c *call) bool {
		isDecided := c.Began.After(h.from) && c.Began.Add(deadline).Before(h.to)
		return c.Steady && isDecided && !errors.Is(c.Err, simcluster.ErrDown)
	})
	all, failed := len(counted.calls), len(counted.where(func(c *call) bool { return !c.Succeeded() }).calls)
	if all == 0 {
		return 100
	}
	return percent(failed, all)
}

// percent rounds up, so that 0 means none.
func percent(part, all int) int { return (100*part + all - 1) / all }
