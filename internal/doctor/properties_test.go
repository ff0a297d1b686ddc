package doctor

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// scene holds the logs of a cluster, by node. It begins with the controllers 1 to 3 and the brokers 4 and 5, which
// work, and ends at second 100.
type scene map[int][]string

func (s scene) at(second, node int, format string, args ...any) {
	text := strings.ReplaceAll(fmt.Sprintf(format, args...), "#", fmt.Sprint(node))
	s[node] = append(s[node], fmt.Sprintf("[2026-01-02 03:%02d:%02d,000] %s", second/60, second%60, text))
}

// repeat logs a line every two seconds.
func (s scene) repeat(from, to, node int, text string) {
	for second := from; second <= to; second += 2 {
		s.at(second, node, "%s", text)
	}
}

func (s scene) start(second, node int, voters string) {
	s.at(second, node, "INFO [SharedServer id=#] Starting SharedServer")
	if node == 1 {
		s.at(second, node, "INFO [RaftManager id=#] Completed transition to Leader(localId=1, epoch=1) from Unattached(epoch=0, voters=[%s])", voters)
	}
	role := map[bool]string{true: "Leader(localId=1, epoch=1, ", false: "FollowerState(fetchTimeoutMs=2000, epoch=1, leader=1, "}[node == 1]
	s.at(second, node, "INFO [RaftManager id=#] Completed transition to %svoters=[%s]) from Unattached(epoch=1)", role, voters)
	if node <= 3 {
		s.at(second, node, "INFO [QuorumController id=#] Replayed a FeatureLevelRecord")
	} else {
		s.at(second, node, "INFO [RaftManager id=#] High watermark set to Optional[LogOffsetMetadata(offset=5)] for the first time for epoch 1")
	}
}

func (s scene) startBroker(second, node int, voters, setting string) {
	s.start(second, node, voters)
	s.at(second, node, "INFO KafkaConfig values: \n\tbroker.session.timeout.ms = 9000\n\t%s\n (kafka.server.KafkaConfig)", setting)
	s.at(second+1, node, "INFO [BrokerLifecycleManager id=#] The broker has been unfenced. Transitioning from RECOVERY to RUNNING.")
	s.at(second+1, node, "INFO [KafkaRaftServer nodeId=#] Kafka Server started")
}

// orphanedIndex restarts broker 4, which finds an index without a segment, and then leads that partition.
func (s scene) orphanedIndex(logStart int) {
	s.start(8, 4, "1, 2, 3")
	s.at(9, 4, "WARN [LogLoader partition=t-0, dir=/b] Found an orphaned index file /b/t-0/00000000000000000000.index, with no corresponding log file.")
	s.at(9, 4, "INFO Completed load of Log(dir=/b/t-0, topic=t, partition=0, logStartOffset=%d, logEndOffset=%[1]d) with 1 segments", logStart)
	s.at(10, 4, "INFO [Broker id=#] Leader t-0 with topic id Some(a) starts at leader epoch 2 from offset %d with partition epoch 3", logStart)
}

const replayed = "INFO [QuorumController id=#] Replayed "

// moves creates a partition on broker 4, and changes its assignment.
func (s scene) moves(changes ...string) {
	s.at(10, 1, replayed+"PartitionRecord for new partition t-0 with topic ID abc and PartitionRegistration(replicas=[4], removingReplicas=[], addingReplicas=[]).")
	for i, change := range changes {
		s.at(20+i, 1, replayed+"partition assignment change PartitionChangeRecord(partitionId=0, topicId=abc, replicas=[5, 4], %s) for topic t", change)
	}
}

func newScene(voters string) scene {
	s := scene{}
	for node := range strings.Count(voters, ",") + 1 {
		s.start(0, node+1, voters)
	}
	for node := 4; node <= 5; node++ {
		s.startBroker(1, node, voters, "advertised.listeners = PLAINTEXT://b#:9092")
	}
	s.at(100, 5, "INFO [BrokerServer id=#] The last line")
	return s
}

func (s scene) files() map[string]string {
	files := map[string]string{}
	for node, lines := range s {
		slices.SortStableFunc(lines, func(a, b string) int { return strings.Compare(a[:20], b[:20]) })
		files[fmt.Sprintf("%d.log", node)] = strings.Join(lines, "\n")
	}
	return files
}

func (s scene) examine(t *testing.T) *Report { return examine(t, s.files()) }

// expect checks the outcome with the nodes at fault, and that a property does not hold unless its name is empty.
func expect(t *testing.T, r *Report, want, property string) {
	t.Helper()
	got, text := outcome(t, r)
	if len(r.Findings) > 0 {
		got += fmt.Sprint(" ", r.Findings[0].Nodes)
	}
	assert.Equal(t, want, got, text)
	if i := slices.IndexFunc(r.Properties, func(p Property) bool { return p.Name == property }); property != "" {
		require.GreaterOrEqual(t, i, 0, text)
		assert.NotEqual(t, Holds, r.Properties[i].Status, text)
	}
}

// listens logs a voter's set of voters, and its own listener.
func (s scene) listens(node int, listener string) {
	const voter = "%[1]d=VoterNode(voterKey=ReplicaKey(id=%[1]d, directoryId=<undefined>), listeners=Endpoints(endpoints={ListenerName(C)=%[2]s/<unresolved>:9093}))"
	s.at(1, node, "INFO [RaftManager id=#] Starting voters are VoterSet(voters={%s, %s, %s})", fmt.Sprintf(voter, 1, "10.0.0.1"), fmt.Sprintf(voter, 2, "10.0.0.2"), fmt.Sprintf(voter, 3, "10.0.0.3"))
	s.at(1, node, "INFO Awaiting socket connections on %s. (kafka.network.DataPlaneAcceptor)", listener)
}

// leads makes a voter the leader of an epoch, and the others its followers.
func (s scene) leads(second, leader, epoch int) {
	for node := 1; node <= 3; node++ {
		role := map[bool]string{true: "Leader(localId=%d, epoch=%d)", false: "FollowerState(leader=%d, epoch=%d)"}[node == leader]
		s.at(second, node, "INFO [RaftManager id=#] Completed transition to "+role+" from Unattached(epoch=%[2]d)", leader, epoch)
	}
}

const (
	fenceBroker4 = "INFO [QuorumController id=#] Fencing broker 4 at epoch 7 because its session has timed out."
	missesNode1  = "WARN [RaftManager id=#] Connection to node 1 (c1/10.0.0.1:9093) could not be established. Node may not be available."
	missesBroker = "WARN [ReplicaFetcher replicaId=5, leaderId=4, fetcherId=0] Connection to node 4 (b4/10.0.0.4:9092) could not be established."
	unnamed      = "INFO [BrokerMetadataPublisher id=#] The topicId does not exist in Log(dir=/b/t-0, topic=t), treat it as a stray log."
	newError     = "ERROR [BrokerServer id=#] Something new\njava.lang.IllegalStateException: the disk is on fire"
)

func TestProperties(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	for name, c := range map[string]struct {
		change func(s scene)
		// want is the outcome and the nodes at fault, and property is one that must not hold.
		want, property string
	}{
		"healthy":             {func(scene) {}, "healthy", ""},
		"one side of a split": {func(s scene) { delete(s, 3) }, "unknown", "voters-follow"},
		"no log of a broker": {func(s scene) {
			delete(s, 4)
			s.at(3, 1, "INFO [QuorumController id=#] The request from broker 4 to unfence has been granted")
		}, "unknown", "brokers-reachable"},
		"a voter of an earlier epoch": {func(s scene) {
			s.at(9, 3, "INFO [RaftManager id=#] Completed transition to FollowerState(epoch=0, leader=2) from Unattached(epoch=0)")
		}, "unknown", "voters-follow"},
		"a frozen broker":              {func(s scene) { s.at(60, 1, fenceBroker4) }, "node-down [4]", "nodes-up"},
		"a stopped broker":             {func(s scene) { s.at(60, 4, "INFO Terminating process due to signal SIGTERM") }, "node-down [4]", "nodes-up"},
		"a broker that is cut off":     {func(s scene) { s.repeat(50, 100, 4, missesNode1); s.at(60, 1, fenceBroker4) }, "unreachable [4]", "brokers-unfenced"},
		"a listener that is cut off":   {func(s scene) { s.repeat(50, 100, 5, missesBroker) }, "unreachable [4]", "brokers-reachable"},
		"a fetch that has just failed": {func(s scene) { s.at(100, 5, missesBroker) }, "unknown", "brokers-reachable"},
		"a leader without committed records": {func(s scene) {
			s.at(60, 4, "ERROR Encountered fatal fault: Unexpected error in raft IO thread\norg.apache.kafka.common.KafkaException: The leader requested truncation to offset 0, which is below the current high watermark 39")
		}, "lost-records [1]", "copies"},
		"a link that has healed": {func(s scene) { s.repeat(20, 60, 5, missesBroker) }, "healthy", ""},
		"a changed listener": {func(s scene) {
			s.startBroker(40, 4, "1, 2, 3", "advertised.listeners = PLAINTEXT://localhost:9092")
			s.repeat(50, 100, 5, missesBroker)
		}, "configuration [4]", "brokers-reachable"},
		"errors since a changed setting": {func(s scene) {
			s.startBroker(40, 4, "1, 2, 3", "advertised.listeners = PLAINTEXT://localhost:9092")
			s.repeat(50, 100, 4, newError)
		}, "unknown", "brokers-reachable"},
		"slow heartbeats": {func(s scene) {
			s.startBroker(10, 4, "1, 2, 3", "broker.heartbeat.interval.ms = 20000")
			for second := 20; second < 90; second += 20 {
				s.at(second, 1, fenceBroker4)
				s.at(second+11, 1, "INFO [QuorumController id=#] The request from broker 4 to unfence has been granted")
			}
		}, "configuration [4]", "brokers-unfenced"},
		"killed again and again": {func(s scene) {
			for second := 20; second <= 80; second += 30 {
				s.startBroker(second, 4, "1, 2, 3", "a = b")
			}
		}, "node-down [4]", "nodes-up"},
		"a voter returns after a pre-vote": {func(s scene) {
			s.at(20, 2, "INFO [RaftManager id=#] Completed transition to ProspectiveState(epoch=1) from FollowerState(epoch=1, leader=1)")
			s.at(21, 2, "INFO [RaftManager id=#] Completed transition to FollowerState(epoch=1, leader=1) from ProspectiveState(epoch=1)")
			s.at(90, 2, "INFO [QuorumController id=#] Replayed a record")
		}, "healthy", ""},
		"a failed directory": {func(s scene) { s.at(9, 4, "WARN Stopping serving logs in dir /b (kafka.log.LogManager)") }, "failed-directory [4]", "disks"},
		"a directory after a restart": {func(s scene) {
			s.at(9, 4, "WARN Stopping serving logs in dir /b (kafka.log.LogManager)")
			s.startBroker(40, 4, "1, 2, 3", "a = b")
		}, "healthy", ""},
		"an emptied partition": {func(s scene) {
			s.start(8, 4, "1, 2, 3")
			s.at(9, 4, "INFO Created log for partition t-0 in /b/t-0 with properties {} (kafka.log.LogManager)")
			s.at(10, 4, "INFO [Broker id=#] Leader t-0 with topic id Some(a) starts at leader epoch 2 from offset 0 with partition epoch 3")
		}, "lost-partition [4]", "disks"},
		"a cut log that is led in an old epoch first": {func(s scene) {
			s.start(8, 4, "1, 2, 3")
			s.at(9, 4, "WARN [LogLoader partition=t-0, dir=/b] Corruption found in segment 0, truncating to offset 0")
			s.at(10, 4, "INFO [Broker id=#] Leader t-0 with topic id Some(a) starts at leader epoch 0 from offset 0")
			s.at(14, 4, "INFO [Broker id=#] Leader t-0 with topic id Some(a) starts at leader epoch 2 from offset 0")
		}, "lost-partition [4]", "disks"},
		"a removed segment": {func(s scene) { s.orphanedIndex(0) }, "lost-partition [4]", "disks"},
		"an index that retention left": {func(s scene) {
			s.orphanedIndex(70)
			s.at(11, 4, "INFO [KafkaRaftServer nodeId=#] Kafka Server started")
		}, "healthy", ""},
		"one rejected setting": {func(s scene) {
			s.at(95, 1, "ERROR [ControllerApis nodeId=#] Unexpected error\norg.apache.kafka.common.config.ConfigException: Invalid value x for configuration retention.ms")
		}, "healthy", ""},
		"errors that have passed": {func(s scene) { s.repeat(20, 60, 4, newError) }, "healthy", ""},
		"errors that continue":    {func(s scene) { s.repeat(60, 100, 4, newError) }, "unknown", "errors"},
		"a thread that died": {func(s scene) {
			s.at(60, 4, "ERROR Uncaught exception in thread 'cleaner': (org.apache.kafka.common.utils.KafkaThread)")
		}, "unknown", "errors"},
		"an error of a fenced broker": {func(s scene) {
			s.repeat(50, 100, 4, newError)
			s.at(60, 1, fenceBroker4)
		}, "broker-fenced [4]", "brokers-unfenced"},
		"a fenced broker states why": {func(s scene) {
			s.repeat(50, 100, 4, "ERROR [BrokerServer id=#] Something new\njava.io.IOException: Too many open files")
			s.at(60, 1, fenceBroker4)
		}, "stated-error [4]", "brokers-unfenced"},
		"the words of an error prove nothing": {func(s scene) {
			s.repeat(50, 100, 4, "ERROR [BrokerServer id=#] Something new\njava.io.IOException: The listener must have a tag")
			s.at(60, 1, fenceBroker4)
		}, "broker-fenced [4]", "brokers-unfenced"},
		"the JVM refuses the next start": {func(s scene) {
			s.at(60, 4, "INFO Terminating process due to signal SIGTERM\n"+
				"Error occurred during initialization of VM\nCould not reserve enough space for object heap")
			s.at(61, 1, fenceBroker4)
		}, "stated-error [4]", "nodes-up"},
		"one line of a voter": {func(s scene) { s[3] = s[3][1:2] }, "unknown", "nodes-up"},
		"a slow start after a shutdown": {func(s scene) {
			s.at(60, 4, "INFO Terminating process due to signal SIGTERM")
			s.at(66, 1, fenceBroker4)
			s.at(99, 4, "INFO Registered `kafka:type=kafka.Log4jController` MBean")
		}, "unknown", "brokers-unfenced"},
		"a setting that Kafka rejects in its own words": {func(s scene) {
			s.at(60, 2, "ERROR Exiting Kafka due to fatal exception\njava.lang.IllegalArgumentException: Too low\n\tat kafka.server.KafkaConfig.<init>(KafkaConfig.scala:1)")
		}, "configuration [2]", "nodes-up"},
		"a fatal line that names no changed setting": {func(s scene) {
			s.startBroker(40, 4, "1, 2, 3", "broker.session.timeout.ms = 9001")
			s.at(60, 4, "ERROR Encountered fatal fault: caught exception\njava.lang.OutOfMemoryError: Java heap space")
		}, "out-of-memory [4]", "nodes-up"},
		"a start with another setting hangs": {func(s scene) {
			s.start(40, 4, "1, 2, 3")
			s.at(40, 4, "INFO KafkaConfig values: \n\tbroker.session.timeout.ms = 1\n")
			s.at(60, 1, fenceBroker4)
		}, "node-down [4]", "nodes-up"},
		"a fatal line that names a changed setting": {func(s scene) {
			s.startBroker(40, 4, "1, 2, 3", "broker.session.timeout.ms = 9001")
			s.at(60, 4, "ERROR Encountered fatal fault: caught exception\njava.lang.IllegalStateException: broker.session.timeout.ms is odd")
		}, "configuration [4]", "nodes-up"},
		"two brokers at one address": {func(s scene) {
			for id := 4; id <= 5; id++ {
				s.at(2, 1, replayed+"initial RegisterBrokerRecord for broker %d: RegisterBrokerRecord(brokerId=%[1]d, endPoints=[BrokerEndpoint(name='P', host='b', port=9092)], fenced=false)", id)
			}
		}, "configuration [4 5]", "broker-addresses"},
		"no message fits": {func(s scene) {
			s.at(50, 1, replayed+"ConfigRecord for ConfigResource(type=BROKER, name='') which set configuration message.max.bytes to 10")
		}, "configuration []", "message-size"},
		"a controller exits while no message fits": {func(s scene) {
			s.startBroker(40, 4, "1, 2, 3", "message.max.bytes = 1")
			s.at(60, 2, "ERROR Encountered fatal fault: caught exception\njava.io.IOException: Too many open files")
		}, "fatal-fault [2]", "message-size"},
		"a controller exits without a reason while no message fits": {func(s scene) {
			s.startBroker(40, 4, "1, 2, 3", "message.max.bytes = 1")
			s.at(60, 2, "ERROR Encountered fatal fault: caught exception\njava.lang.NullPointerException")
		}, "unexplained [2]", "message-size"},
		"one setting stops a node, and another all messages": {func(s scene) {
			s.startBroker(40, 5, "1, 2, 3", "message.max.bytes = 1")
			s.startBroker(40, 4, "1, 2, 3", "advertised.listeners = PLAINTEXT://localhost:9092")
			s.repeat(50, 100, 5, missesBroker)
		}, "configuration [4]", "message-size"},
		"a controller and a broker exit": {func(s scene) {
			s.at(60, 4, "ERROR Encountered fatal fault: caught exception\njava.io.IOException: No space left on device")
			s.at(60, 2, "ERROR Encountered fatal fault: caught exception\njava.lang.OutOfMemoryError: Java heap space")
		}, "out-of-memory [2]", "nodes-up"},
		"no message fits on one broker": {func(s scene) {
			s.startBroker(40, 4, "1, 2, 3", "message.max.bytes = 1")
		}, "configuration [4]", "message-size"},
		"a static limit that is overridden": {func(s scene) {
			s.startBroker(40, 4, "1, 2, 3", "message.max.bytes = 1")
			s.at(50, 1, replayed+"ConfigRecord for ConfigResource(type=BROKER, name='') which set configuration message.max.bytes to 1000")
		}, "healthy", ""},
		"a restart within the old session": {func(s scene) {
			s.at(95, 4, "INFO Terminating process due to signal SIGTERM")
			s.at(95, 4, "INFO [BrokerServer id=#] Transition from STARTED to SHUTTING_DOWN")
			s.at(95, 1, replayed+"FenceBrokerRecord modifying the registration for broker 4")
			s.start(97, 4, "1, 2, 3")
			s.repeat(98, 100, 4, "INFO [BrokerLifecycleManager id=#] Unable to register broker 4 because the controller returned error DUPLICATE_BROKER_REGISTRATION")
		}, "unknown", "brokers-unfenced"},
		"a deposed leader fences a broker": {func(s scene) {
			s.at(0, 1, "INFO [QuorumController id=#] Becoming the active controller at epoch 1, next write offset 1.")
			s.leads(50, 2, 2)
			s.at(52, 1, fenceBroker4)
		}, "unknown", "brokers-unfenced"},
		"a limit that was removed": {func(s scene) {
			s.at(50, 1, replayed+"ConfigRecord for ConfigResource(type=TOPIC, name='t') which set configuration max.message.bytes to 10")
			s.at(51, 1, replayed+"ConfigRecord for ConfigResource(type=TOPIC, name='t') which removed configuration max.message.bytes")
		}, "healthy", ""},
		"a reassignment": {func(s scene) { s.moves("addingReplicas=[5], removingReplicas=[4]") }, "healthy", ""},
		"a reassignment that is taken back": {func(s scene) {
			s.moves("addingReplicas=[5], removingReplicas=[4]", "addingReplicas=null, removingReplicas=[5]")
		}, "moved-back [5]", "partitions"},
		"a broker with a replica is unregistered": {func(s scene) {
			s.moves()
			s.at(60, 1, replayed+"UnregisterBrokerRecord(brokerId=4, brokerEpoch=7)")
		}, "broker-unregistered [4]", "brokers-unfenced"},
		"one kill and two signals": {func(s scene) {
			s.startBroker(40, 4, "1, 2, 3", "")
			for _, second := range []int{50, 60} {
				s.at(second, 4, "INFO Terminating process due to signal SIGTERM")
				s.startBroker(second+1, 4, "1, 2, 3", "")
			}
		}, "healthy", ""},
		"a short session on the leader": {func(s scene) {
			s.at(0, 1, "INFO KafkaConfig values: \n\tbroker.session.timeout.ms = 90\n")
			s.startBroker(10, 4, "1, 2, 3", "broker.heartbeat.interval.ms = 2000")
			s.repeat(20, 100, 1, fenceBroker4)
			s.at(100, 4, "INFO [BrokerServer id=#] Still running")
		}, "configuration [1]", "brokers-unfenced"},
		"a voter has moved": {func(s scene) {
			s.listens(2, "10.0.0.2:9999")
			s.repeat(50, 100, 1, strings.ReplaceAll(missesNode1, "node 1 (c1/10.0.0.1", "node 2 (/10.0.0.2"))
			s.at(100, 2, "INFO [ControllerServer id=#] Still running")
		}, "address-moved [2]", "voters-follow"},
		"one voter has the wrong address of another": {func(s scene) {
			s.listens(2, "10.0.0.2:9093")
			s.repeat(50, 100, 1, strings.ReplaceAll(missesNode1, "node 1 (c1/10.0.0.1", "node 2 (/10.0.0.9"))
			s.at(100, 2, "INFO [ControllerServer id=#] Still running")
		}, "address-moved [1]", "voters-follow"},
		"a voter that starts slowly": {func(s scene) {
			s.repeat(50, 100, 1, strings.ReplaceAll(missesNode1, "node 1", "node 2"))
			s.at(80, 2, "INFO [SharedServer id=#] Starting SharedServer")
			s.at(99, 2, "INFO [QuorumController id=#] Replayed a record")
		}, "unknown", "nodes-up"},
		"a proxy closes each connection": {func(s scene) {
			s.repeat(50, 100, 4, "INFO [RaftManager id=#] Node 1 disconnected.")
			s.at(60, 1, fenceBroker4)
		}, "unreachable [4]", "brokers-unfenced"},
		"an election storm": {func(s scene) {
			for i := range 4 {
				s.leads(60+12*i, 2-i%2, 2+i)
			}
		}, "election-storm [2]", "leader"},
		"a storm that has passed": {func(s scene) {
			for i := range 4 {
				s.leads(10+5*i, 2-i%2, 2+i)
			}
		}, "healthy", ""},
		"a partition without a topic id": {func(s scene) { s.at(9, 4, unnamed) }, "stray-partition [4]", "disks"},
		"such a partition is fetched again": {func(s scene) {
			s.at(9, 4, unnamed)
			s.at(10, 4, "INFO [Broker id=#] Follower t-0 starts at leader epoch 0 from offset 0. Current leader is 5.")
		}, "healthy", ""},
		"a migration that waits": {func(s scene) {
			s.at(90, 1, "INFO [KRaftMigrationDriver id=#] Still waiting for ZK brokers [4] to register with KRaft.")
		}, "migration []", "migration"},
		"a migration that continues": {func(s scene) {
			s.at(80, 1, "INFO [KRaftMigrationDriver id=#] Still waiting for ZK brokers [4] to register with KRaft.")
			s.at(90, 1, "INFO [KRaftMigrationDriver id=#] Starting ZK migration")
		}, "healthy", ""},
		"a file that cannot be parsed": {func(s scene) {
			s.at(60, 4, "ERROR Exiting Kafka due to fatal exception\njava.io.IOException: Malformed line in a new file\n\tat a.PartitionMetadataReadBuffer.read(A.java:1)\n"+
				"Caused by: java.lang.NumberFormatException: For input string: x")
		}, "damaged-file [4]", "nodes-up"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene("1, 2, 3")
			c.change(s)
			expect(t, s.examine(t), c.want, c.property)
		})
	}
}

func TestEmptiedVoter(t *testing.T) {
	s := newScene("1")
	s.at(50, 1, "INFO [SharedServer id=#] Starting SharedServer")
	s.at(51, 1, "INFO [RaftManager id=#] Completed transition to UnattachedState(epoch=0, voters=[]) from null")
	s.at(100, 1, "INFO [ControllerServer id=#] Still running")
	expect(t, s.examine(t), "lost-records [1]", "copies")
}

// TestLatestVoters checks that a node which missed a voter change does not decide the voters by logging last.
func TestLatestVoters(t *testing.T) {
	s := newScene("1, 2, 3")
	voter := func(id int) string {
		return fmt.Sprintf("%[1]d=VoterNode(voterKey=ReplicaKey(id=%[1]d, directoryId=a))", id)
	}
	s.at(10, 1, "INFO [RaftManager id=#] Latest set of voters is VoterSet(voters={%s, %s}) at offset 9", voter(1), voter(2))
	s.at(20, 3, "INFO [RaftManager id=#] Completed transition to FollowerState(epoch=1, leader=1, voters=[1, 2, 3]) from Unattached(epoch=1)")
	assert.Contains(t, s.examine(t).History(), "Voters: nodes 1 and 2.")
}

func TestPage(t *testing.T) {
	s := newScene("1")
	s.repeat(50, 100, 5, missesNode1)
	for second := 10; second < 50; second += 12 {
		s.at(second, 5, "ERROR [BrokerServer id=#] Request %d failed with `<b>`", second)
	}
	r := s.examine(t)
	var b strings.Builder
	require.NoError(t, r.WriteHTML(&b))
	page := b.String()
	assert.Contains(t, page, `<rect class="none" x="580.0" y="0" width="500.0"`, "the only voter is gone for the second half")
	assert.Contains(t, page, ">broker 4</text>")
	assert.Contains(t, page, "and 3 more like it")
	assert.Contains(t, page, "<code>kraftd recover</code>")
	assert.NotContains(t, page, "`<b>")
	times := regexp.MustCompile(`<td>2026[^<]*`).FindAllString(page, -1)
	assert.Greater(t, len(times), 3)
	assert.True(t, slices.IsSorted(times), times)
}
