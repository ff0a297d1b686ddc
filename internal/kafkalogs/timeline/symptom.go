package timeline

// This file reads the errors and warnings that Kafka logs.

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

const (
	noConnection = "no connection"
	otherCluster = "INCONSISTENT_CLUSTER_ID"
)

// patterns recognize Kafka's lines by their first words. The capture groups in rest are the other node (peer), its
// address (at), and the reason (why).
var patterns = []struct {
	kind  Kind
	start string
	rest  *regexp.Regexp
	text  string
	cause diagnosis.Cause
}{
	{kind: Stopped, start: "Beginning graceful shutdown"},
	{kind: Stopped, start: "shutting down"}, // logged by ControllerServer
	{kind: Resigned, start: "Received user request to resign"},
	{kind: Unheard, start: "Become candidate due to fetch timeout"},
	{kind: Unheard, start: "Transitioning to Prospective state due to fetch timeout"},
	{kind: Unfollowed, start: "Did not receive fetch request from the majority"},
	{Unreachable, "Connection to node ", regexp.MustCompile(`^(?P<peer>-?\d+) \((?P<at>[^)]*)\) could not be established`), noConnection, ""},
	{Unreachable, "Connection to node ", regexp.MustCompile(`^(?P<peer>-?\d+) \((?P<at>[^)]*)\) terminated during authentication`), "the connection ended during authentication", diagnosis.Authentication},
	{Refused, "Connection to node ", regexp.MustCompile(`^(?P<peer>-?\d+) \((?P<at>[^)]*)\) failed authentication due to: (?P<why>.*)`), "", diagnosis.Authentication},
	{Unreachable, "Disconnecting from node ", regexp.MustCompile(`^(?P<peer>-?\d+) due to request timeout`), "no answer in time", ""},
	{Unreachable, "Disconnecting from node ", regexp.MustCompile(`^(?P<peer>-?\d+) due to socket connection setup timeout`), "no connection in time", ""},
	{Unreachable, "Error connecting to node ", regexp.MustCompile(`^(?P<at>\S+) \(id: (?P<peer>-?\d+)`), "no such name, or no route", ""},
	{Refused, "Unexpected error UNKNOWN_SERVER_ERROR in FETCH_SNAPSHOT response", nil, "UNKNOWN_SERVER_ERROR", diagnosis.SnapshotErrorLost},
	{Refused, "Unexpected error ", regexp.MustCompile(`^(?P<why>\w+) in \w+ response`), "", ""},
	{Refused, "Received cluster authorization error", nil, "CLUSTER_AUTHORIZATION_FAILED", ""},
	{Refused, "Request ", regexp.MustCompile(`failed due to (?P<why>authentication error|unsupported version error)`), "", ""},
	{Refused, "Voter key for VOTE or BEGIN_QUORUM_EPOCH request didn't match", nil, "its directory id is not that of the voter", diagnosis.DirectoryID},
	{Refused, "Unable to register broker ", regexp.MustCompile(`^\d+ because the controller returned error (?P<why>\w+)`), "", ""},
}

var (
	invalidSetting = regexp.MustCompile(`IllegalArgumentException: [a-z]+(?:\.[a-z]+){2,}\b.* (?:must|should) `)
	responseSource = regexp.MustCompile(`^\S+ \(id: (\d+)`)
	voterKey       = regexp.MustCompile(`\bid=(\d+), directoryId=(?:Optional\[)?<?([\w-]+).* local key \(.*, ([\w-]+)\)`)
	blocksUpgrade  = regexp.MustCompile(`Invalid update version \d+ for feature \S+ (?:Broker|Controller) (\d+) only supports`)
)

// symptom processes a Kafka entry that is not about roles or votes.
func (t *Builder) symptom(n *nodeLog, l *logline.Entry, f *fact) {
	for i := range patterns {
		p := &patterns[i]
		if !strings.HasPrefix(l.Text, p.start) {
			continue
		}
		f.kind, f.text, f.cause = p.kind, p.text, p.cause
		if p.rest != nil {
			groups := p.rest.FindStringSubmatch(l.Text[len(p.start):])
			if groups == nil {
				continue
			}
			for i, name := range p.rest.SubexpNames() {
				switch name {
				case "peer":
					id, _ := strconv.ParseInt(groups[i], 10, 32)
					f.peer = int32(max(id, -1)) // bootstrap servers have lower ids
				case "why":
					f.text = groups[i]
				case "at":
					f.address = groups[i]
				}
			}
		}
		f.handshake = p.cause == diagnosis.Authentication
		if f.handshake {
			n.handshakeFailed = max(n.handshakeFailed, l.When)
		}
		if f.kind == Unreachable && f.address != "" {
			f.text += " to " + f.address
		}
		for _, mark := range []string{" source=", "replica key: "} { // since 3.9
			if at := strings.LastIndex(l.Text, mark); at >= 0 && f.kind == Refused {
				if m := responseSource.FindStringSubmatch(l.Text[at+len(mark):]); m != nil {
					id, _ := strconv.ParseInt(m[1], 10, 32)
					f.peer = int32(id)
				}
			}
		}
		f.exception = l.Thrown()
		if f.cause == "" && (f.kind == Refused || f.exception != "") {
			f.cause = diagnosis.Classify("returned error " + f.text + " " + f.exception)
		}
		switch quorum := l.Context == "RaftManager" || l.Context == "Node" || strings.Contains(l.Context, "ControllerChannelManager"); {
		case f.kind == Unreachable && (f.peer == l.Node || !quorum): // the node is not listening yet, or the peer is a broker
		case f.kind != Stopped:
			t.add(l, f)
		case !n.stopped && !n.failed && (quorum || l.Context == "ControllerServer"):
			n.stopped = true
			t.add(l, f)
		}
		return
	}
	t.problem(l, &fact{node: l.Node, peer: -1})
}

// problem processes any other entry. It keeps every error, and keeps entries at lower levels if they show a known
// cause.
func (t *Builder) problem(l *logline.Entry, f *fact) {
	has := func(parts ...string) bool { return containsAny(l.Text, parts...) }
	f.kind, f.text = Reported, l.Text
	switch {
	case l.Level == "ERROR" || l.Level == "FATAL":
		f.kind, f.cause = Fault, classify(l)
		f.fatal = l.Level == "FATAL" || has("Encountered fatal fault", "Exiting Kafka due to", "Fatal error during", "Shutdown broker because",
			"Shutting down because", "Got exception while starting SharedServer")
		if f.fatal {
			f.cause = cmp.Or(bugOf(l, t.nodes[f.node]), f.cause)
		}
		if n := t.nodes[f.node]; n != nil && f.fatal {
			n.failed = true
			if n.loading && f.cause == diagnosis.DamagedFile && strings.Contains(l.Exception, "Record") {
				f.cause = diagnosis.DamagedSnapshot
			}
		}
	case l.Level == "DEBUG" || l.Level == "TRACE":
		return
	case l.Context == "MetadataLoader" && has("know the high water mark"):
		f.kind, f.text = Waiting, ""
	case l.Context == "RaftManager" && has("in the FETCH response which is already stored"):
		f.cause = diagnosis.SnapshotNotAhead
	case l.Context == "RaftManager" && has("doesn't match the local key"):
		m := voterKey.FindStringSubmatch(l.Text)
		if m == nil {
			return
		}
		f.cause, f.text = diagnosis.DirectoryID, "its directory id is "+m[3]+", and that of the voter "+m[2]
		if m[1] != strconv.Itoa(int(l.Node)) {
			f.cause, f.text = diagnosis.Configuration, "it receives the requests for voter "+m[1]+", whose address therefore leads to the wrong node"
		}
	case strings.HasPrefix(l.Text, "Invalid update version"), strings.HasPrefix(l.Text, "updateFeatures: "):
		m := blocksUpgrade.FindStringSubmatch(l.Text)
		if m == nil {
			return
		}
		id, _ := strconv.ParseInt(m[1], 10, 32)
		f.cause, f.peer, f.open = diagnosis.DepartedNode, int32(id), true
	case l.Level == "WARN" && has("Found invalid messages in log segment", "Corruption found in segment") && has("__cluster_metadata"):
		f.cause = diagnosis.DamagedSegment
	case l.Level == "WARN" && (l.Exception != "" || l.Context == logline.Kraftd), strings.HasPrefix(l.Text, "registerBroker: "), l.Context == logline.Kraftd && has("REGISTRATION"):
		f.cause = classify(l)
		if f.cause == "" || f.cause == diagnosis.Transient || f.cause == diagnosis.UnknownHost {
			return
		}
	default:
		return
	}
	f.exception = l.Thrown()
	t.add(l, f)
}

// classify returns the cause that an entry and its exception show, or "".
func classify(l *logline.Entry) diagnosis.Cause {
	message := l.Text
	if len(message) > 600 { // skip the request that is printed in the middle
		message = message[:400] + message[len(message)-200:]
	}
	all := message + " " + logline.Shorten(l.Exception) + " " + logline.Shorten(l.RootCause)
	cause := diagnosis.Classify(all)
	corrupt := strings.Contains(all, "CorruptRecordException") || strings.Contains(all, "InvalidRecordException")
	switch {
	case cause == diagnosis.Authorization && strings.Contains(all, "AuthorizerNotReady") && !strings.Contains(all, "clientId=raft-client"):
		return diagnosis.Transient // clients are refused until the ACLs are loaded
	case cause == diagnosis.Authentication && strings.Contains(l.Context, "SocketServer"):
		return "" // of any client
	case cause != "":
	case l.InSnapshot, strings.Contains(all, "handleLoadSnapshot") && (corrupt || strings.Contains(all, "NoSuchElementException")):
		return diagnosis.DamagedSnapshot
	case corrupt && (strings.Contains(all, "Got exception while starting") || strings.Contains(all, "fatal fault") || strings.Contains(all, "__cluster_metadata")):
		return diagnosis.DamagedFile // a segment or a snapshot
	case l.InSettings && !diagnosis.IsOpaque(all), strings.HasPrefix(l.Text, "Exiting Kafka") && invalidSetting.MatchString(all):
		return diagnosis.Configuration
	case l.InFile && l.Level != "WARN":
		return diagnosis.DamagedFile
	}
	return cause
}
