package outages

// This file gives the faults of package simcluster their nodes and times, and combines them with the operator's steps.

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// fault happens to one node. Unless its comment says otherwise, it lasts until the end of the run.
type fault func(*run, *member)

func untilEnd(f simcluster.Fault) fault {
	return func(r *run, m *member) { f(m, r.remaining()+time.Second) }
}

// during makes a fault last for some time, and returns at once.
func during(d time.Duration, f simcluster.Fault) fault {
	return func(_ *run, m *member) { f(m, d) }
}

// inTurn gives one node some faults.
func inTurn(faults ...fault) fault {
	return func(r *run, m *member) {
		for _, f := range faults {
			f(r, m)
		}
	}
}

func pause(d time.Duration) fault { return func(r *run, _ *member) { r.Sleep(d) } }

// atLeader gives the leader some faults at once.
func atLeader(faults ...fault) func(*run) {
	return func(r *run) {
		r.begin()
		inTurn(faults...)(r, r.leader)
	}
}

// atFollower gives a random follower a fault, and times the other nodes' clients.
func atFollower(f fault) func(*run) {
	return func(r *run) {
		r.begin()
		victim := simcluster.Pick(r.Random, r.followers...)
		r.untimed = []*member{victim}
		f(r, victim)
	}
}

// favourite moves a fault to the follower with the lowest id, which wins the ties of an election.
func favourite(f fault) fault {
	return func(r *run, _ *member) { f(r, r.followers[0]) }
}

// followersFrom gives a fault to the followers from an index on.
func followersFrom(index int, f fault) fault {
	return func(r *run, _ *member) {
		for _, m := range r.followers[index:] {
			f(r, m)
		}
	}
}

// everywhere gives all nodes a fault.
func everywhere(f fault) fault {
	return func(r *run, _ *member) {
		for _, m := range r.Nodes {
			f(r, m)
		}
	}
}

// after lets time pass before the next fault.
func after(d time.Duration) fault {
	return func(r *run, _ *member) {
		r.Sleep(d)
		r.begin()
	}
}

func healthy(*run, *member) {}

var (
	killed       = untilEnd(simcluster.Kill)
	withoutPower = during(time.Hour, simcluster.PowerOff)
	withoutNames = untilEnd(simcluster.WithoutNames)
	// restarted stops a node cleanly, and starts it a second later.
	restarted = inTurn(stopped, pause(time.Second), started)
)

// stopped returns when an operator who polls would see that the process has ended.
func stopped(r *run, m *member) {
	r.Go(func() { r.Stop(m) })
	r.await("the node stops", m.Process.Dead)
}

func started(r *run, m *member) { r.Launch(m) }

// downFor kills a node, and starts it again later.
func downFor(d time.Duration) fault { return inTurn(killed, pause(d), started) }

// randomFaults gives random nodes a number of short faults, which may overlap.
func randomFaults(count int) fault {
	return func(r *run, _ *member) {
		for range count {
			r.Sleep(500*time.Millisecond + r.Random.UpTo(time.Second))
			d, victim := r.Random.UpTo(3*time.Second), simcluster.Pick(r.Random, r.Nodes...)
			slowDisk := during(d, simcluster.FlushesTake(50*time.Millisecond))
			r.awaitReady(victim)
			simcluster.Pick(r.Random, downFor(d), restarted, during(d, simcluster.Isolate), refusesFor(d/10), slowDisk)(r, victim)
		}
	}
}

// staleName is how long resolvers cache an old address.
const staleName = 5 * time.Second

// moved is restarted for a pod. The old address is silent, and the name resolves to the new one after staleName.
var moved = inTurn(stopped, func(_ *run, m *member) { m.Computer.Move(m.Name, staleName) }, pause(time.Second), started)

// vanished loses a node's host without closing a connection, and moves its disk to another. That has the same name, which
// resolves to the silent address for staleName, or a new one.
func vanished(keepsName bool) fault {
	return func(_ *run, m *member) {
		simcluster.PowerOff(m, 0)
		if keepsName {
			m.Computer.Move(m.Name, staleName)
		} else {
			m.Name = "new-" + m.Name
			m.Computer.Move(m.Name, 0)
		}
	}
}

// movedToUsedAddress gets the address that the node before it has given up, so that node's name leads to this one for a while.
var movedToUsedAddress = inTurn(func(r *run, _ *member) { r.World.ReuseAddresses() }, moved)

// rolling restarts the nodes one after the other, each some time after the one before is ready.
func rolling(restart fault, pause time.Duration) func(*run) {
	return func(r *run) {
		for _, m := range r.Nodes {
			r.begin()
			restart(r, m)
			r.awaitReady(m)
			r.Sleep(pause)
		}
		r.Sleep(deadline)
	}
}

func lasting(f simhost.Fault) fault { return untilEnd(simcluster.Inject(f)) }

func flushesTake(d time.Duration) fault { return untilEnd(simcluster.FlushesTake(d)) }

func farAway(roundTrip time.Duration) fault { return untilEnd(simcluster.FarAway(roundTrip)) }

func outgoing(f simhost.Filter) fault { return untilEnd(simcluster.Outgoing(f)) }

func incoming(f simhost.Filter) fault { return untilEnd(simcluster.Incoming(f)) }

// dialsTake slows the connections down that a node opens from now on.
func dialsTake(d time.Duration) fault {
	return func(r *run, m *member) { m.Computer.SetNetwork(simhost.Network{HandshakeTrips: int(d / r.roundTrip)}) }
}

// refusesFor resets the connections to a node, and refuses new ones for a short time.
func refusesFor(d time.Duration) fault {
	return inTurn(during(d, simcluster.Incoming(simhost.Refuse)), pause(d))
}

// apartFrom cuts a node off from the followers at some indexes.
func apartFrom(indexes ...int) fault {
	return func(r *run, m *member) {
		for _, i := range indexes {
			separate(m, r.followers[i])
		}
	}
}

func separate(a, b *member) {
	a.Computer.SetFilter(b.Computer, simhost.Drop)
	b.Computer.SetFilter(a.Computer, simhost.Drop)
}

// hearsNoVotes lets a node ask for votes again and again, without ever getting an answer. It needs [Scenario].watchesVotes.
func hearsNoVotes(r *run, m *member) { r.losesVotes.Store(m) }

func (r *run) watchVotes(m *member, p *simhost.Process) {
	p.BeforeSend(func(frame []byte) (staysOpen bool) {
		const sizePrefix = 4
		return r.losesVotes.Load() != m || kmsg.Key(binary.BigEndian.Uint16(frame[sizePrefix:])) != kmsg.Vote
	})
}

// connectionsEnd breaks the many connections that an embedded follower has opened for a burst of calls. New ones work.
// Only that follower's clients are timed.
func connectionsEnd(how simhost.Filter) func(*run) {
	return func(r *run) {
		victim := r.followers[0]
		r.untimed = victim.Others()
		r.All(32, func(int) { r.Must(r.callers.Perform(&call{Kind: refusal, Entrance: victim.ID})) }) // such calls share no connection
		r.begin()
		simcluster.Outgoing(how)(victim, 0)
	}
}

// transfersToFavourite makes an embedded leader try to hand over.
func transfersToFavourite(r *run, m *member) {
	r.measures[FailedTransfers] = 0
	if r.transfer(m, r.followers[0]) != nil {
		r.measures[FailedTransfers] = 1
	}
}

// removedUnawares removes an embedded voter that never learns of that, and so still stands in elections.
func removedUnawares(r *run, m *member) {
	separate(m, r.leader)
	r.Must(r.library.Manage(r.leader, deadline, func(ctx context.Context, n *replicated.Node) error { return n.Remove(ctx, m.ID) }))
	r.begin()
}

// countingRecords gives an embedded leader a fault, and measures [Records]. The clients must only read.
func countingRecords(f fault) func(*run) {
	return func(r *run) {
		before := r.library.Status(r.leader).Applied
		atLeader(f)(r)
		r.Sleep(r.remaining())
		r.measures[Records] = int(r.library.Status(r.leader).Applied - before)
	}
}
