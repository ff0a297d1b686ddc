package recovery

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/kafka/records"
)

// nodeSteps are the steps for one node, in order.
type nodeSteps []string

func (s *nodeSteps) add(format string, args ...any) { *s = append(*s, fmt.Sprintf(format, args...)) }

// under returns the steps as one item of [Plan.Steps].
func (s nodeSteps) under(format string, args ...any) string {
	text := fmt.Sprintf(format, args...)
	for i, step := range s {
		text += fmt.Sprintf("\n%c. %s", 'a'+i, step)
	}
	return text
}

// listSteps adds one list of steps for each node: the new voters, the other brokers, and the other controllers. No
// step deletes a file, or touches a partition.
func (p *planner) listSteps(voters []int32) {
	brokers := p.brokers()
	controllers := slices.AppendSeq(p.oldVoters(), maps.Keys(p.chosen.image.Controllers))
	controllers = slices.Compact(slices.Sorted(slices.Values(controllers)))
	p.Steps = []string{"Stop all nodes, and keep each one stopped until its steps below start it. " +
		"On a broker, leave the partition directories and meta.properties in place. " +
		"A broker without a quorum may not finish its shutdown: kill it then. It counts as stopped uncleanly, so its partitions may need an unclean election."}
	for i, id := range voters {
		var s nodeSteps
		if i == 0 && (len(voters) > 1 || slices.ContainsFunc(brokers, func(b int32) bool { return b != id })) {
			s.add("Copy %s and %s from %s into a new directory outside all log directories. The steps below call it COPY.", metadata.LogDir, metaprops.FileName, p.dir.path)
		}
		if i > 0 {
			s.add("%s", p.setVoters())
			if p.dynamic() {
				s.add("Check that its meta.properties has the directory id above. If its disk is new, run %s, undo this recovery, and repeat it with that directory in -from.", p.formatCommand())
			} else {
				p.formatIfNew(&s)
			}
			s.add("Run kraftd recover -config FILE -from COPY, read its plan, and carry it out.")
		}
		title := controllerTitle
		if slices.Contains(brokers, id) {
			title = combinedTitle
			p.savePartitions(&s, id, delayVoter)
		}
		s.add("Start it.")
		p.Steps = append(p.Steps, s.under(title+": it is a voter of the new quorum.", id))
	}
	for _, id := range brokers {
		switch {
		case slices.Contains(voters, id):
		case slices.Contains(controllers, id):
			p.Steps = append(p.Steps, p.combinedSteps(id))
		default:
			p.Steps = append(p.Steps, p.brokerSteps(id))
		}
	}
	for _, id := range controllers {
		if !slices.Contains(voters, id) && !slices.Contains(brokers, id) {
			p.Steps = append(p.Steps, p.controllerSteps(id))
		}
	}
	if len(brokers) == 0 {
		p.Steps = append(p.Steps, fmt.Sprintf("If there are observers: on each, move %s away, set the new voters' addresses, and start it.", metadata.LogDir))
	}
	p.electSurvivors()
}

const controllerTitle, combinedTitle = "Controller %d", "Node %d (broker and controller)"

// brokers returns the nodes that have partitions, or that any copy registers as brokers, except those being dropped.
func (p *planner) brokers() []int32 {
	var ids []int32
	for _, r := range p.replicas {
		ids = slices.AppendSeq(ids, maps.Keys(r.image.Brokers))
	}
	ids = slices.DeleteFunc(ids, func(id int32) bool { return slices.Contains(p.DropBrokers, id) })
	for _, found := range p.partitions {
		if found.node != metaprops.NoNode {
			ids = append(ids, found.node)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (p *planner) dynamic() bool { return p.chosen.history.voters() != nil }

// setVoters returns the step that points a node's configuration at the new voters.
func (p *planner) setVoters() string {
	var items []string
	if p.dynamic() {
		voters, _ := p.newVoters() // rebuild has checked them
		for _, v := range voters {
			items = append(items, p.address(v))
		}
		return fmt.Sprintf("Set controller.quorum.bootstrap.servers=%s, and remove controller.quorum.voters if it is set.", strings.Join(items, ","))
	}
	for _, v := range p.node.Voters {
		items = append(items, fmt.Sprintf("%d@%s", v.ID, v.Addr))
	}
	return fmt.Sprintf("Set controller.quorum.voters=%s, as on every node.", strings.Join(items, ","))
}

// plainID matches the cluster ids that need no quotes in a shell.
var plainID = regexp.MustCompile(`^[\w-]+$`)

func (p *planner) formatCommand() string {
	id := p.clusterID
	if !plainID.MatchString(id) {
		id = "CLUSTER-ID"
	}
	command := "kraftd format -config FILE -cluster-id=" + id + " -ignore-formatted"
	if p.dynamic() {
		command += " -no-initial-controllers"
	}
	return command
}

func (p *planner) formatIfNew(s *nodeSteps) {
	s.add("If one of its directories is new and empty, run %s", p.formatCommand())
}

// savePartitions adds the steps that protect a broker's partitions before it starts, and their other replicas.
func (p *planner) savePartitions(s *nodeSteps, id int32, delay string) {
	for _, l := range p.Losses {
		if l.Partitions != nil && l.node == id {
			s.add("Copy %s from %s to a place outside all log directories. The broker will set aside or delete these partitions.", some(l.Partitions), l.Copy)
		}
	}
	examined := slices.ContainsFunc(p.partitions, func(found partition) bool { return found.node == id })
	if !examined && id != int32(p.node.ID) {
		s.add("Back up its partitions: none was given to -from, and the broker will set aside or delete any that the result lacks.")
	}
	// A replica outside the ISR counts too: it can be elected from the ELR, as the last leader, or uncleanly.
	isAssigned := func(r *records.PartitionRecord) bool { return slices.Contains(r.Replicas, id) }
	if missing := p.missingPartitions(p.chosen.image, id, isAssigned); len(missing) > 0 {
		s.add("Check that it has %s, which the given directories lack. If it has lost any, %s", some(missing), delay)
		p.unverified = append(p.unverified, id)
	}
}

// How to keep a broker that has lost partitions from registering. A voter must run, since the quorum may need it.
const (
	delayBroker = "leave it stopped, and postpone its other steps until the last step of this plan."
	delayVoter  = "set process.roles=controller, and keep only the controller listener in listeners and " +
		"advertised.listeners, until the last step of this plan."
)

// electSurvivors adds the last step, if a broker may have lost partitions. After an unclean stop, the brokers that
// return first leave the ISR, and Kafka waits for the last leader. It elects that one even if its disk is empty.
func (p *planner) electSurvivors() {
	if len(p.unverified) == 0 {
		return
	}
	slices.Sort(p.unverified)
	p.Warnings = append(p.Warnings, fmt.Sprintf("The given directories lack partitions of these brokers: %s. "+
		"A broker that starts without a partition may become its leader, and the other replicas then erase their "+
		"messages. Such a broker must wait for the last step.", list(p.unverified)))

	var s nodeSteps
	s.add("Back up the surviving partitions. The election takes the first running replica, even if another has more.")
	s.add("Run kafka-leader-election.sh --bootstrap-server HOST:PORT --election-type unclean --all-topic-partitions")
	s.add("Repeat that until kafka-topics.sh --bootstrap-server HOST:PORT --describe shows a running broker as the " +
		"leader of every partition that has a replica on one. A stopped broker leads until its session expires.")
	s.add("Start the waiting broker that has kept the most partitions: follow its postponed steps, or restore its " +
		"roles and listeners and restart it. If it has kept any, repeat the election before you start the next one.")
	p.Steps = append(p.Steps, s.under("Only if brokers have lost partitions, and once all other brokers run:"))
}

// some returns the first names of a list.
func some(names []string) string {
	const listed = 10
	if len(names) > listed {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:listed], ", "), len(names)-listed)
	}
	return strings.Join(names, ", ")
}

// An empty log is not safe on a broker: Kafka may act on the leader's snapshot before it has the later records, and
// then sets aside the partitions of all topics that are newer than the snapshot.
const replaceLog = "move its " + metadata.LogDir + ", if it has one, out of the log directories, and put a copy of COPY/" + metadata.LogDir + " in its place."

// combinedSteps returns the steps for a broker that was a controller too, and is not a new voter. Its log is always
// replaced, since it is a voter in its old one (combined-node-as-broker in spec/designs/recovery).
func (p *planner) combinedSteps(id int32) string {
	var s nodeSteps
	p.savePartitions(&s, id, delayBroker)
	if !p.dynamic() {
		s.add("Set process.roles=broker, and remove the controller listener from listeners and advertised.listeners. Keep controller.listener.names. " +
			"Kafka refuses the controller role on a node that is not a static voter; to keep the role, make this node one of the new voters instead.")
	}
	s.add("%s", p.setVoters())
	p.formatIfNew(&s)
	s.add("Replace its metadata log: " + replaceLog)
	s.add("Start it.")
	if p.dynamic() {
		s.add("It keeps its process.roles, and follows as an observer. %s", addController)
	}
	return s.under(combinedTitle+": it is no longer a voter.", id)
}

const addController = "To make it a voter again, run kraftd quorum add-controller -bootstrap-controller HOST:PORT -command-config FILE"

func (p *planner) brokerSteps(id int32) string {
	var s nodeSteps
	p.savePartitions(&s, id, delayBroker)
	s.add("%s", p.setVoters())
	state, contained := p.brokerCopy(id)
	if contained {
		s.add("Only if it has run since that copy was made, " + replaceLog)
	} else {
		s.add("Replace its metadata log: " + replaceLog)
	}
	s.add("Start it.")
	return s.under("Broker %d: %s.", id, state)
}

// brokerCopy describes a broker's copy of the log, and reports whether the result contains it.
func (p *planner) brokerCopy(id int32) (state string, contained bool) {
	state = "its copy was not compared. It may have records that the result lacks, so consider adding it to -from"
	for _, r := range p.replicas {
		switch {
		case r.meta.NodeID != id:
		case len(r.damage) > 0:
			return "its copy is damaged", false
		case !p.chosen.history.contains(r.history.end()):
			return "its copy is ahead of the result", false
		case r.history.end().end > 0: // a log directory of a broker may have partitions only
			state, contained = "the result contains its copy "+r.dir, true
		}
	}
	return state, contained
}

func (p *planner) controllerSteps(id int32) string {
	var s nodeSteps
	if !p.dynamic() || slices.Contains(p.DropControllers, id) {
		s.add("Leave it stopped, and make sure that nothing restarts it.")
	} else {
		s.add("Keep its old directory, and give it a new, empty one.")
		s.add("%s", p.setVoters())
		s.add("Run %s", p.formatCommand())
		s.add("Start it.")
		s.add(addController)
	}
	return s.under(controllerTitle+": it is not a voter of the new quorum.", id)
}
