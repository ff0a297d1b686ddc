package timeline

// This file has the state of each node at the end of its log.

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// NodeState is the state of a node at the end of its log. Evidence without a file means that there is no such line.
type NodeState struct {
	// Broker and Controller report whether the log has lines of these roles. Kafka's controller has a log file of its own.
	Broker, Controller bool
	// Kraftd is set if the node runs kraftd, which logs a lasting problem only once.
	Kraftd bool
	// Start is the first line of the latest process, and Last the node's last line.
	Start, Last diagnosis.Evidence
	// Previous is the time of the last line of the process before the latest, or zero.
	Previous time.Time
	// Span is the time from the node's first line to its last.
	Span time.Duration
	// Ready reports whether the latest process finished starting, Stopped whether it was shut down on request, and
	// Failed whether it had a fatal fault.
	Ready, Stopped, Failed bool
	// NeverJoined is set if the log has the start of the latest process, which has neither learned of a leader nor
	// finished its start as a broker.
	NeverJoined bool
	// ReadyLine is the number of the line on which it finished starting.
	ReadyLine int64
	// Role, Epoch and Leader are from the node's last transition, which is on the line Transition. Role is empty if
	// there is none.
	Role          string
	Epoch, Leader int32
	Transition    diagnosis.Evidence
	// Adrift is the line since which the node has neither led nor fetched from a leader.
	Adrift diagnosis.Evidence
	// Emptied is the line on which a process began in epoch 0, although an earlier one had known a leader. It is cleared
	// when the node knows a leader again.
	Emptied diagnosis.Evidence
	// Waits is the last line on which a kraftd without a cluster id has said what it waits for, unless it has started since.
	Waits diagnosis.Evidence
	// Listens are the addresses on which the latest process listens.
	Listens []string
	// Settings are those that the latest process listed on the line Listed. Worked are those of the last earlier
	// process that finished starting. Kafka hides the values of secrets.
	Settings, Worked map[string]string
	Listed           diagnosis.Evidence
	// Release is the version of Kafka that the node logged last, or "". Dynamic is set if its log defines the voters.
	Release string
	Dynamic bool
	// Expiring is the end of a certificate of which kraftd has warned, or zero.
	Expiring time.Time
	// Replayed is the metadata that the node logged as a controller.
	Replayed *Replayed
}

// nodeState holds the parts of a NodeState that no other code needs.
type nodeState struct {
	broker, controller, kraftd, signalled      bool
	ready                                      int64 // the line on which the process finished starting, or 0
	start, last, role, adrift, emptied, listed logline.Entry
	waits                                      logline.Entry
	// first is the node's first line, and launch the first line of a process that has not yet logged its start.
	first, launch    logline.Entry
	settings, worked map[string]string
	// early holds settings that were listed after a process ended, and so belong to the next one.
	early    map[string]string
	previous int64
	release  string
	expiring time.Time
	replayed Replayed
}

// observe records what any entry shows about its node.
func (n *nodeLog) observe(l *logline.Entry) {
	s := &n.state
	switch l.Context {
	case "BrokerServer", "BrokerLifecycleManager", "Broker":
		s.broker = true
	case "QuorumController", logline.Kraftd:
		s.controller = true
		s.kraftd = l.Context == logline.Kraftd
	}
	if release, found := strings.CutPrefix(l.Text, "Kafka version: "); found && l.When >= n.started {
		s.release = logline.Shorten(release)
	}
	// Another file may hold older lines, or the same again.
	if l.Context == "QuorumController" && strings.HasPrefix(l.Text, "Replayed ") && l.When >= s.replayed.when {
		s.replayed.replay(l)
	}
	if strings.HasPrefix(l.Text, "Terminating process due to signal") && l.When >= n.started {
		s.signalled = true // a broker's replica stops much later
	}
	// This is the first line of a process, which may take long to log its id.
	if (n.stopped || s.signalled) && l.When >= s.last.When && strings.HasPrefix(l.Text, "Registered ") && strings.Contains(l.Text, "kafka.Log4jController") {
		s.launch = l.Place()
	}
	if s.first.File == "" || l.When < s.first.When {
		s.first = l.Place()
	}
	if l.When >= s.last.When {
		s.last = l.Place()
	}
	if l.Attributes != nil && l.Context != logline.Kraftd && l.When >= s.listed.When && l.When >= n.started {
		s.listed = l.Place()
		if n.stopped || n.failed {
			s.early = l.Attributes
		} else if s.ready == 0 || s.settings == nil { // later lists include dynamic changes
			s.settings = l.Attributes
		}
	}
}

// restart records that a process begins.
func (n *nodeLog) restart(l *logline.Entry) {
	s := &n.state
	if s.ready > 0 && s.settings != nil {
		s.worked = s.settings
	}
	if n.ran {
		s.previous = n.last.When
	}
	s.signalled, s.launch, s.waits = false, logline.Entry{}, logline.Entry{}
	s.start, s.ready, s.adrift, s.settings, s.early = l.Place(), 0, logline.Entry{}, s.early, nil
}

func (n *nodeLog) neverJoined() bool {
	return n.state.start.File != "" && n.led < n.started && !(n.state.broker && n.state.ready > 0)
}

// MayDialWrongly reports whether a failed connection of a node that has never joined may be due to its own settings, and
// so says nothing about the peer. A voter's addresses are usually those of its peers too, unless the name does not resolve.
func MayDialWrongly(isVoter bool, cause diagnosis.Cause) bool {
	return !isVoter || cause == diagnosis.UnknownHost
}

// evidenceOf returns the place of a line, with a text.
func evidenceOf(l *logline.Entry, text string) diagnosis.Evidence {
	e := diagnosis.Evidence{File: l.File, Line: l.Line, Text: text}
	if !l.Undated {
		e.At = logline.Moment(l.When)
	}
	return e
}

// states returns the state of each node, given its last role.
func (t *Builder) states(views map[int32]view) map[int32]*NodeState {
	all := map[int32]*NodeState{}
	for _, id := range slices.Sorted(maps.Keys(t.nodes)) {
		n, who := t.nodes[id], diagnosis.Nodes(id)
		s, v := &n.state, views[id]
		all[id] = &NodeState{
			Broker: s.broker, Controller: s.controller, Kraftd: s.kraftd, Ready: s.ready > 0, ReadyLine: s.ready, Stopped: n.stopped || s.signalled, Failed: n.failed,
			Start: evidenceOf(&s.start, who+" starts"), Last: evidenceOf(&s.last, "the last line of "+who),
			Role: v.role, Epoch: v.epoch, Leader: v.leader, Transition: evidenceOf(&s.role, who+" becomes "+v.role+" in epoch "+strconv.Itoa(int(v.epoch))),
			Adrift:   evidenceOf(&s.adrift, who+" has had no leader since this line"),
			Emptied:  evidenceOf(&s.emptied, who+" starts in epoch 0, although it has known a leader"),
			Expiring: s.expiring, Release: s.release, Dynamic: n.dynamic, Replayed: &s.replayed, Previous: logline.Moment(s.previous),
			Listens: n.listens, Settings: s.settings, Worked: s.worked, Listed: evidenceOf(&s.listed, "the settings of "+who),
		}
		if state := all[id]; s.launch.File != "" {
			state.Start, state.Ready, state.ReadyLine, state.Stopped, state.Role = evidenceOf(&s.launch, who+" starts"), false, 0, false, ""
			state.Listens, state.Previous = nil, logline.Moment(n.last.When)
		}
		if !n.stopped && !n.failed {
			all[id].Waits = evidenceOf(&s.waits, s.waits.Text)
		}
		all[id].NeverJoined = n.neverJoined()
		all[id].Span = time.Duration(s.last.When - s.first.When)
		if n.began && !n.ran && s.role.File != "" { // the role is that of an earlier process
			all[id].Role = ""
		}
	}
	return all
}
