package volumes

// This file runs kraftd in the schedules of this package.

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A write to kraftd gives the register with its name this value.
const written = "12345"

// kraftd is the program of the modes that are not those of the library.
type kraftd struct {
	*run
	driver        *controllers.Driver
	initialVoters string
}

func newKraftd(r *run) *kraftd {
	k := &kraftd{run: r, driver: controllers.NewDriver(r.Cluster), initialVoters: controllers.InitialVoters(r.Nodes)}
	k.driver.OnLog = k.readLog
	if !r.plan.discovers {
		r.Environ = []string{"CLUSTER_ID=" + r.clusterID}
	}
	return k
}

func (k *kraftd) serve(n *simcluster.Node, p *simhost.Process) error {
	s := controllers.Settings{
		"quorate.format": k.plan.format, "quorate.unformatted.voters": k.plan.unformatted,
		"quorate.check.interval.ms": k.plan.checkEvery.Milliseconds(),
	}
	s.Controller(n).Quorum(!k.plan.static, k.Nodes...).Record(k.TraceFile(n)).Drafts(k.DraftsOf(n))
	s.Timeouts(simcluster.ScaledTimeouts(unit)).LogBytes(k.plan.logBytes)
	if k.plan.discovers {
		s[controllers.UnstableKey], s[controllers.ReleaseKey] = true, metadata.ClusterIDVersion
	}
	if !k.plan.static {
		s[controllers.AutoJoinKey], s["quorate.auto.join.once"] = k.creating || k.plan.autoJoin || n.Replaces, k.plan.joinsOnce
	}
	k.driver.Configure(n, s)
	if k.plan.script || k.creating && !k.plan.createsCluster() {
		quorum := controllers.NoInitialVoters
		if k.plan.standalone && n.ID == 1 {
			quorum = controllers.Standalone
		} else if !k.plan.standalone && !k.plan.static {
			quorum = k.initialVoters
		}
		if err := k.driver.Format(p, k.clusterID, quorum); err != nil {
			return err
		}
	}
	err := k.driver.Start(n, p)
	if err != nil && strings.Contains(err.Error(), "is formatted to create a quorum") {
		k.silencePeers(n)
	}
	return err
}

// silencePeers cuts a founder off after its first refusal, for long enough that a restart gets no answer.
func (k *kraftd) silencePeers(founder *simcluster.Node) {
	const key = "action: cut off a refused founder"
	if k.Counts[key] > 0 {
		return
	}
	k.Counts[key]++
	for _, peer := range k.Nodes {
		if peer != founder {
			founder.Computer.Cut(peer.Computer, 10*unit)
		}
	}
}

// readLog restarts a node that asks for it. If a bare mount point has replaced a volume among the voters, the node learns of
// that removal only after its start on the volume, and quorate.auto.join.once then keeps it out.
func (k *kraftd) readLog(n *simcluster.Node, p *simhost.Process, line []byte) {
	if !bytes.Contains(line, []byte("stays an observer until it restarts")) {
		return
	}
	k.Go(func() {
		k.Sleep(2 * unit)
		if k.changed[n] && !p.Dead() {
			k.Excuse("replaced-voter-joins-once")
			k.Stop(n)
		}
	})
}

func (k *kraftd) write(n *simcluster.Node, name, first string) (hasFirst bool, err error) {
	response, err := k.driver.Send(n.Addr(), controllers.WriteRegister(name, written), controllers.ReadRegisters(first))
	return err == nil && controllers.RegisterValues(response)[first] == written, err
}

func (k *kraftd) missing(names []string) ([]string, error) {
	response, err := k.driver.AskAll(2*unit, func() kmsg.Request { return controllers.ReadRegisters(names...) })
	if err != nil {
		return nil, err
	}
	values := controllers.RegisterValues(response)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return values[name] == written }), nil
}

func (k *kraftd) leader() *simcluster.Node { return k.driver.LoggedLeader() }

func (*kraftd) goroutines() int { return new(controllers.Program).Goroutines() }

func (k *kraftd) allVote() error {
	since := time.Now()
	k.Sleep(unit) // for a fetch of each node
	return k.driver.AreVoters(since, k.Nodes...)
}

func (k *kraftd) replaceDisk(n *simcluster.Node) {
	n.Replaces = true
	if k.plan.observesWhenEmpty() {
		if !k.plan.autoJoin {
			k.Stop(n) // the next process has it enabled
		}
		return
	}
	k.installEmptyDisk(n)
	if !k.plan.unformatted {
		p := k.Start(n.Computer)
		defer p.Kill()
		k.Must(k.driver.Format(p, k.clusterID, controllers.NoInitialVoters))
	}
}
