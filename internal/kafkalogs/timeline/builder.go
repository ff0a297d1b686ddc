package timeline

// This file collects the facts about the quorum from the entries of all logs.

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// fact is the information about the quorum in one log line, or in several lines that repeat the same message.
type fact struct {
	when, last        int64 // times of the first and the last line
	node, peer, epoch int32
	kind              Kind
	text, exception   string
	address           string // the peer's address
	cause             diagnosis.Cause
	count             int
	file              string
	line              int64
	// now and before are the node's state after and before a transition.
	now, before view
	next        int64 // time of the node's next transition, or of the end of the logs
	yes         bool  // a vote was granted
	stored      bool  // a process read the state from its disk
	second      bool  // logged by the controller, which learns the state from its replica
	undated     bool  // the times are used only for ordering
	fatal       bool  // the error ends the process
	open        bool  // logged once, and holds until a later line ends it
	impaired    bool  // holds until the node logs its end, or restarts
	floor       bool  // the impairment is a floor, which a process logs before its start
	handshake   bool  // a handshake has just failed
	ongoing     bool  // still holds at the end of the logs
	// log is what the line shows of the node's log and voter set, or nil.
	log *logFact
}

// view is a node's role and the leader that it knows.
type view struct {
	role                 string
	epoch, leader, voted int32
	patience             int64 // a follower's fetch timeout
}

// Kinds of facts that are not symptoms.
const (
	becomes Kind = "becomes"
	fetches Kind = "fetches" // as a follower, from its leader
	votes   Kind = "votes"   // for peer, or refuses to
	logs    Kind = "logs"    // only fact.log is set
	rejects Kind = "rejects" // a vote or pre-vote for peer, while the node is not in its own voter set
)

// Builder collects facts while logs are read.
type Builder struct {
	order    startOrder
	facts    []*fact
	nodes    map[int32]*nodeLog
	voters   []int32
	votersAt int64
	from, to int64
	// seen maps each non-repeating line to its file. repeated holds the facts of each repeated message, in order.
	// Both are used to detect lines that appear in several files.
	seen     map[uint64]string
	repeated map[uint64][]*fact
	seed     maphash.Seed
	// file is the current file, and writers holds its processes by source.
	file    string
	writers map[string]*writer
	// cutoff is the time before which facts were dropped, if truncated.
	cutoff    int64
	truncated bool
	// registered is the last time that a controller logged a broker's registration.
	registered int64
	// unblocked is the last time that kraftd updated features or removed a registration, which outdates a refused upgrade.
	unblocked int64
	// closed holds the times at which a kraftd found the port of each node closed.
	closed      map[int32][]int64
	recurring   recurring
	conditions  map[conditionKey]*condition
	entries     int
	suspects    []suspect
	leaderships []*leadership
	// namesKafka is set once a container or service of a merged log is known to run Kafka.
	namesKafka bool
}

// MaxFacts is the maximum number of events in a timeline: elections, connections and errors, counting repeated
// lines once. When there are more, the older half is dropped.
const MaxFacts = 100_000

// nodeLog is the state of a node according to the lines read so far.
type nodeLog struct {
	last logline.Entry // the latest entry that names the node
	end  int64         // the latest time of any entry
	// These flags record that a process began, that its replica ran, that it was stopped, and that it had a fatal
	// fault.
	began, ran, stopped, failed bool
	role                        string
	epoch                       int32
	loading                     bool // the node is loading a snapshot at startup
	fetched                     bool // the node has fetched since its last transition
	// The latest times at which the node began starting, finished starting, learned of a leader, registered as a
	// broker, and caught up with the log.
	started, ready, led, registered, caughtUp int64
	// worked is when the latest process began that has finished its start.
	worked int64
	// handshakeFailed is the last time that Kafka logged a handshake as it failed.
	handshakeFailed int64
	// connected holds, for each peer, the last time that the node began to follow the peer or logged that it had
	// reconnected.
	connected map[int32]int64
	// recovered holds the last time at which kraftd logged the end of each kind of impairment.
	recovered map[diagnosis.Cause]int64
	// floorAt is when the latest process logged that it has a floor, or 0. startsWithFloor is set until it logs its start.
	floorAt         int64
	startsWithFloor bool
	// refused holds the last time that each peer refused the node. A refusal shows that the peer is reachable.
	refused map[int32]int64
	// listens holds the addresses of the node's latest process. listening is the time at which it began to listen.
	listens   []string
	listening int64
	// voters is the node's latest voter set, and votersLine is the line that logged it.
	voters     []int32
	votersLine logline.Entry
	// votersOffset is the offset of the record that holds voters, or 0 if it is unknown.
	votersOffset int64
	addresses    map[int32]string
	dynamic      bool
	// headed is the last epoch that the latest process led, or whose leadership it read from its disk.
	headed   int32
	restored bool // the role was read from the disk
	// active is the epoch in which its controller believes to be the active one, or 0.
	active int32
	// served holds the last time that the node fetched from each leader.
	served map[int32]int64
	leader int32
	state  nodeState
}

func (n *nodeLog) isRunning() bool { return n.ran && !n.stopped && !n.failed && !n.state.signalled }

// repeatGap is the longest pause between lines that count as one symptom.
const repeatGap = 10 * time.Second

func NewBuilder() *Builder {
	t := &Builder{nodes: map[int32]*nodeLog{}, seen: map[uint64]string{}, repeated: map[uint64][]*fact{}, seed: maphash.MakeSeed(), writers: map[string]*writer{},
		conditions: map[conditionKey]*condition{}, closed: map[int32][]int64{}}
	t.order = startOrder{take: t.take, lastRole: map[int32]string{}}
	return t
}

// Take processes an entry. An entry without a node id is attributed to the node of the surrounding entries.
func (t *Builder) Take(l *logline.Entry) { t.order.add(l) }

func (t *Builder) take(l *logline.Entry) {
	if l.File != t.file {
		t.file = l.File
		clear(t.writers)
	}
	if l.OfDoctor() {
		return
	}
	marked := l.Node >= 0
	w := t.attribute(l)
	t.watch(w, l)
	if l.Unlogged {
		return
	}
	if hasDate(t.to) && l.When != 0 && !hasDate(l.When) {
		l.When, l.Undated = t.to, true
	}
	if hasDate(l.When) && !hasDate(t.from) {
		t.from = l.When
	}
	if l.When != 0 && (t.from == 0 || l.When < t.from) {
		t.from = l.When
	}
	t.to = max(t.to, l.When)
	t.entries++
	t.recurring.add(l)
	if l.Node < 0 {
		known := len(t.facts)
		t.condition(l)
		t.problem(l, &fact{node: -1, peer: -1})
		if len(t.facts) > known && len(w.unowned) < MaxFacts {
			w.unowned = append(w.unowned, t.facts[known])
		}
		return
	}
	n := t.nodes[l.Node]
	if n == nil {
		n = &nodeLog{connected: map[int32]int64{}, refused: map[int32]int64{}, served: map[int32]int64{}, recovered: map[diagnosis.Cause]int64{}}
		t.nodes[l.Node] = n
	}
	wasRunning := n.isRunning()
	if l.Context == logline.Kraftd {
		t.kraftdLine(n, l)
	} else {
		t.kafkaLine(n, l)
	}
	t.condition(l)
	n.observe(l)
	t.extendLeadership(w, l, wasRunning && !n.isRunning())
	n.end = max(n.end, l.When)
	if marked { // unmarked entries may come from the next process, before it logs its start
		n.last = l.Place()
	}
}

// writer is a process that wrote to the current file.
type writer struct {
	// node is the id in its last entry that had one, or -1. unowned are the facts before the first such entry.
	node    int32
	unowned []*fact
	// progress is the last line that shows that it went on.
	progress int64
	// kafka is set if its name or its entries are those of a node, and scripted if an image's start script runs it.
	kafka, scripted bool
	// leads has the present leadership of each node. A merged file can hide that several processes have written it.
	leads map[int32]*leadership
}

// attribute gives an entry without a node id the id of its writer, and returns that writer.
func (t *Builder) attribute(l *logline.Entry) *writer {
	w := t.writers[l.Source]
	if w == nil {
		w = &writer{node: -1, leads: map[int32]*leadership{}, kafka: containsAny(l.Source, "kafka", "broker", "controller", "kraft")}
		t.writers[l.Source] = w
	}
	w.kafka = w.kafka || l.Node >= 0 || l.Logger == "Kafka$"
	t.namesKafka = t.namesKafka || w.kafka && l.Source != ""
	if l.Node < 0 {
		l.Node = w.node
		return w
	}
	for _, f := range w.unowned {
		f.node = l.Node
	}
	w.node, w.unowned = l.Node, nil
	return w
}

// hasDate reports whether a time has a date. A time of day alone, as in a container's start script, is in 1970.
func hasDate(when int64) bool { return when > int64(365*24*time.Hour) }

// kafkaLine processes an entry logged by Kafka.
func (t *Builder) kafkaLine(n *nodeLog, l *logline.Entry) {
	f := fact{node: l.Node, peer: -1}
	says := func(start string) bool { return strings.HasPrefix(l.Text, start) }
	switch {
	case says("Starting SharedServer"), says("Starting controller"), says("Starting request manager"), says("Reading KRaft snapshot and log"):
		t.begin(n, l)
	case says(logline.Completed):
		to, from, _ := strings.Cut(l.Text[len(logline.Completed):], " from ")
		f.now = viewOf(to, l.Node)
		if f.now.role == "" {
			return
		}
		f.before, f.stored = viewOf(from, l.Node), strings.HasPrefix(from, "null")
		if f.stored {
			t.begin(n, l)
		}
		if _, list, found := strings.Cut(to, "voters=["); found {
			t.setVoters(n, l, logline.IDs(list))
		}
		f.kind, f.log = becomes, logOfTransition(to, from)
		t.transition(n, l, &f)
	case says("Truncated to offset ") && l.Context == "RaftManager":
		t.addLog(l, logFact{kind: truncation, offset: logline.NumberAfter(l.Text, "offset ")})
	case says("Fully truncated the log at "):
		t.addLog(l, logFact{kind: snapshotInstalled, offset: logline.NumberAfter(l.Text, "offset=")})
	case says("Successfully wrote snapshot "):
		t.addLog(l, logFact{kind: snapshotWritten, offset: logline.NumberAfter(l.Text, "snapshot ")})
	case says("High watermark set to LogOffsetMetadata"):
		t.addLog(l, logFact{highWatermark: logline.NumberAfter(l.Text, "offset=")})
	case says("Loading snapshot ("):
		t.addLog(l, logFact{kind: snapshotLoaded, offset: logline.NumberAfter(l.Text, "offset=")})
		n.loading = !strings.Contains(l.Text, "offset=0,")
	case says("Starting voters are "), says("Latest set of voters is "):
		n.loading = false
		list, addresses, _ := logline.VotersIn(l.Text)
		n.dynamic = n.dynamic || says("Latest") || len(list) == 0
		n.addresses = map[int32]string{}
		for _, address := range slices.Sorted(maps.Keys(addresses)) {
			n.addresses[addresses[address]] = strings.Clone(address)
		}
		slices.Sort(list)
		t.setVoters(n, l, list)
		if says("Latest") {
			n.votersOffset = logline.NumberAfter(l.Text, " at offset ")
			t.addLog(l, logFact{kind: voterSet, offset: logline.NumberAfter(l.Text, " at offset "), voters: list, directories: directoriesIn(l.Text)})
		}
	case says("High watermark set to Optional["):
		n.served[n.leader] = max(n.served[n.leader], l.When)
		f.kind = fetches
		if !n.fetched {
			n.state.adrift = logline.Entry{}
			n.fetched, f.log = true, &logFact{highWatermark: logline.NumberAfter(l.Text, "offset=")}
			t.add(l, &f)
		}
	case says("Vote request "):
		s := logline.Fields{Text: l.Text}
		for _, key := range []string{"candidateId=", "replicaId="} {
			if s.Has(key) {
				f.peer = s.Int32(key)
			}
		}
		for _, key := range []string{"candidateEpoch=", "replicaEpoch="} {
			if s.Has(key) {
				f.epoch = s.Int32(key)
			}
		}
		f.kind, f.yes = votes, strings.Contains(l.Text, " is granted")
		if s.Err == nil && !s.Has("preVote=true") {
			t.add(l, &f)
		}
		if s.Err == nil && !f.yes && n.dynamic && !slices.Contains(n.voters, l.Node) {
			t.add(l, &fact{node: l.Node, peer: f.peer, epoch: f.epoch, kind: rejects, yes: s.Has("preVote=true"), log: &logFact{offset: logline.NumberAfter(l.Text, "lastOffset=")}})
		}
	case says("Becoming the active controller at epoch "), says("In the new epoch "), says("Renouncing the leadership"):
		t.controller(l, &f)
	case says("Awaiting socket connections on "):
		if address := strings.TrimSuffix(l.Text[len("Awaiting socket connections on "):], "."); l.When >= n.started && len(n.listens) < 10 {
			n.listens, n.listening = append(n.listens, logline.Shorten(address)), l.When
		}
	case says("Kafka Server started"), says("Transition from STARTING to STARTED"):
		n.ready = max(n.ready, l.When)
		if l.When >= n.started && says("Kafka Server") { // a failed start logs the transition too
			n.state.ready, n.worked = l.Line, n.started
		}
	case says("Successfully registered broker"):
		n.registered = max(n.registered, l.When)
	case l.Context == "QuorumController" && says("Replayed ") && strings.Contains(l.Text, "RegisterBrokerRecord"), says("Registered new broker"):
		t.registered = max(t.registered, l.When)
	case l.Context == "MetadataLoader" && strings.Contains(l.Text, "finished catching up"):
		n.caughtUp = max(n.caughtUp, l.When)
	default:
		t.symptom(n, l, &f)
	}
}

// transition processes a change of a node's role.
func (t *Builder) transition(n *nodeLog, l *logline.Entry, f *fact) {
	again := f.stored || n.role == "Prospective" && n.epoch == f.now.epoch // see sweep.take
	n.ran, n.fetched, n.role, n.epoch, n.leader, n.restored = true, false, f.now.role, f.now.epoch, f.now.leader, f.stored
	n.state.role = l.Place()
	t.changeRole(l, f.now)
	if f.stored && f.now.epoch == 0 && n.led > 0 && n.led < l.When {
		n.state.emptied = l.Place()
	}
	if f.now.role == "Leader" || f.now.role == "Resigned" {
		n.headed = f.now.epoch
	}
	if f.now.role == "Leader" || f.now.role == "Follower" && !again {
		n.led, n.connected[f.now.leader] = max(n.led, l.When), max(n.connected[f.now.leader], l.When)
		n.state.adrift, n.state.emptied = logline.Entry{}, logline.Entry{}
	} else if n.state.adrift.File == "" {
		n.state.adrift = l.Place()
	}
	t.add(l, f)
}

func (t *Builder) setVoters(n *nodeLog, l *logline.Entry, voters []int32) {
	if len(voters) == 0 || l.When < n.votersLine.When {
		return
	}
	if !slices.Equal(n.voters, voters) {
		n.votersOffset = 0
	}
	n.voters, n.votersLine = voters, l.Place()
	if l.When >= t.votersAt {
		t.voters, t.votersAt = voters, l.When
	}
}

// latestVoters returns the voter set with the highest offset among those of the nodes that still log. A node that has
// missed a voter change may be the last to log a set.
func (t *Builder) latestVoters() []int32 {
	voters, offset := t.voters, int64(0)
	for _, id := range slices.Sorted(maps.Keys(t.nodes)) {
		if n := t.nodes[id]; n.votersOffset > offset && t.to-n.end < recent {
			voters, offset = n.voters, n.votersOffset
		}
	}
	return voters
}

// controller processes a leader change logged by the controller layer.
func (t *Builder) controller(l *logline.Entry, f *fact) {
	s := logline.Fields{Text: l.Text}
	f.kind, f.second, f.now = becomes, true, view{role: "Unattached", leader: -1, voted: -1}
	if strings.HasPrefix(l.Text, "Becoming") {
		f.now.role, f.now.leader, f.now.epoch = "Leader", l.Node, s.Int32("at epoch ")
	} else if f.now.epoch = s.Int32("new epoch "); s.Has("the leader is ") && !s.Has("the leader is (none)") {
		f.now.role, f.now.leader = "Follower", s.Int32("the leader is ")
	}
	t.nodes[l.Node].active = 0
	if f.now.role == "Leader" {
		t.nodes[l.Node].active = f.now.epoch
	}
	if s.Err == nil {
		t.add(l, f)
	}
}

// begin records the start of a process, which several lines show.
func (t *Builder) begin(n *nodeLog, l *logline.Entry) {
	if starting := n.began && !n.ran && !n.stopped && !n.failed; !t.copied(l, l.Node, Started) && !starting {
		// After SIGTERM, a broker may exit or be killed before its replica logs a shutdown.
		if n.ran && !n.stopped && !n.failed && !n.state.signalled && n.last.When <= l.When {
			at, killed := &n.last, fact{node: l.Node, peer: -1, kind: Killed}
			if l.Context == logline.Kraftd {
				// The last line does not date the kill: an idle kraftd logs nothing, and a new one logs before its start.
				at, killed.text = l, "it starts again without having logged a shutdown"
			}
			t.add(at, &killed)
		}
		t.add(l, &fact{node: l.Node, peer: -1, kind: Started})
		if l.When >= n.started {
			n.restart(l)
			n.started, n.listens = l.When, nil
		}
	}
	n.began, n.ran, n.stopped, n.failed, n.role = true, false, false, false, ""
	n.headed, n.active = 0, 0
}

// hash returns a digest of a message.
func (t *Builder) hash(when int64, node, peer int32, kind Kind, text string) uint64 {
	type message struct {
		when       int64
		node, peer int32
		kind       Kind
		text       string
	}
	return maphash.Comparable(t.seed, message{when, node, peer, kind, text})
}

// copied reports whether another file had the same line. If not, it records the line for the current file.
func (t *Builder) copied(l *logline.Entry, node int32, kind Kind) bool {
	if l.When == 0 {
		return false
	}
	key := t.hash(l.When, node, -1, kind, l.Text)
	first, seen := t.seen[key]
	if !seen {
		t.seen[key] = l.File
	}
	return seen && first != l.File
}

// add keeps a fact, unless another file had the same line or the fact repeats an earlier one.
func (t *Builder) add(l *logline.Entry, f *fact) {
	if l.When != 0 && l.When < t.cutoff {
		return
	}
	f.when, f.last, f.count, f.file, f.line, f.undated = l.When, l.When, 1, l.File, l.Line, l.Undated
	f.text, f.address = logline.Shorten(f.text), logline.Shorten(f.address)
	if n := t.nodes[f.node]; n != nil && f.kind == Refused {
		n.refused[f.peer] = max(n.refused[f.peer], f.when)
	}
	switch f.kind {
	case Unreachable, Refused, Fault, Reported, Waiting, rejects:
		if t.repeats(f) {
			return
		}
	default:
		if t.copied(l, f.node, f.kind) {
			return
		}
	}
	kept := *f // f stays on the caller's stack
	t.facts = append(t.facts, &kept)
	if f.kind != becomes {
		t.index(&kept)
	}
	if len(t.facts) >= MaxFacts {
		t.truncate()
	}
}

// key identifies the message of a fact, apart from numbers such as correlation ids.
func (t *Builder) key(f *fact) uint64 {
	text := f.text
	if f.kind == Fault {
		class, _, _ := strings.Cut(f.exception, ":")
		text = class + strings.Map(func(r rune) rune {
			if r >= '0' && r <= '9' {
				return -1
			}
			return r
		}, text[:min(len(text), 120)])
	}
	return t.hash(0, f.node, f.peer, f.kind, text+string(f.cause))
}

func byTime(f *fact, when int64) int { return cmp.Compare(f.when, when) }

func (t *Builder) index(f *fact) {
	key := t.key(f)
	at, _ := slices.BinarySearchFunc(t.repeated[key], f.when+1, byTime)
	t.repeated[key] = slices.Insert(t.repeated[key], at, f)
}

// repeats reports whether f repeats an earlier fact. If so, it increments the earlier fact's count, unless f is a
// copy from another file.
func (t *Builder) repeats(f *fact) bool {
	all := t.repeated[t.key(f)]
	at, _ := slices.BinarySearchFunc(all, f.when+1, byTime)
	if at == 0 {
		return false
	}
	old := all[at-1]
	if old.file != f.file && f.when <= old.last && f.when != 0 {
		return true
	}
	// After a leader change, the same message indicates a new problem.
	if n := t.nodes[f.node]; f.when-old.last >= int64(repeatGap) || f.fatal && f.when > old.last || n != nil && n.led > old.last && n.led <= f.when {
		return false
	}
	old.count, old.last = old.count+1, max(old.last, f.when)
	return true
}

// truncate drops the older half of the facts.
func (t *Builder) truncate() {
	slices.SortStableFunc(t.facts, func(a, b *fact) int { return cmp.Compare(a.last, b.last) })
	t.facts = slices.Delete(t.facts, 0, len(t.facts)/2)
	t.cutoff, t.truncated = t.facts[0].last, true
	clear(t.seen)
	clear(t.repeated)
	for _, f := range t.facts {
		if f.kind != becomes {
			t.index(f)
		}
	}
}

// viewOf parses a state as QuorumState prints it. The role is empty if text is not a state.
func viewOf(text string, node int32) view {
	s, err := logline.StateOf(text, node)
	if err != nil {
		return view{}
	}
	v := view{role: s.Role, epoch: s.Epoch, leader: s.Leader, voted: s.Voted}
	if _, ms, found := strings.Cut(text, "fetchTimeoutMs="); found {
		n, _ := strconv.ParseInt(logline.Digits(ms), 10, 32)
		v.patience = n * int64(time.Millisecond)
	}
	return v
}
