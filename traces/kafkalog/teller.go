package kafkalog

import (
	"hash/maphash"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unique"
)

// fact is what a line says of the quorum, or several lines that say the same.
type fact struct {
	when, last        int64 // of the first line, and the last
	node, peer, epoch int32
	kind              Kind
	text              string
	count             int
	file              string
	line              int64
	// now is what the node is from now on, and before what it was. now.role is empty if the line
	// says neither.
	now, before view
	yes         bool  // a vote that was granted
	stored      bool  // it is what a process has read from its disk
	next        int64 // when the node is something else, or says its last
	second      bool  // of the controller, which hears from its replica
}

// view is what a node is, and whom it follows.
type view struct {
	role                 string
	epoch, leader, voted int32
	patience             int64 // for how long a follower hears nothing before it gives its leader up
}

// Kinds of facts that are no signs.
const (
	becomes Kind = "becomes"
	fetches Kind = "fetches" // as a follower, from its leader
	votes   Kind = "votes"   // on peer, or refuses to
	asks    Kind = "asks"    // for pre-votes
)

// teller collects facts while logs are read.
type teller struct {
	facts    []*fact
	nodes    map[int32]*told
	voters   []int32
	from, to int64
	// files has, for what lines say, in which file they are: others may have them too.
	files map[uint64]unique.Handle[string]
	seed  maphash.Seed
	file  string // the last one, of which the last entry is of node
	node  int32
	more  bool // than MaxFacts or maxSaid
}

// MaxFacts is how many lines an account is made of, at most: those of elections, connections
// and faults. They take up to 1 KB of memory each.
const MaxFacts = 500_000

// maxSaid is how many lines those may be with what nodes say again and again, of which a fact has
// the number. They take some 30 bytes each.
const maxSaid = 4_000_000

// told is what the lines of a node have said so far.
type told struct {
	last line // its latest entry
	// A process has begun, its replica ran, and was stopped.
	began, ran, stopped bool
	again               map[string]*fact // what it says again and again
}

// spell is how long a node may not repeat what it says, and still mean the same.
const spell = 10 * time.Second

func newTeller() *teller {
	return &teller{nodes: map[int32]*told{}, files: map[uint64]unique.Handle[string]{}, seed: maphash.MakeSeed(), node: -1}
}

// signs are lines that are signs, by their first words. Groups of rest are the other node
// (peer), its address (at), and what it is about (why).
var signs = []struct {
	kind  Kind
	start string
	rest  *regexp.Regexp
	text  string
}{
	{Stopped, "Beginning graceful shutdown", nil, ""},
	{Stopped, "shutting down", nil, ""}, // of a ControllerServer
	{Resigned, "Received user request to resign", nil, ""},
	{Unheard, "Become candidate due to fetch timeout", nil, ""},
	{Unheard, "Transitioning to Prospective state due to fetch timeout", nil, ""},
	{Unfollowed, "Did not receive fetch request from the majority", nil, ""},
	{Unreachable, "Connection to node ", regexp.MustCompile(`^(?P<peer>-?\d+) \((?P<at>.*?)\) could not be established`), "no connection"},
	{Unreachable, "Connection to node ", regexp.MustCompile(`^(?P<peer>-?\d+) \((?P<at>.*?)\) terminated during authentication`), "the connection ended during authentication"},
	{Refused, "Connection to node ", regexp.MustCompile(`^(?P<peer>-?\d+) .*? failed authentication due to: (?P<why>.*)`), ""},
	{Unreachable, "Disconnecting from node ", regexp.MustCompile(`^(?P<peer>-?\d+) due to request timeout`), "no answer in time"},
	{Unreachable, "Disconnecting from node ", regexp.MustCompile(`^(?P<peer>-?\d+) due to socket connection setup timeout`), "no connection in time"},
	{Unreachable, "Error connecting to node ", regexp.MustCompile(`^(?P<at>\S+) \(id: (?P<peer>-?\d+)`), "no such name, or no way there"},
	{Refused, "Unexpected error ", regexp.MustCompile(`^(?P<why>\w+) in \w+ response.* source=\S+ \(id: (?P<peer>-?\d+)`), ""},
	{Refused, "Unexpected error ", regexp.MustCompile(`^(?P<why>\w+) in \w+ response`), ""}, // of 3.x
	{Refused, "Received cluster authorization error", nil, "CLUSTER_AUTHORIZATION_FAILED"},
	{Refused, "Request ", regexp.MustCompile(`failed due to (?P<why>authentication error|unsupported version error)`), ""},
	{Refused, "Voter key for VOTE or BEGIN_QUORUM_EPOCH request didn't match", nil, "it has another disk than was expected"},
}

// line takes an entry.
func (t *teller) line(l *line) {
	if l.file != t.file {
		t.file, t.node = l.file, -1
	}
	if l.node < 0 {
		if l.fault() {
			_, text, _ := strings.Cut(l.text, l.level)
			t.dated(l)
			t.add(l, &fact{node: t.node, peer: -1, kind: Fault, text: strings.Trim(text, " ]:")}) // of whoever wrote before
		}
		return
	}
	t.node = l.node
	t.dated(l)
	n := t.nodes[l.node]
	if n == nil {
		n = &told{again: map[string]*fact{}}
		t.nodes[l.node] = n
	}
	t.tell(n, l)
	n.last = line{file: l.file, at: l.at, when: l.when}
}

func (t *teller) dated(l *line) {
	if l.when != 0 && (t.from == 0 || l.when < t.from) {
		t.from = l.when
	}
	t.to = max(t.to, l.when)
}

func (t *teller) tell(n *told, l *line) {
	f := fact{node: l.node, peer: -1}
	says := func(start string) bool { return strings.HasPrefix(l.text, start) }
	switch {
	case says("Starting SharedServer"), says("Starting controller"), says("Starting request manager"), says("Reading KRaft snapshot and log"):
		t.begin(n, l)
		return
	case says(completed):
		to, from, _ := strings.Cut(l.text[len(completed):], " from ")
		if f.now = viewOf(to, l.node); f.now.role == "" {
			return
		}
		if f.before, f.stored = viewOf(from, l.node), strings.HasPrefix(from, "null"); f.stored {
			t.begin(n, l)
		}
		if n.ran = true; f.now.role == "Leader" || f.now.role == "Follower" {
			clear(n.again) // it knows a leader: what goes wrong now is another matter
		}
		if _, list, found := strings.Cut(to, "voters=["); found {
			t.voters = ids(list)
		}
		f.kind = becomes
		t.add(l, &f)
		return
	case says("Starting voters are "):
		if list, _, _ := votersIn(l.text); len(list) > 0 {
			t.voters = list
		}
		return
	case says("High watermark set to Optional["):
		f.kind = fetches
		t.add(l, &f)
		return
	case says("Vote request "):
		s := fields{text: l.text}
		for _, key := range []string{"candidateId=", "replicaId="} {
			if s.has(key) {
				f.peer = s.int32(key)
			}
		}
		for _, key := range []string{"candidateEpoch=", "replicaEpoch="} {
			if s.has(key) {
				f.epoch = s.int32(key)
			}
		}
		if f.kind, f.yes = votes, strings.Contains(l.text, " is granted"); s.err == nil && !s.has("preVote=true") {
			t.add(l, &f)
		}
		return
	case says("Becoming the active controller at epoch "), says("In the new epoch "), says("Renouncing the leadership"):
		t.controller(l, &f)
		return
	}
	for i := range signs {
		s := &signs[i]
		if !says(s.start) {
			continue
		}
		f.kind, f.text = s.kind, s.text
		if s.rest != nil {
			groups := s.rest.FindStringSubmatch(l.text[len(s.start):])
			if groups == nil {
				continue
			}
			for i, name := range s.rest.SubexpNames() {
				switch name {
				case "peer":
					id, _ := strconv.ParseInt(groups[i], 10, 32)
					f.peer = int32(max(id, -1)) // less: of a bootstrap server
				case "why":
					f.text = groups[i]
				case "at":
					f.text += " to " + groups[i]
				}
			}
		}
		switch {
		case f.peer == l.node: // it asks itself before it listens, and learns nothing
		case s.kind != Stopped:
			t.add(l, &f)
		case !n.stopped && (l.context == "RaftManager" || l.context == "ControllerServer"):
			n.stopped = true
			t.add(l, &f)
		}
		return
	}
	if l.fault() {
		f.kind, f.text = Fault, l.text
		t.add(l, &f)
	}
}

// controller takes what the controller above a replica hears of it.
func (t *teller) controller(l *line, f *fact) {
	s := fields{text: l.text}
	f.kind, f.second, f.now = becomes, true, view{role: "Unattached", leader: -1, voted: -1}
	if strings.HasPrefix(l.text, "Becoming") {
		f.now.role, f.now.leader, f.now.epoch = "Leader", l.node, s.int32("at epoch ")
	} else if f.now.epoch = s.int32("new epoch "); s.has("the leader is ") && !s.has("the leader is (none)") {
		f.now.role, f.now.leader = "Follower", s.int32("the leader is ")
	}
	if s.err == nil {
		t.add(l, f)
	}
}

// begin notes that a process begins, of which several lines speak.
func (t *teller) begin(n *told, l *line) {
	if starting := n.began && !n.ran && !n.stopped; !t.copied(l, l.node, Started) && !starting {
		if n.ran && !n.stopped && n.last.when <= l.when {
			t.add(&n.last, &fact{node: l.node, peer: -1, kind: Killed})
		}
		t.add(l, &fact{node: l.node, peer: -1, kind: Started})
	}
	n.began, n.ran, n.stopped = true, false, false
}

// copied says whether another file had the same line, and else notes that this one has it.
func (t *teller) copied(l *line, node int32, kind Kind) bool {
	if l.when == 0 || len(t.files) >= maxSaid {
		return false
	}
	var h maphash.Hash
	h.SetSeed(t.seed)
	maphash.WriteComparable(&h, struct {
		when int64
		node int32
		kind Kind
		text string
	}{l.when, node, kind, l.text})
	file := unique.Make(l.file)
	if first, seen := t.files[h.Sum64()]; seen {
		return first != file
	}
	t.files[h.Sum64()] = file
	return false
}

// longestText is how much is kept of what a node says.
const longestText = 200

// add keeps a fact, unless another file had the same line, or the node says it all the time.
func (t *teller) add(l *line, f *fact) {
	if len(t.facts) >= MaxFacts || len(t.files) >= maxSaid {
		t.more = true
		return
	}
	if t.copied(l, f.node, f.kind) {
		return
	}
	f.when, f.last, f.count, f.file, f.line = l.when, l.when, 1, l.file, l.at
	f.text = strings.Clone(f.text[:min(len(f.text), longestText)])
	if n := t.nodes[f.node]; n != nil && slices.Contains([]Kind{Unreachable, Refused, Fault}, f.kind) {
		key := strconv.Itoa(int(f.peer)) + string(f.kind) + f.text
		if old := n.again[key]; old != nil && f.when-old.last < int64(spell) && f.when >= old.last {
			old.count++
			old.last = f.when
			return
		}
		n.again[key] = f
	}
	t.facts = append(t.facts, f)
}

// fault says whether an entry is about something that ends a controller, or may.
func (l *line) fault() bool {
	if l.level != "ERROR" && l.level != "FATAL" {
		return false
	}
	switch l.logger {
	case "ProcessTerminatingFaultHandler", "LoggingFaultHandler", "KafkaRaftServer", "KafkaRaftClientDriver", "LogDirFailureChannel", "Kafka$", "SharedServer", "ControllerServer":
		return true
	}
	return l.context == "RaftManager" || l.context == "QuorumController"
}

// viewOf is a state as QuorumState prints it, with no role if it is none.
func viewOf(text string, node int32) view {
	s, err := stateOf(text, node)
	if err != nil {
		return view{}
	}
	v := view{role: s.Role, epoch: s.Epoch, leader: s.Leader, voted: s.Voted}
	if _, ms, found := strings.Cut(text, "fetchTimeoutMs="); found {
		n, _ := strconv.ParseInt(digits(ms), 10, 32)
		v.patience = n * int64(time.Millisecond)
	}
	return v
}

// ids reads a list of numbers up to its bracket.
func ids(list string) []int32 {
	list, _, _ = strings.Cut(list, "]")
	var all []int32
	for word := range strings.SplitSeq(list, ",") {
		if id, err := strconv.ParseInt(strings.TrimSpace(word), 10, 32); err == nil {
			all = append(all, int32(id))
		}
	}
	slices.Sort(all)
	return all
}
