package outages

// This file lists the rows of the table in which embedded nodes are under load.

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/embedded"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const (
	ms       = time.Millisecond
	second   = time.Second
	megabyte = 1 << 20
)

// addLoads adds the rows in which embedded nodes have more callers than the steady clients.
func (t *table) addLoads() {
	for _, m := range []method{apply, submit, query, queryStale} {
		for _, at := range []place{theLeader, theFollower} {
			rows := loadRows{t, m, at}
			rows.addMixedCallers()
			if m.Writes() {
				rows.addTransfers()
				rows.addCostlyCommands()
			}
			if at == theFollower {
				rows.addLaggingLogs()
			}
		}
	}
	t.addDatabases()
	t.addDistantImports()
	var everybody []callers
	for _, m := range []method{apply, submit, query, queryStale} {
		for _, at := range []place{theLeader, theFollower} {
			everybody = append(everybody, callers{method: m, at: at, perSecond: 5, burst: 4, isErratic: true})
		}
	}
	t.add("embedded/3/*/load-random-faults", load(10*second, randomFaults(5), everybody...))
	t.change("*/*/*/load-*", limit(BrokenPromises, 0))
}

// addDatabases adds the rows of a BatchMachine, whose fixed time for a transaction does not count as the cost of its commands.
func (t *table) addDatabases() {
	add := func(m method, name string, own callers, option option, others ...callers) {
		rows := loadRows{t, m, theLeader}
		rows.add("batches-"+name, load(4*second, healthy, append(others, rows.own(own))...), option)
	}
	steady := callers{perSecond: 400, timeout: second}
	add(apply, "slow", steady, transactions(50*ms, 50*ms))
	add(apply, "erratic", steady, transactions(20*ms, 180*ms))

	// Single commands cannot tell the two costs apart, so an idle node accepts too long a burst of costly ones.
	single := callers{perSecond: 20, cost: 10 * ms, timeout: second}
	burst := callers{method: submit, at: theLeader, burst: 1000, cost: 10 * ms, from: second, timeout: time.Minute, isBackground: true}
	add(apply, "beside-costly-burst", single, transactions(ms, ms), burst)

	twiceTooMany := callers{method: apply, at: theLeader, perSecond: 400, cost: 5 * ms, timeout: 2 * second, isBackground: true}
	add(query, "overload", callers{perSecond: 20}, transactions(20*ms, 20*ms), twiceTooMany)
}

// addDistantImports adds the rows in which only the node that submits a job is far away. The leader divides its batches, unless
// it has a BatchMachine.
func (t *table) addDistantImports() {
	rows := loadRows{t, apply, theLeader}
	local := rows.own(callers{perSecond: 50, timeout: 200 * ms})
	job := callers{method: submit, at: theFollower, burst: 3000, cost: ms, timeout: time.Minute, isBackground: true}
	scenario := load(4*second, favourite(farAway(300*ms)), local, job)
	rows.add("beside-distant-import", scenario)
	rows.add("batches-beside-distant-import", scenario, transactions(ms, ms))
}

// loadRows adds the rows of one method at one place.
type loadRows struct {
	table  *table
	method method
	at     place
}

func (l loadRows) add(name string, scenario func(*run), options ...option) {
	l.table.add(fmt.Sprintf("embedded/3/near/load-%s-%s-at-%s", name, l.method, l.at), scenario, options...)
}

// own gives callers the row's method and place.
func (l loadRows) own(c callers) callers {
	c.method, c.at = l.method, l.at
	return c
}

func (l loadRows) addMixedCallers() {
	patient := l.own(callers{perSecond: 30, timeout: second})
	impatient := callers{method: apply, at: l.at, perSecond: 100, timeout: 50 * ms, isBackground: true}
	if l.method == submit {
		impatient.method = submit
	}
	l.add("mixed-deadlines-60ms-trips", load(3*second, everywhere(farAway(60*ms)), patient, impatient))
	if l.at == theFollower {
		l.add("mixed-deadlines-slow-disk", load(4*second, favourite(flushesTake(300*ms)), patient, impatient))
	}
	l.add("election", load(5*second, during(4*second, simcluster.Isolate), patient))

	reports := callers{method: query, at: l.at, perSecond: 1, cost: 5 * second, timeout: time.Minute, isBackground: true}
	l.add("long-queries", load(100*second, healthy, l.own(callers{perSecond: 2, timeout: second}), reports), hasReports)

	exports := callers{method: apply, at: l.at, burst: 48, resultBytes: megabyte, from: 100 * ms, isBackground: true}
	small := l.own(callers{perSecond: 5000, from: 99 * ms})
	l.add("beside-large-results", load(101*ms, everywhere(farAway(20*ms)), small, exports))

	job := callers{method: submit, at: theFollower, burst: 2000, cost: ms, timeout: time.Minute, isBackground: true}
	if l.at == theLeader {
		l.add("beside-distant-job", load(5*second, everywhere(farAway(100*ms)), patient, job))
	}
}

func (l loadRows) addLaggingLogs() {
	calls := l.own(callers{perSecond: 30, timeout: second})
	l.add("700ms-flushes", load(4*second, favourite(flushesTake(700*ms)), calls))
	l.add("950ms-flushes", load(4*second, favourite(flushesTake(950*ms)), calls))
	l.add("hung-disk", load(4*second, favourite(lasting(simhost.HungDisk)), calls))

	patient := l.own(callers{perSecond: 30, timeout: embedded.NoDeadline})
	if l.method.Writes() { // they are held back once the follower has made no progress for 2 s
		l.add("no-deadline-hung-disk", load(4*second, favourite(during(4*second, simcluster.Inject(simhost.HungDisk))), patient))
	}

	writers := callers{method: apply, at: theLeader, perSecond: 20, bytes: 6000, isBackground: true}
	l.add("restart", load(14*second, favourite(downFor(5*second)), calls, writers), megabits(2))
}

func (l loadRows) addTransfers() {
	job := func(f fault, c callers) func(*run) {
		c.timeout = cmp.Or(c.timeout, 20*second)
		return load(second, f, l.own(c))
	}
	l.add("10mbit-many-commands", job(healthy, callers{burst: 400, bytes: 10_000, cost: time.Microsecond}), megabits(10))
	l.add("10mbit-large-command", job(healthy, callers{bytes: 3 * megabyte}), megabits(10))
	l.add("200kbit-large-command", job(healthy, callers{bytes: megabyte, timeout: 100 * second}), megabits(0.2))
	l.add("1mbit-large-result", job(healthy, callers{resultBytes: megabyte}), megabits(1))
	if l.at != theFollower {
		return
	}
	forgotten := favourite(inTurn(pause(100*ms), during(0, simcluster.Outgoing(simhost.Drop))))
	l.add("10mbit-dead-connection", job(forgotten, callers{bytes: megabyte}), megabits(10))

	abandoned := l.own(callers{bytes: megabyte, timeout: second, isBackground: true})
	later := l.own(callers{perSecond: 5, from: second})
	l.add("200kbit-after-abandoned-command", load(5*second, healthy, abandoned, later), megabits(0.2))
	// The first command keeps the stream busy, so that the others share a batch.
	abandoned.from = ms
	beside := l.own(callers{burst: 5, from: 2 * ms, timeout: 10 * second})
	l.add("200kbit-beside-abandoned-command", load(second, healthy, l.own(callers{}), abandoned, beside), megabits(0.2))
}

func (l loadRows) addCostlyCommands() {
	between := everywhere(farAway(100 * ms))
	busy40 := l.own(callers{perSecond: 100, cost: 4 * ms})
	l.add("costly-100ms-trips", load(8*second, between, busy40))
	l.add("costly-100ms-flushes", load(8*second, everywhere(flushesTake(100*ms)), busy40))
	bursts := l.own(callers{perSecond: 1, burst: 100, cost: 2500 * time.Microsecond})
	l.add("costly-bursts", load(8*second, everywhere(farAway(60*ms)), bursts))
	l.add("costly-job", load(second, between, l.own(callers{burst: 2000, cost: 400 * time.Microsecond, timeout: time.Minute})))

	twiceTooMany := l.own(callers{perSecond: 200, cost: 10 * ms, timeout: 2 * second})
	l.add("overload", load(6*second, healthy, twiceTooMany))
	l.add("overload-100ms-trips", load(6*second, between, twiceTooMany))
	l.add("6s-command", load(second, healthy, l.own(callers{cost: 6 * second, timeout: time.Minute})), lasts(20*second))
}
