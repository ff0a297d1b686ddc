package starts

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/simulation/formats"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
)

// These trials have no faults. Each draws what an operator may choose, and judges three laws:
//
//   - What is accepted works, and what is refused has written nothing (this file).
//   - The cluster serves what was asked for, and what the manual says follows from it (answers.go).
//   - A node's answers do not depend on how it came to its state (answers.go).
//
// The flags of format are those of a line that Kafka has answered, so Kafka says which features the cluster must have.

// drawsPerSeed is the number of trials of a seed.
const drawsPerSeed = 12

// These goals of the trials are counted, so that -all-met notices if the draws no longer reach one.
const (
	goalRefusedFormat = "checked: refused format"
	goalRefusedNode   = "checked: refused newcomer"
	goalDiscovery     = "checked: newcomer without a format"
	goalLateFeature   = "checked: feature raised after the format"
	goalLogin         = "checked: login with a formatted credential"
)

// SettingsGoals returns the counts that a few seeds of [Settings] must have.
func SettingsGoals() []string {
	return []string{goalRefusedFormat, goalRefusedNode, goalDiscovery, goalLateFeature, goalLogin}
}

// Settings runs the trials of a seed.
func Settings(seed uint64, kips ...string) iter.Seq[*Trial] {
	lines, answers := formats.Lines(), formats.Answers()
	return func(yield func(*Trial) bool) {
		for i := range uint64(drawsPerSeed) {
			r := simcluster.NewRandom(seed*drawsPerSeed + i)
			// Every other cluster has its id in the log, since only then can a node join without a format.
			suits := func(number int) bool {
				l := lines[number]
				hasID := l.Expected(answers[number]).Features()[metadata.VersionFeature] == formats.IDLevel
				return !l.Mistaken && l.IsController() && hasID == (i%2 == 0)
			}
			number := r.IntN(len(lines))
			for !suits(number) {
				number = r.IntN(len(lines))
			}
			run := func(t *Trial) {
				c := &choices{Trial: t, random: r, line: lines[number], answer: lines[number].Expected(answers[number])}
				c.run()
			}
			if !yield(runTrial(seed, kips, "drawn settings", fmt.Sprintf("draw %d, line %d", i, number+1), run)) {
				return
			}
		}
	}
}

// choices are those of an operator, with the cluster that they have led to so far.
type choices struct {
	*Trial
	random simcluster.Random
	line   formats.Line
	answer formats.Answer

	isStatic bool
	// insync is min.insync.replicas of all nodes, and keepsLittle is set if they soon replace their logs by snapshots.
	insync      int
	keepsLittle bool

	// features are those that the cluster must have now. members are the running nodes, and voters some of them.
	features        map[string]int16
	members, voters []*node
}

func (c *choices) run() {
	r := c.random
	c.isStatic, c.insync, c.keepsLittle = c.line.Settings[formats.VotersKey] != "", 1+r.IntN(3), r.OneIn(2)
	c.features = c.answer.Features()
	late := c.drawLateFeatures()
	if !c.create(late) {
		return
	}
	c.judge("after the bootstrap")
	for _, name := range late {
		c.features[name] = c.answer.Features()[name]
		c.perform(controllers.RaiseFeature(name, c.features[name], time.Minute))
		c.Counts[goalLateFeature]++
	}
	c.shortenLog(c.leader())
	c.join()
	c.judge("after a node has tried to join")

	n := simcluster.Pick(r, c.members...)
	c.shortenLog(n)
	n.stop()
	n.start()
	c.judge(fmt.Sprintf("after a restart of node %d", n.id))

	c.changeLeader()
	c.write()
	c.judge("after a change of the leader")
}

// drawLateFeatures chooses some features that the line leaves at their default. They are formatted as 0, and raised later.
func (c *choices) drawLateFeatures() (late []string) {
	for _, name := range slices.Sorted(maps.Keys(c.features)) {
		isGiven := slices.ContainsFunc(c.line.Metadata, func(arg string) bool { return strings.HasPrefix(arg, name) })
		if name != metadata.VersionFeature && !isGiven && c.random.OneIn(5) {
			late = append(late, name)
			delete(c.features, name)
		}
	}
	return late
}

// newController adds an unformatted node with the settings that all share.
func (c *choices) newController(id int32) *node {
	n := c.newNode(id)
	s := n.settings
	delete(s, controllers.ReleaseKey)
	s[formats.UnstableKey] = c.line.Settings[formats.UnstableKey] == "true"
	if c.insync > 1 {
		s[insyncKey] = c.insync
	}
	if c.random.OneIn(2) {
		s["metadata.log.dir"], s["log.dirs"] = dirs[0], dirs[1]
	}
	if c.keepsLittle {
		n.keepLittle()
	}
	n.offerLogins()
	return n
}

// create formats and starts the first voters. It returns false if format has rightly refused.
func (c *choices) create(late []string) bool {
	r := c.random
	ids := simcluster.Pick(r, []int32{1, 2, 3}, []int32{0, 3000, 17}, []int32{math.MaxInt32, 9, 0})[:simcluster.Pick(r, 1, 3)]
	for _, id := range ids {
		c.voters = append(c.voters, c.newController(id))
	}
	quorum := controllers.InitialVoters(members(c.voters))
	if c.isStatic {
		quorum = controllers.NoInitialVoters
	} else if len(ids) == 1 && r.OneIn(2) {
		quorum = controllers.Standalone
	}
	flags := append(slices.Clone(c.line.Metadata), quorum)
	for _, name := range late {
		flags = append(flags, "--feature", name+"=0")
	}
	c.Logf("the voters %v are formatted for %q with %q", ids, c.line.ClusterID, flags)
	for _, n := range c.voters {
		if !c.isStatic {
			n.setServer(c.voters...)
		} else {
			n.setVoters(c.voters...)
		}
		err := n.formatWith(c.line.ClusterID, flags...)
		c.require((err == nil) == c.answer.Accepted(), "Kafka %s the line, but format returns: %v", c.answer.Verdicts, err)
		if err != nil {
			c.require(!n.has(dirs[0]) && !n.has(dirs[1]), "format has refused the line after it had created a directory: %v", err)
			c.Counts[goalRefusedFormat]++
			return false
		}
	}
	for _, n := range c.voters {
		n.start()
	}
	c.members = slices.Clone(c.voters)
	c.write()
	return true
}

// shortenLog makes a node's state depend on a snapshot, if the nodes take any.
func (c *choices) shortenLog(n *node) {
	if c.keepsLittle {
		c.writeUntilTrimmed(n)
	}
}

// join starts a controller that is no voter. It draws the node's id, and how the node gets the cluster's.
func (c *choices) join() {
	r := c.random
	hasIDInLog := c.features[metadata.VersionFeature] == formats.IDLevel
	discovers := hasIDInLog && !r.OneIn(4) || r.OneIn(8)
	id, twin := simcluster.Pick[int32](r, 4, 1000), simcluster.Pick(r, c.voters...)
	// The id may be a voter's. But a formatted node with a static voter's id is that voter, and no node fetches from its own id.
	collides := r.OneIn(3) && (c.isStatic && discovers || !c.isStatic && twin != c.leader())
	if collides {
		id = twin.id
	}
	n := c.newController(id)
	n.setServer(c.voters[:1+r.IntN(len(c.voters))]...)
	if collides {
		n.setServer(c.leader())
		delete(n.settings, traceKey) // a recording has one file for each id
	}
	switch {
	case discovers:
	case !c.isStatic && r.OneIn(2):
		n.settings["quorate.format"], c.Environ = config.FormatAuto, []string{"CLUSTER_ID=" + c.line.ClusterID}
	default: // its own zero checkpoint has other features, which must have no effect
		c.must(n.formatWith(c.line.ClusterID, controllers.NoInitialVoters))
	}
	c.Logf("a newcomer has the id %d, and discovers the cluster id: %t", id, discovers)
	if discovers && (!hasIDInLog || collides && c.isStatic) {
		n.start()
		c.Sleep(3 * deadline)
		c.require(!n.Running() && storedIDs(n.Disk())[0] == "" && !n.has(logDir), "node %d must be refused, and store no cluster id and no log", id)
		c.Counts[goalRefusedNode]++
		return
	}
	n.settings[joinKey] = patience.Milliseconds()
	n.start()
	if discovers {
		c.Counts[goalDiscovery]++
	}
	c.await("the newcomer has the log", func() bool { return n.hasSetting(c.written[len(c.written)-1]) })
	if collides { // the two would take each other's registration
		n.stop()
		return
	}
	c.members = append(c.members, n)
}

// changeLeader restarts the leader. A dynamic quorum replaces it by the newcomer instead.
func (c *choices) changeLeader() {
	leader, newcomer := c.leader(), c.members[len(c.members)-1]
	if c.isStatic || slices.Contains(c.voters, newcomer) {
		leader.stop()
		leader.start()
		return
	}
	c.perform(addVoterRequest(newcomer))
	c.perform(removeVoterRequest(leader))
	c.voters = append(slices.DeleteFunc(c.voters, func(n *node) bool { return n == leader }), newcomer)
	for _, n := range c.members {
		n.setServer(c.voters...)
	}
}
