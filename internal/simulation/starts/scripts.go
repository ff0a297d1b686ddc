package starts

// This file lists the scripted trials, and has the clusters with which they begin.

import (
	"path"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/spec/clusterid"
)

// nodeScripts interrupt one node, and quorumScripts also change the leader of three voters.
var (
	nodeScripts = []script{
		{name: "format", run: format, faults: crashesAndErrors},
		{name: "second format", run: formatAgain, faults: crashes},
		{name: "format of a broker", run: formatBroker},
		{name: "discovery", run: discover, faults: crashesAndErrors},
		{name: "discovery at two clusters", run: discoverElsewhere, faults: crashes},
		{name: "upgrade", run: upgrade, faults: crashes, long: true},
		{name: "upgrade to KIP-1170", run: upgradeSoftware(formatAsBefore)},
		{name: "upgrade to KIP-1170 after a new format", run: upgradeSoftware(formatAsToday)},
		{name: "upgrade to KIP-1170 after an unrecorded format", run: upgradeSoftware(formatUnrecorded)},
		{name: "snapshot and trim", run: snapshotAndTrim, faults: crashes},
		{name: "snapshot before the bootstrap", run: snapshotAtOnce, faults: crashes, long: true},
		{name: "restart", run: restart, faults: crashes},
		{name: "log of another cluster", run: foreignLog},
		{name: "log without an id", run: dropLog, faults: crashes},
		{name: "id from a snapshot", run: completeFromSnapshot, faults: crashes, long: true},
		{name: "requests of another cluster", run: foreignRequests},
		{name: "directory of another node", run: refusesDirectories(ofAnotherNode)},
		{name: "copied directory", run: refusesDirectories(copied)},
		{name: "log in a data directory", run: refusesDirectories(withStrayLog)},
		{name: "voter with a wrong peer", run: wrongPeer},
		{name: "odd flags", run: oddFlags},
		{name: "recording of a dynamic quorum on demand", run: recordOnDemand(func(t *Trial) []*node { return []*node{t.newStandalone()} })},
	}
	quorumScripts = []script{
		{name: "bootstrap", run: func(t *Trial) { bootstrapQuorum(t, 1) }, faults: crashesAndDeposal},
		{name: "bootstrap in two batches", run: func(t *Trial) { bootstrapQuorum(t, batchRecords) }, faults: []fault{powerLoss, deposal}, long: true},
		{name: "revision 2", run: drawID, faults: crashesAndDeposal},
		{name: "lost draw", run: drawInVain},
		{name: "re-election after a lost bootstrap", run: bootstrapAgain},
		{name: "re-election after a lost draw", run: func(t *Trial) { reelect(t, startUnformatted(t)) }},
		{name: "discovery during a bootstrap", run: discoverEarly, faults: crashesAndDeposal, long: true},
		{name: "uncommitted upgrade", run: upgradeInVain},
		{name: "snapshots of a quorum", run: snapshotQuorum, faults: crashesAndDeposal, long: true},
		{name: "installation of a snapshot", run: install, faults: crashesAndDeposal},
		{name: "recording on demand", run: recordOnDemand((*Trial).newQuorum)},
		{name: "plain values", run: plainValues},
	}
)

// batchRecords is the most records in a batch of a bootstrap.
const batchRecords = 10_000

// newStandalone adds an unformatted controller that is to be a dynamic quorum by itself.
func (t *Trial) newStandalone() *node {
	n := t.newNode(1)
	n.setServer(n)
	return n
}

// startFormatted formats and starts an only voter.
func (n *node) startFormatted(id clusterid.ID) *node {
	n.t.must(n.format(id))
	n.start()
	n.t.awaitRegistered(n)
	return n
}

// newQuorum adds three static voters with empty directories.
func (t *Trial) newQuorum() []*node {
	voters := []*node{t.newNode(1), t.newNode(2), t.newNode(3)}
	for _, n := range voters {
		n.setVoters(voters...)
	}
	return voters
}

// newObserver adds an unformatted controller that waits long for its cluster.
func (t *Trial) newObserver(server *node) *node {
	n := t.newNode(4)
	n.setServer(server)
	n.settings[joinKey] = patience.Milliseconds()
	return n
}

// keepLittle makes a node take a snapshot after every few records, and delete all older files.
func (n *node) keepLittle() {
	n.settings.LogBytes(512)
	n.settings["metadata.max.retention.bytes"] = 1
	n.settings["quorate.catchup.max.bytes"] = 1
	n.settings["controller.quorum.fetch.snapshot.max.bytes"] = 512
}

// writeUntilTrimmed writes until a node has deleted all segments that it has now.
func (t *Trial) writeUntilTrimmed(n *node) {
	segments := n.files(".log")
	t.await("the log is trimmed", func() bool {
		t.write()
		return !n.has(path.Join(logDir, segments[len(segments)-1]))
	})
}

func format(t *Trial) { formatAndStart(t, t.newNode(1)) }

// formatAgain follows a format with another id, which has written only its zero checkpoint.
func formatAgain(t *Trial) {
	n := t.newStandalone()
	n.writeZero(metadataWith(clusterid.OfB))
	formatAndStart(t, n)
}

// formatAndStart formats a voter. If that fails, the node must either refuse to start, or have its whole bootstrap.
func formatAndStart(t *Trial, n *node) {
	t.arm(n)
	err := n.format(clusterid.OfA)
	t.disarm()
	if t.takeVictim() != nil {
		n.start()
		t.await("the node exits or registers", func() bool { return !n.Running() || n.said("msg=registered") })
		n.stop()
		err = n.format(clusterid.OfA)
	}
	t.must(err)
	t.require(n.has(zeroFile) && !n.has(legacyFile), "format has not written just the zero checkpoint")
	n.start()
	t.converge(n)
	t.require(n.finalizedVersion() == metadata.ClusterIDVersion, "the cluster lacks the version that it was formatted with")
}

func formatBroker(t *Trial) {
	leader := t.newStandalone().startFormatted(clusterid.OfA)
	n := t.newObserver(leader)
	n.setBroker()
	t.must(n.format(clusterid.OfA))
	t.require(!n.has(zeroFile) && !n.has(legacyFile), "a broker was formatted with a checkpoint")
	n.start()
	t.converge(leader, n)
}

// discover lets an unformatted controller find its id in a snapshot, and join the voters by itself.
func discover(t *Trial) {
	leader := t.newStandalone()
	leader.keepLittle()
	t.writeUntilTrimmed(leader.startFormatted(clusterid.OfA))
	n := t.newObserver(leader)
	n.settings["controller.quorum.auto.join.enable"] = true
	t.arm(n)
	n.start()
	t.awaitRegistered(n)
	t.converge(leader, n)
	t.Sleep(2 * fetchTimeout)
}

// discoverElsewhere starts a broker at another cluster after its interruption. It belongs to the first once any
// directory has that id.
func discoverElsewhere(t *Trial) {
	first, second := t.newStandalone(), t.newStandalone()
	delete(first.settings, traceKey)
	delete(second.settings, traceKey)
	n := t.newNode(4)
	n.setBroker()
	n.setServer(first.startFormatted(clusterid.OfA))
	n.onChange(func(verb, name string) error {
		if strings.HasPrefix(name, logDir) { // its replica starts
			t.disarm()
		}
		return t.beforeChange(n, verb, name)
	})
	t.arm(n)
	n.start()
	t.Sleep(deadline)
	t.takeVictim()
	n.stop()
	first.stop() // the log may have its address

	want, hasID := idText(clusterid.OfB), storedIDs(n.Disk()) != [clusterid.MaxDirs]string{}
	if hasID {
		want = idText(clusterid.OfA)
	}
	n.setServer(second.startFormatted(clusterid.OfB))
	n.start()
	t.await("the node exits or registers", func() bool { return !n.Running() || n.said("msg=registered") })
	t.require(n.Running() != hasID, "it had an id: %t, and is admitted to another cluster: %t", hasID, n.Running())
	t.require(storedIDs(n.Disk()) == [...]string{want, want}, "it has stored %q, want %s", storedIDs(n.Disk()), want)
}

// dropLog starts a broker with a log but no id, which must drop the log.
func dropLog(t *Trial) { joinWithLog(t, storedLog{batches: []batch{{1, metadataWith(clusterid.OfB)}}}) }

// completeFromSnapshot starts a broker whose id is only in its snapshot.
func completeFromSnapshot(t *Trial) {
	own := metadataWith(clusterid.OfA)
	joinWithLog(t, storedLog{batches: []batch{{1, own}}, snapshotEnd: 1, contents: own})
}

func joinWithLog(t *Trial, stored storedLog) {
	leader := t.newNode(1)
	delete(leader.settings, traceKey) // no recorded node has written these logs
	leader.writeMeta(formattedWith(clusterid.OfA))
	leader.writeLog(storedLog{batches: []batch{{1, metadataWith(clusterid.OfA)}}}, leader.id)
	leader.settings["broker.session.timeout.ms"] = deadline.Milliseconds()
	leader.start()
	n := t.newNode(4)
	delete(n.settings, traceKey)
	n.setBroker()
	n.setVoters(leader)
	n.settings[joinKey] = patience.Milliseconds()
	n.writeMeta([...]clusterid.Meta{{Form: clusterid.ByNode}, {Form: clusterid.ByNode}})
	n.writeLog(stored, leader.id)
	t.arm(n)
	n.start()
	t.awaitRegistered(n)
	t.converge(leader, n)
	t.require(!n.hasText(idText(clusterid.OfB)), "NoCrossing: the broker keeps a record of another cluster")
}

// upgrade gives a cluster its id while a controller waits for that. The operator then adds it as a voter.
func upgrade(t *Trial) {
	leader := t.newStandalone()
	leader.settings["quorate.format.release.version"] = metadata.LatestProduction
	n := t.newObserver(leader.startFormatted(clusterid.OfA))
	n.start()
	t.Sleep(fetchTimeout)
	p, err := metaprops.Read(n.Disk(), dirs[0])
	t.require(err == nil && p.Version == 2 && p.ClusterID == "", "a node that waits for its id has %+v: %v", p, err)
	t.arm(leader, n)
	t.perform(upgradeRequest())
	t.awaitRegistered(n)
	t.converge(leader, n)
	t.perform(addVoterRequest(n))
	t.converge(leader, n)
}

// upgradeSoftware starts a voter as before KIP-1170 and as today, twice in turn.
func upgradeSoftware(format func(*node)) func(*Trial) {
	return func(t *Trial) {
		n := t.newNode(1)
		format(n)
		for _, isOld := range []bool{true, false, true, false} {
			n.settings["quorate.internal.before.kip1170"] = isOld
			n.start()
			t.converge(n)
			n.stop()
		}
	}
}

func formatAsBefore(n *node) {
	n.setServer(n)
	n.keepLittle()
	n.writeMeta(formattedWith(clusterid.OfA))
	n.writeCheckpoint(logDir, metadata.ZeroID, nil, n.voterRecords())
	n.writeLegacy(versionRecord(metadata.LatestProduction))
}

func formatAsToday(n *node) {
	n.settings["quorate.format.release.version"] = metadata.LatestProduction
	n.t.must(n.format(clusterid.OfA))
}

func formatUnrecorded(n *node) {
	formatAsToday(n)
	n.t.must(n.t.World.Shared.Remove(n.settings[traceKey].(string)))
}

// snapshotAndTrim lets a voter take snapshots, and delete its zero checkpoint and its first segments.
func snapshotAndTrim(t *Trial) {
	n := t.newStandalone()
	n.keepLittle()
	t.must(n.format(clusterid.OfA))
	t.arm(n)
	n.start()
	t.awaitRegistered(n)
	t.writeUntilTrimmed(n)
	t.converge(n)
	t.await("the zero checkpoint is deleted", func() bool { return !n.has(zeroFile) })
}

// snapshotAtOnce makes a snapshot due after each batch, also before the cluster has a metadata.version.
func snapshotAtOnce(t *Trial) {
	n := t.newStandalone()
	n.keepLittle()
	n.settings["metadata.log.max.record.bytes.between.snapshots"] = 1
	t.must(n.format(clusterid.OfA))
	t.arm(n)
	n.start()
	t.awaitRegistered(n)
	t.converge(n)
	t.require(n.finalizedVersion() == metadata.ClusterIDVersion, "the cluster lacks the version that it was formatted with")
}

// restart stops a voter, and starts it on a snapshot, which makes its bootstrap.checkpoint obsolete.
func restart(t *Trial) {
	n := t.newNode(1)
	n.keepLittle()
	n.settings["quorate.bootstrap.checkpoint.delete"] = true
	n.writeMeta(formattedWith(clusterid.OfA))
	n.writeLegacy(metadataWith(clusterid.NoID))
	n.start()
	t.awaitRegistered(n)
	t.writeUntilTrimmed(n)
	t.arm(n)
	n.stop()
	t.takeVictim()
	n.start()
	t.awaitRegistered(n)
	t.converge(n)
	t.require(!n.has(legacyFile), "bootstrap.checkpoint is not deleted")
}

func startQuorum(t *Trial, voters []*node) {
	for _, n := range voters {
		t.must(n.format(clusterid.OfA))
	}
	for _, n := range voters {
		n.start()
	}
}

// bootstrapQuorum starts voters whose bootstraps differ in a setting, which each has many times. A client writes as soon
// as there is a leader.
func bootstrapQuorum(t *Trial, settings int) {
	voters := t.newQuorum()
	for _, n := range voters {
		zero := metadataWith(clusterid.OfA)
		for range settings {
			zero = append(zero, settingRecord(int(n.id)))
		}
		n.writeMeta(formattedWith(clusterid.OfA))
		n.writeZero(zero)
	}
	voters[0].start()
	t.Sleep(fetchTimeout / 2)
	t.require(voters[0].finalizedVersion() == 0, "ApiUnknown: a version is reported as finalized before it is committed")
	voters[1].start()
	voters[2].start()
	t.armAtElection(voters)
	t.write()
	t.converge(voters...)
}

// armAtElection arms some nodes as soon as there is a leader, before it has written a record.
func (t *Trial) armAtElection(nodes []*node) {
	t.AwaitThat("a leader is elected", time.Millisecond, patience, func() bool { return t.leader() != nil })
	t.arm(nodes...)
}

// startUnformatted starts three voters, whose first leader draws the cluster id.
func startUnformatted(t *Trial) []*node {
	voters := t.newQuorum()
	for _, n := range voters {
		n.settings["quorate.unformatted.voters"] = true
		n.start()
	}
	return voters
}

func drawID(t *Trial) {
	voters := startUnformatted(t)
	t.armAtElection(voters)
	t.awaitRegistered(voters...)
	t.converge(voters...)
}

// muteLeaders holds back the packets of the first few leaders, each once a follower has its first record. The leader still
// hears that this is committed, so it writes a bootstrap, which nobody receives. An interruption at the leader's own write is
// usually too late for that, since the records are already on their way. The leaders come back in order, and far apart.
func (t *Trial) muteLeaders(voters []*node, count int) {
	var muted []*node
	mute := func(leader *node) {
		if len(muted) == count || slices.Contains(muted, leader) {
			return
		}
		muted = append(muted, leader)
		simcluster.Mute(leader.Node, time.Duration(len(muted))*10*fetchTimeout)
	}
	for _, n := range voters {
		n.onChange(func(verb, name string) error {
			leader := t.leader()
			follows := leader != nil && leader != n
			appends := verb == "write" && path.Ext(name) == ".log"
			if follows && appends {
				mute(leader)
			}
			return nil
		})
	}
}

// drawInVain lets the first leader draw an id and write a bootstrap, which the next leader replaces.
func drawInVain(t *Trial) {
	voters := startUnformatted(t)
	t.muteLeaders(voters, 1)
	t.awaitRegistered(voters...)
	t.converge(voters...)
}

// reelect lets each voter in turn lead and write a bootstrap in vain. The first loses its own when it follows the third. Its
// log is then newer than the second's, so the same process leads again, and must write another bootstrap.
func reelect(t *Trial, voters []*node) {
	t.muteLeaders(voters, len(voters))
	var first *node
	hasBootstrap := func() bool { return len(first.readBatches(0)) > 0 }
	t.await("a leader writes its bootstrap", func() bool {
		first = t.leader()
		return first != nil && hasBootstrap()
	})
	t.await("the first leader loses its bootstrap", func() bool { return !hasBootstrap() })
	t.await("the first leader is elected again", func() bool { return t.leader() == first })
	t.await("it writes another bootstrap", func() bool { return t.leader() == first && hasBootstrap() })
	t.converge(voters...)
	t.require(first.starts() == 1, "it has started %d times", first.starts())
}

func bootstrapAgain(t *Trial) {
	voters := t.newQuorum()
	startQuorum(t, voters)
	reelect(t, voters)
	t.require(t.leader().finalizedVersion() == metadata.ClusterIDVersion, "the cluster lacks the version that it was formatted with")
}

// discoverEarly lets a broker look for its id while the voters bootstrap.
func discoverEarly(t *Trial) {
	voters := t.newQuorum()
	n := t.newObserver(voters[0])
	n.setBroker()
	delete(n.settings, controllers.ServersKey)
	n.setVoters(voters...)
	n.settings["broker.session.timeout.ms"] = deadline.Milliseconds()
	n.start()
	startQuorum(t, voters)
	t.armAtElection(t.nodes)
	t.awaitRegistered(n)
	t.converge(t.nodes...)
}

// upgradeInVain lets a leader without its voters append the cluster id, while a node reads its log.
func upgradeInVain(t *Trial) {
	voters := t.newQuorum()
	for _, n := range voters {
		n.settings["quorate.format.release.version"] = metadata.LatestProduction
	}
	startQuorum(t, voters)
	t.converge(voters...)
	leader := t.leader()
	n := t.newObserver(leader)
	n.start()
	t.await("the node has read the log", func() bool { return n.said("has no cluster id") })
	leader.onChange(func(string, string) error {
		for _, voter := range voters {
			leader.Cut(voter.Computer, patience)
		}
		return nil
	})
	_, err := leader.ask(upgradeRequest())
	t.require(err != nil && leader.hasText(idText(clusterid.OfA)), "the upgrade has succeeded, or not begun: %v", err)
	t.require(storedIDs(n.Disk())[0] == "", "CommittedOnly: the node has stored an id that is not committed")
}

// smallQuorum returns three running voters that keep little of their logs.
func smallQuorum(t *Trial) []*node {
	voters := t.newQuorum()
	for _, n := range voters {
		n.keepLittle()
	}
	startQuorum(t, voters)
	t.converge(voters...)
	return voters
}

func snapshotQuorum(t *Trial) {
	voters := smallQuorum(t)
	t.arm(t.leader())
	t.writeUntilTrimmed(t.leader())
	t.converge(voters...)
}

// install makes a former leader install a snapshot. Its state has a setting that the snapshot lacks, and its log
// records that were never committed, which reach beyond the snapshot.
func install(t *Trial) {
	const deleted, uncommitted, isolation = 1, 2, 12 * fetchTimeout
	voters := smallQuorum(t)
	t.perform(alterSetting(deleted, kmsg.IncrementalAlterConfigOpSet))
	old, healed := t.leader(), time.Now().Add(isolation)
	simcluster.Isolate(old.Node, isolation)
	_, err := old.ask(withMoreSettings(alterSetting(uncommitted, kmsg.IncrementalAlterConfigOpSet)))
	t.require(err != nil && old.hasSetting(uncommitted), "an isolated leader has acknowledged a write, or not begun it: %v", err)
	old.ResetConnections()
	t.perform(alterSetting(deleted, kmsg.IncrementalAlterConfigOpDelete))
	t.writeUntilTrimmed(t.leader())

	t.Sleep(time.Until(healed))
	t.arm(old)
	t.await("the former leader catches up", func() bool { return old.hasSetting(t.written[len(t.written)-1]) })
	t.converge(voters...)
	t.writeUntilTrimmed(old) // its next snapshot shows its state
	t.require(!old.hasSetting(deleted) && !old.hasSetting(uncommitted), "the former leader keeps what the snapshot has replaced")
}
