package outages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const (
	dataDir   = "/data"
	logDir    = dataDir + "/" + metadata.LogDir
	clusterID = "b3V0YWdlcy1jbHVzdGVyMA"

	// These are round trips. Each packet takes between half and one and a half times its average, as does each flush.
	near, distant = 500 * time.Microsecond, 40 * time.Millisecond
	flush         = time.Millisecond
)

// program is kraftd or the library, with its clients.
type program interface {
	// serve runs a node until its process is killed or gets SIGTERM.
	serve(m *member, p *simhost.Process)
	// isReady reports whether a node has finished its start and has caught up.
	isReady(m *member) bool
	// entrances returns the number of places at which clients make their calls.
	entrances() int
	// call returns nil if a call at an entrance gets the right answer, and errDown if the entrance has no process.
	call(ctx context.Context, entrance int, k kind) error
}

var errDown = errors.New("the node is down")

// member is the computer of a voter.
type member struct {
	*simhost.Computer
	id      int
	process atomic.Pointer[simhost.Process]
	// stopping is the last process that was told to stop.
	stopping atomic.Pointer[simhost.Process]
	// losesVotes makes each connection fail on which the node has sent a Vote request.
	losesVotes atomic.Bool
}

func (m *member) name() string { return fmt.Sprintf("node%d.test", m.id) }

func (m *member) addr() string { return m.name() + ":9093" }

// election returns the epoch and the leader that the node has stored.
func (m *member) election() (epoch, leader int) {
	content, _ := fs.ReadFile(m.Disk(), logDir+"/quorum-state") // missing before the first start
	e, _, err := quorumstate.Decode(content)
	if err != nil {
		return 0, -1
	}
	return int(e.Epoch), int(e.Leader)
}

// run is one seed of a scenario. Only the goroutine of the scenario changes the fields above mu.
type run struct {
	Scenario
	ctx     context.Context // ends with the run
	random  *rand.Rand
	world   *simhost.World
	program program
	log     io.Writer
	members []*member
	// leader leads before the fault. followers are the others, by id.
	leader    *member
	followers []*member
	// began is the time of the first fault, and epoch the cluster's epoch then.
	began    time.Time
	epoch    int
	measures Measures
	// untimed lists the embedded nodes whose calls do not count for NoWrite and NoRead.
	untimed []*member

	mu    sync.Mutex
	calls []*call // guarded by mu
	err   error   // guarded by mu
}

// Run measures one seed, and writes the nodes' logs to log. It fails if the scenario could not be carried out.
func (s Scenario) Run(seed uint64, log io.Writer) (Measures, error) {
	r := &run{Scenario: s, random: rand.New(rand.NewPCG(seed, 1)), log: log, measures: Measures{}}
	leaked := simhost.Run(func() {
		var end func()
		r.ctx, end = context.WithCancel(context.Background())
		r.world = simhost.NewWorld(seed, simhost.Hardware{Latency: near / 2, Flush: flush, Window: 1 << 20, Bandwidth: s.bandwidth})
		r.program = s.newProgram(r)
		if r.form() {
			r.startSteadyClients()
			time.Sleep(period + r.upTo(period))
			s.fault(r)
			time.Sleep(r.remaining())
			r.measure()
		}
		end()
		time.Sleep(10 * time.Minute) // for the killed processes to return
	})
	return r.measures, cmp.Or(r.err, leaked)
}

// form starts the voters, and reports whether they have formed a cluster.
func (r *run) form() bool {
	for id := range r.voters {
		m := &member{id: id}
		m.Computer = r.world.NewComputer(m.name())
		r.members = append(r.members, m)
	}
	for _, m := range r.members {
		r.start(m)
		time.Sleep(r.upTo(5 * time.Millisecond))
	}
	for _, m := range r.members {
		if !r.awaitReady(m) {
			return false
		}
	}
	if e, ok := r.program.(*embedded); ok { // or else the founder would always lead
		r.must(e.transfer(r.members[0], r.members[r.random.IntN(r.voters)]))
	}
	for _, from := range r.members {
		for _, to := range r.members {
			from.SetLatency(to.Computer, r.roundTrip/2)
		}
	}
	_, leader := r.election()
	if leader < 0 {
		r.must(errors.New("the new cluster has lost its leader"))
		return false
	}
	r.leader = r.members[leader]
	r.followers = r.others(r.leader)
	return true
}

func (r *run) others(m *member) []*member {
	return slices.Delete(slices.Clone(r.members), m.id, m.id+1)
}

// election returns the highest epoch on any disk, and its leader or -1.
func (r *run) election() (epoch, leader int) {
	leader = -1
	for _, m := range r.members {
		e, l := m.election()
		if e > epoch || e == epoch && l >= 0 {
			epoch, leader = e, l
		}
	}
	return epoch, leader
}

// newProcess returns a process that ends with the run at the latest.
func (r *run) newProcess(c *simhost.Computer) *simhost.Process {
	p := c.Start("CLUSTER_ID=" + clusterID)
	context.AfterFunc(r.ctx, p.Kill)
	return p
}

func (r *run) start(m *member) {
	p := r.newProcess(m.Computer)
	if r.watchesVotes {
		m.watchVotes(p)
	}
	m.process.Store(p)
	go func() {
		defer p.Kill()
		r.program.serve(m, p)
		if !p.Dead() && m.stopping.Load() != p {
			r.must(fmt.Errorf("node %d has exited by itself", m.id))
		}
	}()
}

func (r *run) awaitReady(m *member) bool {
	return r.await(fmt.Sprintf("node %d is not ready", m.id), func() bool { return r.program.isReady(m) })
}

// await fails the run unless a condition becomes true.
func (r *run) await(otherwise string, holds func() bool) bool {
	const patience = 2 * time.Minute
	for since := time.Now(); !holds(); time.Sleep(200 * time.Millisecond) {
		if time.Since(since) > patience {
			r.must(fmt.Errorf("%s after %v", otherwise, patience))
			return false
		}
	}
	return true
}

// must fails the run after an error. An error at its end, when all processes are killed, does not count.
func (r *run) must(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() == nil {
		r.err = cmp.Or(r.err, err)
	}
}

// begin precedes each fault. It makes the clients busy, and the first call starts the measurement.
func (r *run) begin() {
	commit := r.roundTrip + 2*flush
	at := time.Now().Add(3*commit + r.upTo(commit))
	r.startBusyClients(at)
	time.Sleep(time.Until(at))
	if r.began.IsZero() {
		r.began = at
		r.epoch, _ = r.election()
	}
	fmt.Fprintf(r.log, "time=%s a fault begins\n", at.Format(time.RFC3339Nano))
}

// remaining returns the time until the end of the measurement, which has begun.
func (r *run) remaining() time.Duration { return time.Until(r.began.Add(r.lasts)) }

func (r *run) upTo(d time.Duration) time.Duration { return time.Duration(r.random.Int64N(int64(d))) }
