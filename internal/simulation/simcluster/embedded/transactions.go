package embedded

import (
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// In some runs, a DiskMachine behaves like a real database. Each transaction has a fixed cost, however many commands it has.
// One that makes the database's file grow also waits until all views are closed, as in bbolt.

// growsEvery is the inverse of the share of such transactions.
const growsEvery = 8

// drawMachine draws the circumstances of the machines.
func (e *Program) drawMachine() {
	c := e.c
	e.Concurrent = c.Has("concurrent machine", 4)
	if simhost.Exact && c.Has("slow queries", 3) { // commands wait for them in a sync.RWMutex, which would stop the ordinary clock
		e.queryTime = simcluster.Pick(c.Source("query time"), c.Hardware.Flush, c.Unit/40)
	}
	if !c.Production { // the workload's own test may count its machines
		return
	}
	if e.newDatabase().disk != nil && c.Has("database", 3) {
		e.transactionTime = simcluster.Pick(c.Source("transaction time"), c.Unit/200, c.Unit/40)
		e.copyTime = min(e.copyTime, c.Unit/10) // or each snapshot would stall the machine
	}
}

// beginTransaction takes the time that a call with any number of commands needs.
func (m *machine) beginTransaction() {
	c := m.e.c
	if draw := m.e.Transaction; draw != nil {
		var takes time.Duration
		c.Locked(func() { takes = draw(m.e.random) })
		m.spendCostOf(positionOnlyID, takes)
	}
	if m.e.transactionTime == 0 {
		return
	}
	m.spendCostOf(positionOnlyID, m.e.transactionTime)
	c.Locked(func() {
		m.transactions++
		m.waitsForViews = m.e.random.OneIn(growsEvery)
	})
	for m.isWaiting() {
		m.spendCostOf(positionOnlyID, c.Unit/50)
	}
}

func (m *machine) isWaiting() (waits bool) {
	m.e.c.Locked(func() {
		m.waitsForViews = m.waitsForViews && len(m.views) > 0 && !m.process.Dead()
		waits = m.waitsForViews
	})
	return waits
}

// CommandTime implements [simcluster.Program].
func (e *Program) CommandTime() time.Duration { return e.transactionTime + e.applyTime + e.queryTime }

// IsSlow implements [simcluster.Program].
func (e *Program) IsSlow() bool {
	recently := e.c.Now() - e.c.Unit
	for _, n := range e.c.Nodes {
		r := e.open(n)
		if r == nil {
			continue
		}
		m := r.machine
		isHeldUp := m.hung || m.waitsForViews || m.db.restoring || max(m.stalledUntil, m.slowUntil) > max(recently, 0)
		backlog := time.Duration(int64(len(e.ledger.order))-m.db.position) * (e.transactionTime + e.applyTime)
		if isHeldUp || m.running == applying && backlog > e.c.Unit/8 {
			return true
		}
	}
	return e.allSlow
}

// checkRate lets many writers call one node without a pause. They must reach a third of the rate that its database allows.
func (e *Program) checkRate() {
	const writers, rounds, share = 32, 4, 3
	c := e.c
	if e.transactionTime == 0 || !c.BoundsLatency() {
		return
	}
	c.Until("let the machines catch up", func() error {
		if e.IsSlow() {
			return errors.New("one is still slow")
		}
		return nil
	})
	n := simcluster.Pick(e.random, c.Nodes...)
	m, began := e.replicas[n].machine, c.Now()
	before := m.transactions
	c.All(writers, func(int) {
		for range rounds {
			if err := e.Call(n.ID, simcluster.Write, openUnits*c.Unit); err != nil {
				c.Failf("stuck", "without a fault, a write at node %d fails: %v", n.ID, err)
			}
		}
	})
	// In each round, a writer waits for its commit, for the transaction in progress and its own, and for a Sync.
	transactions := writers
	_, batches := m.db.user.(replicated.BatchMachine)
	if batches {
		transactions = 2
	}
	commit := 6*c.Hardware.Latency + 6*c.Hardware.Flush
	round := commit + time.Duration(transactions)*e.transactionTime + writers*e.applyTime
	c.Counts["checked: rate of a database"]++
	if took := c.Now() - began; took > share*rounds*round {
		why := ""
		if perTransaction := writers * rounds / max(1, m.transactions-before); batches && perTransaction < writers/4 {
			why = fmt.Sprintf(", since it gets only %d commands in each transaction", perTransaction)
		}
		c.Failf("slow", "%d writers at node %d take %v, and its machine would allow %v%s", writers, n.ID, took, rounds*round, why)
	}
}
