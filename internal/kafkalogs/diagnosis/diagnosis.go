// Package diagnosis defines the causes of cluster failure that quorate recognizes, the Kafka and kraftd messages
// that indicate each cause, and the advice for it.
package diagnosis

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Cause identifies a kind of problem. Its values appear in JSON.
type Cause string

// Causes. The table below orders and explains them.
const (
	DiskFull        Cause = "disk-full"
	Permissions     Cause = "permissions"
	OldRelease      Cause = "old-release"
	NoDescriptors   Cause = "out-of-descriptors"
	SlowDisk        Cause = "slow-disk"
	DuplicateVoter  Cause = "duplicate-voter"
	CannotConnect   Cause = "cannot-connect"
	DamagedState    Cause = "damaged-quorum-state"
	DamagedSnapshot Cause = "damaged-snapshot"
	DamagedSegment  Cause = "damaged-segment"
	DamagedFile     Cause = "damaged-file"
	NotFormatted    Cause = "not-formatted"
	NodeID          Cause = "node-id"
	InUse           Cause = "in-use"
	OutOfMemory     Cause = "out-of-memory"
	Configuration   Cause = "configuration"
	ClusterID       Cause = "cluster-id"
	Authentication  Cause = "authentication"
	Authorization   Cause = "authorization"
	DirectoryID     Cause = "directory-id"
	VotersDiffer    Cause = "voters-differ"
	LostRecords     Cause = "lost-records"
	OtherHistory    Cause = "other-history"
	NoVoters        Cause = "no-voters"
	AddressMoved    Cause = "address-moved"
	DuplicateBroker Cause = "duplicate-broker-id"
	UnknownHost     Cause = "unknown-host"
	FatalFault      Cause = "fatal-fault"
	NewVoter        Cause = "new-voter"
	LostMajority    Cause = "lost-majority"
	ElectionStorm   Cause = "election-storm"
	Unreachable     Cause = "unreachable"
	DepartedNode    Cause = "departed-node"
	BrokenRule      Cause = "broken-rule"
	Offline         Cause = "offline-partitions"
	NodeDown        Cause = "node-down"
	BrokerFenced    Cause = "broker-fenced"
	FailedDirectory Cause = "failed-directory"
	StrayPartition  Cause = "stray-partition"
	LostPartition   Cause = "lost-partition"
	InternalTopic   Cause = "internal-topic"
	Migration       Cause = "migration"
	MinISR          Cause = "min-isr"
	StatesDiffer    Cause = "metadata-differs"
	Unregistered    Cause = "broker-unregistered"
	Certificate     Cause = "certificate"
	Placement       Cause = "placement"
	WrongNode       Cause = "wrong-node"
	BrokerStalled   Cause = "broker-stalled"
	// Unexplained is a failure of the quorum or of a node that has no visible reason, and that does more harm than the
	// other findings.
	Unexplained Cause = "unexplained"
	// StatedError is an error that no rule knows. The finding quotes it.
	StatedError Cause = "stated-error"
	// Transient marks errors that healthy nodes log during elections and restarts. It is never the cause of a
	// finding.
	Transient Cause = "transient"
)

const (
	describe = "kraftd quorum describe -status -bootstrap-controller HOST:PORT"
	timeline = "quorate kafka-log LOGS"
	compare  = "quorate metadata check DATA-DIRECTORIES-OF-ALL-NODES"
	replace  = "Delete nothing yet. kraftd repairs such files itself, once it and the other voters run (docs/repair.md). " +
		"If the other voters have intact copies and a leader, `kraftd recover` prints a plan to repair this copy from one of theirs. Otherwise it prints a plan to rebuild the quorum (docs/recovery.md)."
)

// AdviseOnPartition replaces the advice and the command of a [DamagedFile] by those for a file of a broker's partition.
func (f *Finding) AdviseOnPartition() {
	f.Advice = "The file belongs to a partition, and not to the metadata log. Delete nothing yet. If another broker leads that partition, " +
		"stop this one and move the partition's directory out of its log directory: it then fetches the messages again. Otherwise restore the file from a backup."
	f.Command = "kafka-topics.sh --bootstrap-server HOST:PORT --describe --unavailable-partitions"
}

type entry struct {
	cause Cause
	// problem is the predicate of a sentence whose subject is a node.
	problem, advice string
	// command only reads, or prints a plan. A change is described in advice, since the diagnosis may be wrong.
	command string
	// messages are substrings of log messages and exceptions that indicate the cause.
	messages []string
}

// table lists the causes in order: each cause comes before the causes that it can lead to.
var table = slices.Concat(localCauses, bugEntries(false), clusterCauses, bugEntries(true), lastCauses)

// localCauses lie in one node's machine, files or configuration.
var localCauses = []entry{
	{DiskFull, "cannot write because the disk is full", "Enlarge the volume or free space outside the log directories, then start the node. Do not delete metadata files.",
		"df -h DIR; df -i DIR", []string{"No space left on device", "no space left on device", "isk quota exceeded", "not enough space on the disk"}},
	{Permissions, "has no permission to read or write a file", "Check that the path is the intended one and that the volume is not read-only. " +
		"Then give the node's user access to that file, or to the node's own directories (in Kubernetes, set fsGroup). Leave the owners of system directories alone.",
		"ls -ld PATH DIR", []string{"AccessDeniedException", "ermission denied", "ead-only file system", "Could not read file ", "is not a readable log directory"}},
	{OldRelease, "does not support a version or feature that the cluster uses", "Start the node with the release and the feature settings that the other nodes have. Its data is intact: do not delete it.",
		"kafka-features.sh --bootstrap-controller HOST:PORT describe", []string{"No MetadataVersion with feature level", "but this controller only supports versions",
			"returned error UNSUPPORTED_VERSION", "because the broker does not support", "Unknown metadata id", "and this release supports up to"}},
	{NoDescriptors, "has run out of file descriptors", "Raise the process's limit of open files, or lower max.connections.", "grep 'open files' /proc/PID/limits", nil},
	{SlowDisk, "has a disk that is slow or hangs", "Check the volume and the kernel's log. The quorum has no spare voter meanwhile, so restart no other controller.",
		"iostat -x 1 5", nil},
	{DuplicateVoter, "gets the messages of one voter from two processes",
		"Stop the copy at once: a commit may rest on a process that no candidate asks for its vote. " +
			"Keep both directories until you know which is the original.",
		"grep duplicate-voter LOG", nil},
	{DamagedState, "cannot read its quorum-state file", "The file holds the node's vote, so do not simply delete it. " + replace,
		compare, []string{"Error while reading the Quorum status", "quorum-state: not JSON", "quorum-state: data_version"}},
	{DamagedSnapshot, "cannot load a damaged metadata snapshot", replace, compare, []string{".checkpoint is corrupt", "there is no snapshot"}},
	{DamagedSegment, "has a damaged metadata log segment", replace, compare, []string{".log is corrupt"}},
	{DamagedFile, "has a damaged file in a log directory", replace + " Restore a file outside the metadata log from a backup.",
		compare, []string{"Malformed line in checkpoint file"}},
	{NotFormatted, "has a log directory that is not formatted, or is not the intended one", "Check log.dirs and metadata.log.dir, and that the right volume is mounted. Format only a new disk, with the cluster's id, and never a majority of the voters.",
		"kafka-storage.sh info -c CONFIG", []string{"No readable meta.properties files found", "No `meta.properties` found", "is not formatted, as", "are not formatted",
			"is formatted to create a quorum", "now holds another directory"}},
	{NodeID, "has the log directory of another node id", "Correct node.id, or mount the node's own volume. Do not edit meta.properties.",
		"grep node.id CONFIG DIR/meta.properties", []string{"doesn't match previous node id", "InconsistentNodeIdException", "and the configuration has node.id"}},
	{InUse, "cannot start because another process is using its port or directory", "Stop the other process, or give this node its own port and directory.",
		"ss -ltnp", []string{"ddress already in use", "Failed to acquire lock on file"}},
	{Configuration, "has an invalid configuration", "Correct the setting that the message names.", "grep -n SETTING CONFIG", []string{"ConfigException", "ConfigurationException",
		"Missing required configuration", "No security protocol defined for listener", "Error creating broker listeners from", "entry in the JAAS configuration",
		"Failed to load SSL keystore", "Failed to load PEM SSL keystore", "does not appear to be a valid UUID", "controller.quorum.voters is not set on this controller",
		"Cannot assign requested address", ": Unresolved address"}},
	{OutOfMemory, "ran out of memory", "Compare -Xmx in KAFKA_HEAP_OPTS with the memory and process limits of the machine or container. If the stack trace has NetworkReceive, check that both sides of the connection use TLS or neither does.",
		"printenv KAFKA_HEAP_OPTS; free -m", []string{"java.lang.OutOfMemoryError"}},
	{Certificate, "has a certificate that has expired", "Renew or correct the certificate, and check the clocks. Until then restart no other node: " +
		"open connections still work, but new ones fail. kraftd reads a replaced keystore by itself (docs/security.md).",
		"openssl s_client -connect HOST:PORT -showcerts", nil},
	{FailedDirectory, "has taken a log directory offline", "Check the disk and its mount, and the error before the failure. The broker uses the directory again only after a restart.",
		"df -h DIR; ls -ld DIR", nil},
}

// clusterCauses involve several nodes, or are not known in more detail.
var clusterCauses = []entry{
	{ClusterID, "has a different cluster id than a peer or its own disk", ClusterIDAdvice("the node that differs from the others"),
		"grep cluster.id DIR/meta.properties", []string{"INCONSISTENT_CLUSTER_ID", "InconsistentClusterIdException", "Invalid cluster.id in", "is of cluster "}},
	{Authentication, "fails to authenticate with another node", "Give both ends the same security protocol on the controller listener, and certificates or SASL credentials that the other accepts.",
		"openssl s_client -connect HOST:PORT -CAfile CA.pem", []string{"failed authentication", "authentication error", "authentication exception", "AuthenticationException",
			"terminated during authentication", "SASL authentication failed", "TLS: tls:", "TLS: remote error", "remote error: tls:"}},
	{Authorization, "is not authorized by another node", "Add the principals of all controllers and brokers to super.users on every controller, and restart them. ACLs cannot help before there is a leader.",
		"grep super.users CONFIG", []string{"CLUSTER_AUTHORIZATION_FAILED", "ClusterAuthorizationException", "cluster authorization error", "AuthorizerNotReadyException"}},
	{DirectoryID, "has a different directory id than its entry in the voter set: its disk was replaced or reformatted",
		"Reattach the nodes' original disks. If a majority still has its disks, remove and re-add the other voters (docs/voters.md); if not, stop all controllers and run `kraftd recover`.",
		compare, []string{": the disk was replaced", "INVALID_VOTER_KEY"}},
	{VotersDiffer, "disagrees with other nodes about the voters",
		"Use the same controller.quorum.voters, or the same initial controllers, on every node. " +
			"If two groups have each had a leader, keep the one with your data (docs/doctor.md, \"More than one leader\").",
		"grep controller.quorum CONFIG", []string{"INCONSISTENT_VOTER_SET", "Configured voter set: "}},
	{OtherHistory, "and a peer have different records at the same offset and epoch",
		"Two clusters were created with one id, or voters were emptied or rolled back. Delete nothing yet: either side may have your data. " +
			"Compare the copies, stop the nodes of the other side, and replace their disks (docs/recovery.md).",
		compare, []string{"the logs have different records at the same offset and epoch"}},
	{LostRecords, "has records that the other voters have lost", "Stop the controllers and keep every copy. `kraftd recover` prints a plan and the data that each choice loses.",
		compare, []string{"most voters have lost their disks", "which is inconsistent with current leader", "below the current high watermark", "below the high watermark"}},
	{StatesDiffer, "has other metadata than its peers at the same offset", "Copy the metadata directories of all nodes, and keep that node from leading. " +
		"If most voters agree, stop it and replace its metadata log with a copy of the leader's (docs/recovery.md). Kafka's bug misjudged-fetch can cause this (docs/findings.md).",
		compare, nil},
	{NoVoters, "knows no voters", "If the cluster is new, format one controller with --standalone and add the others to it, or format all with the same --initial-controllers. " +
		"If it has ever held data, format nothing: check the volumes, or let `kraftd recover` print a plan from the brokers' copies.",
		"kafka-storage.sh info -c CONFIG", nil},
	{AddressMoved, "is no longer at its address in the voter set",
		"Restore the old addresses, or correct controller.quorum.voters on all nodes. A dynamic quorum keeps addresses in its log (docs/doctor.md, \"Voters that have moved\").",
		"grep -E 'listeners|controller.quorum' CONFIG", nil},
	{WrongNode, "is not the node that answers at its address",
		"Give each node an address that leads only to it: correct advertised.listeners, or the forwarded ports, load balancer or DNS names in front of the nodes. " +
			"Check this from where the clients run.", "grep listeners CONFIG", nil},
	{DuplicateBroker, "reports that a node.id is already registered, by another broker or by a process that has just crashed",
		"Stop one of the brokers or give it its own node.id, then elect leaders for offline partitions. After a crash, the error clears within broker.session.timeout.ms.",
		"kafka-broker-api-versions.sh --bootstrap-server HOST:PORT | grep id:", []string{"DUPLICATE_BROKER_REGISTRATION", "DuplicateBrokerRegistrationException"}},
	{UnknownHost, "cannot resolve a host name", "Start that node, or correct the name or the name service. A Kubernetes headless service needs publishNotReadyAddresses: true.",
		"getent hosts HOST", []string{"UnknownHostException", "no such host"}},
	{FatalFault, "exited with a fault", "No rule knows this fault: act on the quoted message, and read the lines before it. Delete no metadata to get past it.", timeline, nil},
	{NewVoter, "has a new disk, and does not vote before a leader has filled its log",
		"Start the voters that have their disks, and keep this one running. If they are no majority, format nothing more: `kraftd recover` prints a plan.",
		describe, []string{"this voter's disk is new, but the quorum is not"}},
	{LostMajority, "cannot reach a majority of the voters",
		"Start the missing voters. If they are running, check their addresses and the firewall. If their disks are lost, format nothing: `kraftd recover` prints a plan.",
		describe, []string{"must take part in an election"}},
	{Unregistered, "was unregistered while the cluster needs it", "Restart the broker with its data, so that it registers again. " +
		"To remove a broker, first reassign its partitions, then stop it, and then unregister it.",
		"kafka-topics.sh --bootstrap-server HOST:PORT --describe --under-replicated-partitions", nil},
	{NodeDown, "is not running", "Start the node, but not on an empty disk (docs/recovery.md). " +
		"If its process exists, it is frozen: look for long garbage collections, swapping or a stopped container. " +
		"If it was killed, the system journal or the pod's last state shows why.", "ss -ltnp", nil},
	{ElectionStorm, "sees elections time out although the voters are reachable",
		"Look for slow disks, long garbage collections and CPU limits, or raise controller.quorum.fetch.timeout.ms and controller.quorum.election.timeout.ms on all nodes. " +
			"With a longer fetch timeout, a silent leader is replaced later, " +
			"and a dead broker keeps its partitions for longer after a failover.",
		"iostat -x 1 10", nil},
	{BrokerStalled, "keeps its session, but does not keep up",
		"Check that broker's disks and the kernel's log, then its garbage collections and its connection to the leader. " +
			"It stays the leader of its partitions until it is stopped.", "iostat -x 1 5", nil},
	{CannotConnect, "leads, but cannot connect to the voters that fetch from it",
		"Check the voters' addresses, and this node's resolver and firewall. Until then, reads need a commit, and an election may fail.",
		"nc -vz HOST PORT", nil},
	{Unreachable, "cannot reach another node", "Start that node. If it is running, check its address and the firewall.", "nc -vz HOST PORT", nil},
	{Migration, "waits in the migration from ZooKeeper", "Restart every broker with zookeeper.metadata.migration.enable=true, controller.quorum.voters and controller.listener.names, " +
		"and enable the migration on every controller. Move partitions away from brokers that no longer exist.", "grep -E 'migration|controller.quorum|controller.listener' CONFIG", nil},
	{StrayPartition, "has a partition that the metadata does not assign to it", "Keep its directory, which still holds the messages. The partition does not show why it is here: " +
		"it may have been deleted or moved while the broker was away, or copied from another broker or cluster, or the metadata that was read may be incomplete. " +
		"To tell, compare the metadata logs of all nodes.", compare, nil},
	{LostPartition, "has lost the messages of a partition", "Check that the broker has the right volumes. If the partition's directory exists elsewhere, stop the broker before it accepts more writes, and keep that copy. " +
		"For a damaged segment, move the leadership to another replica.",
		"ls -l DIR", nil},
	{Placement, "cannot place the replicas of new topics", "Remove cordoned.log.dirs from enough brokers, start more brokers, or lower default.replication.factor.",
		"kafka-configs.sh --bootstrap-server HOST:PORT --describe --entity-type brokers", nil},
	{InternalTopic, "cannot create an internal topic", "Start as many brokers as the topic's replication factor, or lower offsets.topic.replication.factor, " +
		"transaction.state.log.replication.factor or share.coordinator.state.topic.replication.factor on all brokers.", "grep replication.factor CONFIG", nil},
	{DepartedNode, "cannot raise metadata.version because of a registered node",
		"If that node still exists, start it with the new release. If it is gone for good, unregister it; for a controller below metadata.version 4.4-IV2, this command names the remedy.",
		compare, nil},
	{StatedError, "reports an error", "No rule knows this error: act on the quoted message. The complete logs of all nodes would show whether it is the root cause.", timeline, nil},
	{BrokerFenced, "is fenced", "Check that the broker runs and reaches the active controller, and that broker.heartbeat.interval.ms is well below the controllers' broker.session.timeout.ms.",
		"grep -E 'broker.heartbeat|broker.session|controller.quorum' CONFIG", nil},
}

// lastCauses describe a state that most other causes can lead to.
var lastCauses = []entry{
	{BrokenRule, "wrote a record that breaks a rule", "Upgrade Kafka if a known bug is named, or report it with that part of the log (docs/doctor.md).", compare, nil},
	{Offline, "has partitions without a leader", "Start the brokers that the partitions are waiting for, " +
		"but only with their data: an empty one may be elected, and the other replicas then erase their messages. " +
		"If a disk is lost, first elect a surviving replica with an unclean election (docs/recovery.md).",
		"kafka-topics.sh --bootstrap-server HOST:PORT --describe --unavailable-partitions", nil},
	{MinISR, "refuses writes, because too few replicas are in sync", "Bring back the replicas that are out of sync. If the topic has fewer replicas than min.insync.replicas, add replicas or lower that setting.",
		"kafka-topics.sh --bootstrap-server HOST:PORT --describe --under-min-isr-partitions", []string{"NotEnoughReplicas"}},
	{Unexplained, "fails for no visible reason",
		"Run the doctor on the complete logs and configurations of all nodes. The findings below need not be the reason.", timeline, nil},
	{Transient, "", "", "", []string{"NotControllerException", "NOT_CONTROLLER", "channel manager timed out", "Graceful shutdown of RaftClient", "Graceful shutdown timed out",
		"Client was shutdown before response was read"}},
}

// ClusterIDAdvice returns the advice for a node whose cluster id differs from that of its peers.
func ClusterIDAdvice(node string) string {
	return "If " + node + " belongs to another cluster, correct its address or its volume. If it was only formatted with the wrong id and holds no data, format it again with the right one."
}

func (c Cause) rank() int {
	return slices.IndexFunc(table, func(e entry) bool { return e.cause == c })
}

// Named returns the cause with the given name, or "" if there is none.
func Named(name string) Cause {
	if Cause(name).rank() < 0 {
		return ""
	}
	return Cause(name)
}

// Problem returns the predicate of a sentence whose subject is the affected node.
func (c Cause) Problem() string { return table[c.rank()].problem }

// topicName matches a partition, or a name after the words by which Kafka introduces topics.
var topicName = regexp.MustCompile(`[\w.-]+-\d+\b|\b[Tt]opic(?:Name)?[ =]'?[\w.-]+|creation (?:request|failed) for (?:\w*[(\[][\w., -]+|[\w.-]+)`)

// WithoutTopics removes the names of topics from a message. A valid one may be spelled like an exception or an error code.
func WithoutTopics(message string) string {
	var b strings.Builder
	for {
		from := firstTopicWord(message)
		match := topicName.FindStringIndex(message[from:])
		if match == nil {
			return b.String() + message
		}
		b.WriteString(message[:from+match[0]])
		b.WriteString("…")
		message = message[from+match[1]:]
	}
}

// firstTopicWord returns the start of the first word in which topicName can match, or the end of s. The expression
// itself takes many times as long to pass the other words.
func firstTopicWord(s string) int {
	start := 0
	for i := range len(s) {
		switch c := s[i]; {
		case c == '-', c == 'o' && strings.HasPrefix(s[i:], "opic"), c == 'c' && strings.HasPrefix(s[i:], "creation "):
			return start
		case c != '.' && c != '_' && (c < '0' || c > '9') && (c|0x20 < 'a' || c|0x20 > 'z'):
			start = i + 1
		}
	}
	return len(s)
}

// Classify returns the cause that a Kafka or kraftd message indicates, or "".
func Classify(message string) Cause {
	if causeIn(message) == "" { // this is much faster than the search for topics
		return ""
	}
	return causeIn(WithoutTopics(message))
}

// indication is one of the messages of the table's entry with some rank.
type indication struct {
	text string
	rank int
}

// indications holds all messages by [pairOf] their start, so that one pass over a line finds them.
var indications = func() (index [1 << 10][]indication) {
	for rank, e := range table {
		for _, text := range e.messages {
			index[pairOf(text)] = append(index[pairOf(text)], indication{text, rank})
		}
	}
	return index
}()

// pairOf hashes the first two bytes of s.
func pairOf(s string) int { return int(s[0]&31)<<5 | int(s[1]&31) }

// causeIn returns the first cause of the table that a message indicates, or "".
func causeIn(message string) Cause {
	first := len(table)
	// Kafka also checks its invariants in this way.
	if _, requirement, found := strings.Cut(message, "requirement failed: "); found && setting.MatchString(requirement) {
		first = Configuration.rank()
	}
	for rest := message; len(rest) >= 2; rest = rest[1:] {
		for _, c := range indications[pairOf(rest)] {
			if c.rank < first && strings.HasPrefix(rest, c.text) {
				first = c.rank
			}
		}
	}
	if first == len(table) {
		return ""
	}
	return table[first].cause
}

// Finding is a problem that is still present at the end of the evidence.
type Finding struct {
	Cause Cause `json:"cause"`
	// Nodes are the nodes at fault, if they are known.
	Nodes []int32 `json:"nodes,omitempty"`
	// Summary states the cause in one sentence, without the final period.
	Summary  string     `json:"summary"`
	Evidence []Evidence `json:"evidence"`
	// Advice is the next step, and Command is the first command to run. It only reads, or prints a plan. Words in
	// capitals are placeholders for the user to fill in.
	Advice  string `json:"advice"`
	Command string `json:"command"`
	// Symptom is set if the finding says what does not work, but not why.
	Symptom bool `json:"symptom,omitempty"`
	Harm    Harm `json:"-"`
}

// Evidence is a log line, a position in a file, or the response of a node.
type Evidence struct {
	File string    `json:"file"`
	Line int64     `json:"line,omitempty"`
	At   time.Time `json:"at,omitzero"`
	Text string    `json:"text"`
}

// String returns the location and the text.
func (e Evidence) String() string {
	if e.Line > 0 {
		return fmt.Sprintf("%s:%d: %s", e.File, e.Line, e.Text)
	}
	return e.File + ": " + e.Text
}

// maxEvidence is the maximum number of pieces of evidence in a finding.
const maxEvidence = 6

// New returns a finding with the usual advice for its cause.
func New(cause Cause, summary string, evidence ...Evidence) Finding {
	e := &table[cause.rank()]
	evidence = slices.Compact(slices.Clone(evidence)) // one line may show several symptoms
	f := Finding{Cause: cause, Summary: summary, Evidence: evidence[:min(len(evidence), maxEvidence)], Advice: e.advice, Command: e.command}
	f.Symptom, f.Harm = cause.onlyState(), cause.harm()
	if cause.IsKafkaBug() {
		f.Summary += " (Kafka's bug " + string(cause) + ")"
		f.Advice += " See docs/findings.md."
	}
	return f
}

// Blame sets the nodes at fault. Negative ids stand for unknown nodes, and are dropped.
func (f *Finding) Blame(nodes ...int32) *Finding {
	f.Nodes = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(nodes))), func(id int32) bool { return id < 0 })
	return f
}

var shellSafe = regexp.MustCompile(`^[\w./:@][\w./:@=+,-]*$`)

// Fill replaces a placeholder in the command by values, quoted for a shell. It keeps the
// placeholder if there is no value, or if a value has characters that a terminal would not show as they are.
func (f *Finding) Fill(placeholder string, values ...string) {
	var words []string
	for _, v := range values {
		if v == "" {
			continue
		}
		if strings.ContainsFunc(v, func(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }) {
			return
		}
		if strings.HasPrefix(v, "-") {
			v = "./" + v
		}
		if !shellSafe.MatchString(v) {
			v = "'" + strings.ReplaceAll(v, "'", `'\''`) + "'"
		}
		words = append(words, v)
	}
	if len(words) == 0 {
		return
	}
	// Quoted text is skipped: an earlier value may contain the placeholder, and quotes within quotes cancel out.
	f.Command = regexp.MustCompile(`\\'|'[^']*'| `+regexp.QuoteMeta(placeholder)+`\b`).ReplaceAllStringFunc(f.Command, func(match string) string {
		if match[0] != ' ' {
			return match
		}
		return " " + strings.Join(words, " ")
	})
}

// Merge sorts findings with the likely root cause first, and merges findings that have the same cause.
func Merge(all []Finding) []Finding {
	slices.SortStableFunc(all, func(a, b Finding) int { return cmp.Compare(a.Cause.rank(), b.Cause.rank()) })
	merged := []Finding{}
	for _, f := range all {
		// After these, the advice is to stop all controllers, which then cannot describe the quorum.
		if c := all[0].Cause; f.Command == describe && (c == SplitBrain || c == LostCommit || c == LostRecords || c == RemovalDeadlock) {
			f.Command = compare
		}
		if n := len(merged); n > 0 && merged[n-1].Cause == f.Cause {
			e := slices.Concat(merged[n-1].Evidence, f.Evidence)
			merged[n-1].Evidence = e[:min(len(e), maxEvidence)]
			merged[n-1].Blame(slices.Concat(merged[n-1].Nodes, f.Nodes)...)
		} else {
			merged = append(merged, f)
		}
	}
	return merged
}

// Nodes formats a list of node ids, such as "nodes 1, 2 and 3".
func Nodes(ids ...int32) string {
	var words []string
	for _, id := range ids {
		if id >= 0 {
			words = append(words, fmt.Sprint(id))
		}
	}
	switch n := len(words); n {
	case 0:
		return "a node"
	case 1:
		return "node " + words[0]
	default:
		return "nodes " + strings.Join(words[:n-1], ", ") + " and " + words[n-1]
	}
}

// The problem and the advice for a node that reports [StatesDiffer]. Both ends of a comparison do, and either may be wrong.
const (
	ReportsDifference = "reports that its metadata differs from a peer's at the same offset"
	CompareCopies     = "Change nothing yet. Copy the metadata directories of all voters, and run the doctor on them to see which one differs."
)
