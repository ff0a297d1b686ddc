package starts

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/internal/simulation/simhost"
	"github.com/quorate/quorate/spec/clusterid"
)

// This file has runs in which an operator replaces disks, rightly or so that acknowledged writes are lost. They test the
// validator: only the client's own reads decide which has happened.

// EarlyPrefix begins the names of the files with the first part of a [Replacement]. Without them, its recording begins late.
const EarlyPrefix = "early-"

// Replacement is a finished run.
type Replacement struct {
	*Trial
	Voters    int
	SharesKey bool
	// Lost is the number of acknowledged writes that the client's last reads have not found.
	Lost int
	// ReusesEpoch is set if the client has seen a leader of the same or a lower epoch after a disk was replaced.
	ReusesEpoch bool

	random                 *rand.Rand
	voters                 []*node
	acknowledged, newFiles int
	// steady leaves out all needless elections, so that only the lost records show a mistake.
	steady bool
}

// replacementScript is a named script for a Replacement.
type replacementScript struct {
	name string
	run  func(*Replacement)
}

var (
	losingScripts = []replacementScript{
		{"new disks for a majority", (*Replacement).reformatMajority},
		{"an old copy of a disk", (*Replacement).restoreOldCopy},
		{"a dynamic voter formatted as a quorum of its own", (*Replacement).reformatStandalone},
	}
	healthyScripts = []replacementScript{
		{"new disks for static voters", (*Replacement).replaceStatic},
		{"new disks for dynamic voters", (*Replacement).replaceDynamic},
	}
)

// ReplaceDisks performs the run that a seed selects. If wrongly is set, the operator makes a mistake that loses writes.
func ReplaceDisks(seed uint64, wrongly bool) *Replacement {
	scripts := healthyScripts
	if wrongly {
		scripts = losingScripts
	}
	return scripts[seed%uint64(len(scripts))].perform(seed, wrongly)
}

// RetireVoter performs a run in which a voter is removed, and returns as a broker that does not record. Its recording is early.
func RetireVoter(seed uint64) *Replacement {
	return replacementScript{"a voter becomes a broker", func(r *Replacement) {
		r.form(true)
		n := r.voters[0]
		r.perform(removeVoterRequest(n))
		n.stop()
		r.splitRecordings()
		delete(n.settings, traceKey)
		n.setBroker()
		n.start()
		for range 150 { // so that the events before the removal are a small part of the run
			r.writeSome()
		}
		r.write()
		r.await("the broker follows", func() bool { return n.hasSetting(slices.Max(r.written)) })
	}}.perform(seed, false)
}

// RetireUnrecordedVoter performs a run in which a voter that does not record is removed after many writes, as Kafka's
// voters are in a migration.
func RetireUnrecordedVoter(seed uint64) *Replacement {
	return replacementScript{"a voter without a recording leaves", func(r *Replacement) {
		r.form(true)
		n := r.voters[0]
		n.stop()
		delete(n.settings, traceKey)
		n.start()
		for range 40 {
			r.writeSome()
		}
		r.perform(removeVoterRequest(n))
		n.stop()
		for range 10 {
			r.writeSome()
		}
	}}.perform(seed, false)
}

func (script replacementScript) perform(seed uint64, wrongly bool) *Replacement {
	r := &Replacement{random: rand.New(rand.NewPCG(seed, 0)), Voters: 3}
	r.SharesKey, r.steady = r.oneIn(2), wrongly && !r.oneIn(3)
	if r.oneIn(6) {
		r.Voters = 5
	}
	runTrial(seed, nil, "replaced disks", script.name, func(t *Trial) {
		r.Trial = t
		script.run(r)
		r.readAll()
	})
	return r
}

func (r *Replacement) oneIn(n int) bool { return r.random.IntN(n) == 0 }

// form starts a quorum, and leaves its voters in a random order.
func (r *Replacement) form(dynamic bool) {
	trims := r.oneIn(3)
	for id := range r.Voters {
		n := r.newNode(int32(id + 1))
		n.settings[joinKey], n.settings["quorate.format.release.version"] = patience.Milliseconds(), metadata.LatestProduction
		if !r.SharesKey {
			delete(n.settings, "quorate.trace.key.file")
		}
		if trims {
			n.keepLittle()
		}
		r.voters = append(r.voters, n)
	}
	for _, n := range r.voters {
		n.setVoters(r.voters...)
		if dynamic {
			n.setServer(r.voters[0])
		}
		r.must(n.format(clusterid.OfA))
		n.start()
	}
	r.catchUp()
	if dynamic {
		for i, n := range r.voters {
			n.setServer(r.voters...)
			if i > 0 {
				r.perform(addVoterRequest(n))
			}
		}
	}
	r.random.Shuffle(len(r.voters), func(i, j int) { r.voters[i], r.voters[j] = r.voters[j], r.voters[i] })
}

// moveLeader gives the leader of a steady run a place among the voters.
func (r *Replacement) moveLeader(to int) {
	if from := slices.Index(r.voters, r.leader()); r.steady && from >= 0 {
		r.voters[from], r.voters[to] = r.voters[to], r.voters[from]
	}
}

// catchUp waits until every voter has all acknowledged writes.
func (r *Replacement) catchUp() { r.converge(r.voters...) }

// end stops some nodes, cleanly or not.
func (r *Replacement) end(nodes ...*node) {
	for _, n := range nodes {
		if r.oneIn(2) || r.steady {
			n.Process.Kill()
		}
		n.stop()
	}
}

// work makes some writes, with up to two elections among them.
func (r *Replacement) work() {
	r.writeSome()
	for range max(0, r.random.IntN(4)-1) {
		if leader := r.leader(); leader != nil && !r.steady {
			r.end(leader)
			leader.start()
		}
		r.writeSome()
	}
}

// splitRecordings renames each node's file, at different times. Running nodes continue in a new one.
func (r *Replacement) splitRecordings() {
	for _, n := range r.voters {
		file := n.settings[traceKey].(string)
		r.must(r.World.Shared.Rename(file, path.Join(RecordingDir, EarlyPrefix+path.Base(file))))
		r.await("the recording continues", func() bool {
			r.write()
			return !n.Running() || fs.Exists(r.World.Shared, file)
		})
	}
}

func (r *Replacement) wipe(n *node) {
	n.ExpectDamage()
	for _, dir := range dirs {
		r.must(fs.RemoveAll(n.Disk(), dir))
	}
}

func (r *Replacement) reformat(n *node) {
	r.wipe(n)
	if r.oneIn(2) { // the recording was on that disk too, but had been collected
		r.newFiles++
		n.settings[traceKey] = fmt.Sprintf("%s/disk-%d-node-%d.events", RecordingDir, r.newFiles, n.id)
	}
	r.must(n.format(clusterid.OfA))
}

// restoreOldCopy commits on a bare majority. One of those voters then gets an old copy of its disk, and elects a leader with the
// others. With an empty disk it would take a floor, and nothing would be lost.
func (r *Replacement) restoreOldCopy() {
	r.form(r.oneIn(2))
	r.work()
	r.moveLeader(r.Voters - 1)
	lagging, victim := r.voters[:r.Voters/2], r.voters[r.Voters/2]
	r.catchUp()
	r.end(lagging...)
	backup := victim.Disk().(*fs.Double).Clone()
	r.lose(r.voters[:r.Voters/2+1], func() {
		r.wipe(victim)
		for _, dir := range dirs {
			r.must(simhost.Copy(victim.Disk(), dir, backup, dir))
		}
	})
}

func (r *Replacement) reformatMajority() {
	r.form(false)
	r.moveLeader(0)
	victims := r.voters[:r.Voters/2+1]
	r.lose(victims, func() {
		for _, n := range victims {
			r.reformat(n)
		}
	})
}

func (r *Replacement) reformatStandalone() {
	r.form(true)
	r.moveLeader(0)
	victim := r.voters[0]
	r.lose(r.voters[:1], func() {
		victim.setServer(victim)
		r.reformat(victim)
	})
}

// lose commits writes, stops all voters, makes a mistake, and commits again with some of them.
func (r *Replacement) lose(survivors []*node, mistake func()) {
	r.splitRecordings()
	r.work()
	before := r.epoch()
	r.end(r.voters...)
	mistake()
	for _, n := range survivors {
		n.start()
	}
	r.ReusesEpoch = r.epoch() <= before
	r.work()
}

func (r *Replacement) replaceStatic() {
	r.replaceEach(false, func(n *node) {
		r.reformat(n)
		n.start()
	})
}

func (r *Replacement) replaceDynamic() {
	r.replaceEach(true, func(n *node) {
		remove := removeVoterRequest(n)
		r.reformat(n)
		n.start()
		r.catchUp()
		r.perform(remove)
		r.perform(addVoterRequest(n))
	})
}

// replaceEach replaces one to three disks, each only when the others have all writes.
func (r *Replacement) replaceEach(dynamic bool, replace func(*node)) {
	r.form(dynamic)
	r.splitRecordings()
	for range 1 + r.random.IntN(3) {
		r.work()
		r.catchUp()
		n := r.voters[r.random.IntN(r.Voters)]
		r.end(n)
		if r.oneIn(2) {
			r.writeSome()
		}
		replace(n)
		r.catchUp()
	}
}

// The client writes each register once.
const registerValue = "1234"

func (r *Replacement) writeSome() {
	for range 1 + r.random.IntN(8) {
		r.perform(controllers.WriteRegister(strconv.Itoa(r.acknowledged), registerValue))
		r.acknowledged++
	}
	r.Sleep(time.Duration(r.random.Int64N(int64(poll))))
}

// readAll counts the lost writes.
func (r *Replacement) readAll() {
	var names []string
	for register := range r.acknowledged {
		names = append(names, strconv.Itoa(register))
	}
	r.Lost = r.acknowledged - len(controllers.RegisterValues(r.perform(controllers.ReadRegisters(names...))))
	r.Logf("%d of %d acknowledged writes are lost", r.Lost, r.acknowledged)
}

// epoch returns the epoch that the leader reports.
func (r *Replacement) epoch() int32 {
	return r.perform(wire.DescribeQuorumRequest()).(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0].LeaderEpoch
}
