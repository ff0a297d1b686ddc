package outages

import (
	"context"
	"encoding/binary"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// fault happens to one node. Unless its comment says otherwise, it lasts until the end of the run.
type fault func(*run, *member)

// atLeader gives the leader some faults at once.
func atLeader(faults ...fault) func(*run) {
	return func(r *run) {
		r.begin()
		for _, f := range faults {
			f(r, r.leader)
		}
	}
}

// atFollower gives a random follower a fault, and times the other nodes' clients.
func atFollower(f fault) func(*run) {
	return func(r *run) {
		r.begin()
		victim := r.followers[r.random.IntN(len(r.followers))]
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
		for _, m := range r.members {
			f(r, m)
		}
	}
}

// after lets time pass before the next fault.
func after(d time.Duration) fault {
	return func(r *run, _ *member) {
		time.Sleep(d)
		r.begin()
	}
}

func healthy(*run, *member) {}

func killed(_ *run, m *member) { m.process.Load().Kill() }

func stopped(r *run, m *member) {
	p := m.process.Load()
	m.stopping.Store(p)
	p.Signal(syscall.SIGTERM)
	r.await("the node does not stop", p.Dead)
}

// restarted stops a node cleanly, and starts it a second later.
func restarted(r *run, m *member) {
	stopped(r, m)
	time.Sleep(time.Second)
	r.start(m)
}

// downFor kills a node, and starts it again later.
func downFor(d time.Duration) fault {
	return func(r *run, m *member) {
		killed(r, m)
		time.Sleep(d)
		r.start(m)
	}
}

// cutOffFor delays all packets of a node until some time has passed.
func cutOffFor(d time.Duration) fault {
	return func(r *run, m *member) {
		for _, other := range r.others(m) {
			m.Cut(other.Computer, d)
			other.Cut(m.Computer, d)
		}
	}
}

// randomFaults gives random nodes a number of short faults, which may overlap.
func randomFaults(count int) fault {
	return func(r *run, _ *member) {
		for range count {
			time.Sleep(500*time.Millisecond + r.upTo(time.Second))
			d := r.upTo(3 * time.Second)
			slowDisk := func(_ *run, m *member) { m.SlowFlushes(50*time.Millisecond, d) }
			faults := []fault{downFor(d), restarted, cutOffFor(d), refusesFor(d / 10), slowDisk}
			victim := r.members[r.random.IntN(r.voters)]
			r.awaitReady(victim)
			faults[r.random.IntN(len(faults))](r, victim)
		}
	}
}

// staleName is how long resolvers cache an old address.
const staleName = 5 * time.Second

// moved is restarted for a pod. The old address is silent, and the name resolves to the new one after staleName.
func moved(r *run, m *member) {
	stopped(r, m)
	m.Move(m.name(), staleName)
	time.Sleep(time.Second)
	r.start(m)
}

// rolling restarts the nodes one after the other, each some time after the one before is ready.
func rolling(restart fault, pause time.Duration) func(*run) {
	return func(r *run) {
		for _, m := range r.members {
			r.begin()
			restart(r, m)
			r.awaitReady(m)
			time.Sleep(pause)
		}
		time.Sleep(deadline)
	}
}

func withoutPower(_ *run, m *member) { m.PowerOff(time.Hour) }

func lasting(f simhost.Fault) fault {
	return func(r *run, m *member) { m.Inject(f, r.remaining()+time.Second) }
}

func flushesTake(d time.Duration) fault {
	return func(r *run, m *member) { m.SlowFlushes(d, r.remaining()+time.Second) }
}

// outgoing filters the connections that a node opens.
func outgoing(f simhost.Filter) fault {
	return func(r *run, m *member) {
		for _, other := range r.others(m) {
			m.SetFilter(other.Computer, f)
		}
	}
}

// incoming filters the connections that the other nodes open to a node.
func incoming(f simhost.Filter) fault {
	return func(r *run, m *member) {
		for _, other := range r.others(m) {
			other.SetFilter(m.Computer, f)
		}
	}
}

// refusesFor resets the connections to a node, and refuses new ones for a short time.
func refusesFor(d time.Duration) fault {
	return func(r *run, m *member) {
		incoming(simhost.Refuse)(r, m)
		time.Sleep(d)
		incoming(simhost.Accept)(r, m)
	}
}

// withoutNames breaks a node's resolver, and makes it open new connections.
func withoutNames(r *run, m *member) {
	lasting(simhost.NoNames)(r, m)
	m.ResetConnections()
}

// apartFrom cuts a node off from the followers at some indexes.
func apartFrom(indexes ...int) fault {
	return func(r *run, m *member) {
		for _, i := range indexes {
			m.SetFilter(r.followers[i].Computer, simhost.Drop)
			r.followers[i].SetFilter(m.Computer, simhost.Drop)
		}
	}
}

// farAway gives a node's links a long round trip.
func farAway(roundTrip time.Duration) fault {
	return func(r *run, m *member) {
		for _, other := range r.others(m) {
			m.SetLatency(other.Computer, roundTrip/2)
			other.SetLatency(m.Computer, roundTrip/2)
		}
	}
}

// hearsNoVotes lets a node ask for votes again and again, without ever getting an answer. It needs [Scenario].watchesVotes.
func hearsNoVotes(_ *run, m *member) { m.losesVotes.Store(true) }

func (m *member) watchVotes(p *simhost.Process) {
	dial := p.Host.Dial
	p.Host.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err == nil {
			conn = voteLosingConn{conn, m}
		}
		return conn, err
	}
}

type voteLosingConn struct {
	net.Conn
	of *member
}

func (c voteLosingConn) Write(frame []byte) (int, error) {
	const sizePrefix = 4
	if c.of.losesVotes.Load() && kmsg.Key(binary.BigEndian.Uint16(frame[sizePrefix:])) == kmsg.Vote {
		defer c.Close()
	}
	return c.Conn.Write(frame)
}

// connectionsEnd breaks the many connections that an embedded follower has opened for a burst of calls. New ones work.
// Only that follower's clients are timed.
func connectionsEnd(how simhost.Filter) func(*run) {
	return func(r *run) {
		victim := r.followers[0]
		r.untimed = r.others(victim)
		var burst sync.WaitGroup
		for range 32 {
			burst.Go(func() { r.must(r.perform(&call{kind: refusal, entrance: victim.id})) }) // such calls share no connection
		}
		burst.Wait()
		r.begin()
		outgoing(how)(r, victim)
		outgoing(simhost.Accept)(r, victim)
	}
}

// transfersToFavourite makes an embedded leader try to hand over.
func transfersToFavourite(r *run, m *member) {
	r.measures[FailedTransfers] = 0
	if r.program.(*embedded).transfer(m, r.followers[0]) != nil {
		r.measures[FailedTransfers] = 1
	}
}

// removedUnawares removes an embedded voter that never learns of that, and so still stands in elections.
func removedUnawares(r *run, m *member) {
	m.SetFilter(r.leader.Computer, simhost.Drop)
	r.leader.SetFilter(m.Computer, simhost.Drop)
	ctx, cancel := context.WithTimeout(r.ctx, deadline)
	defer cancel()
	r.must(r.program.(*embedded).nodes[r.leader.id].Load().Remove(ctx, m.id))
	r.begin()
}

// countingRecords gives an embedded leader a fault, and measures [Records]. The clients must only read.
func countingRecords(f fault) func(*run) {
	return func(r *run) {
		leader := r.program.(*embedded).nodes[r.leader.id].Load()
		before := leader.Status().Applied
		atLeader(f)(r)
		time.Sleep(r.remaining())
		r.measures[Records] = int(leader.Status().Applied - before)
	}
}
