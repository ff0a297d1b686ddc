package timeline

// This file reads the entries that kraftd logs.

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// unblockingRequests are those after which an earlier refusal of an upgrade may no longer apply.
var unblockingRequests = []string{"UpdateFeatures", "UnregisterBroker", "UnregisterController"}

// kraftdLine processes an entry logged by kraftd. It uses attributes where possible, since they change less often
// than messages.
func (t *Builder) kraftdLine(n *nodeLog, l *logline.Entry) {
	f := fact{node: l.Node, peer: -1}
	number := func(key string) int32 {
		id, err := strconv.ParseInt(l.Attributes[key], 10, 32)
		if err != nil {
			return -1
		}
		return int32(id)
	}
	has := func(key string) bool { return l.Attributes[key] != "" }
	switch role := kraftdRole(l); {
	case isKraftdStart(l):
		t.begin(n, l)
		n.ready, n.state.ready, n.listens = max(n.ready, l.When), l.Line, []string{l.Attributes["listen"]}
		t.setVoters(n, l, voterIDs(l.Attributes["voters"])) // of a static quorum
		n.state.expiring, n.state.waits = time.Time{}, logline.Entry{}
		if !n.startsWithFloor {
			n.floorAt = 0
		}
		n.startsWithFloor = false
	case strings.HasPrefix(l.Text, "is waiting for its cluster id: "), strings.HasPrefix(l.Text, "the directory is empty: waiting for "):
		t.begin(n, l) // it logs its start only after the wait
		n.state.waits = l.Place()
		n.state.waits.Text = logline.Shorten(l.Text)
		if has("remedy") {
			n.state.waits.Text += "; " + logline.Shorten(l.Attributes["remedy"])
		}
	case l.Text == "learned the cluster id":
		n.state.waits = logline.Entry{}
	case l.Text == "a certificate expires soon":
		n.state.expiring, _ = time.Parse(time.RFC3339, l.Attributes["until"])
	case l.Text == "the certificates were renewed":
		n.state.expiring = time.Time{}
	case has("signal"):
		n.stopped, f.kind = true, Stopped
		t.add(l, &f)
	case role != "":
		f.kind, f.now = becomes, view{role: role, epoch: number("epoch"), leader: number("leader"), voted: -1, patience: int64(4 * time.Second)}
		f.stored = n.began && !n.ran
		if n.role == "Follower" && f.now.role == "Prospective" {
			t.add(l, &fact{node: l.Node, peer: -1, kind: Unheard})
		}
		t.transition(n, l, &f)
	case has("voters") && has("offset"):
		n.voters, n.addresses, n.dynamic = voterIDs(l.Attributes["voters"]), map[int32]string{}, true
		t.setVoters(n, l, n.voters)
		n.votersOffset = logline.NumberAfter(l.Attributes["offset"], "")
		t.addLog(l, logFact{kind: voterSet, offset: logline.NumberAfter(l.Attributes["offset"], ""), voters: n.voters, reference: true})
	case has("peer") && has("attempts"):
		n.connected[number("peer")] = l.When
	case has("peer") && has("error"):
		f.kind, f.peer, f.open = Refused, max(number("peer"), -1), true
		f.text, f.address, f.cause = l.Attributes["error"], l.Attributes["addr"], diagnosis.Classify(l.Attributes["error"])
		if containsAny(f.text, "connection refused", "connection reset", "EOF") { // a forwarder accepts the connection first
			t.closed[f.peer] = append(t.closed[f.peer], l.When)
		}
		if l.Level != "ERROR" && f.cause != diagnosis.Authentication {
			f.kind, f.text = Unreachable, noConnection+" to "+f.address
		}
		t.add(l, &f)
	case l.Text == "the node has recovered":
		n.recovered[diagnosis.Named(l.Attributes["cause"])] = l.When
	case l.Text == "the node is impaired":
		f.kind, f.impaired, f.text, f.cause = Reported, true, l.Attributes["why"], diagnosis.Named(l.Attributes["cause"])
		f.floor = strings.HasPrefix(f.text, "the node has lost records")
		if f.floor {
			n.floorAt, n.startsWithFloor = l.When, true
		}
		t.add(l, &f)
	case has("why") && l.Level == "WARN":
		f.kind, f.open, f.text = Reported, true, l.Text+": "+l.Attributes["why"]
		if name, typed := l.Attributes["cause"]; typed {
			f.cause, f.peer = diagnosis.Named(name), number("peer")
		} else if observer := strings.Contains(f.text, "this node is no voter") || strings.Contains(f.text, "this node is not a voter"); !observer { // only the voters know an observer's cause
			// Earlier releases log only the text, which the finding quotes.
			f.cause = diagnosis.Classify(f.text)
			if f.cause == "" && strings.HasSuffix(l.Text, " leader") {
				f.cause = diagnosis.StatedError
			}
		}
		t.add(l, &f)
	case has(logline.OlderNode), has(logline.NewerLevel):
		f.kind, f.open, f.text, f.cause = Reported, true, l.Attributes["reason"], diagnosis.DepartedNode
		f.peer = number(logline.OlderNode)
		t.add(l, &f)
	default:
		if l.Text == "handled an administrative request" && slices.Contains(unblockingRequests, l.Attributes["request"]) {
			t.unblocked = max(t.unblocked, l.When)
		}
		if l.Text == "registered a broker" {
			t.registered = max(t.registered, l.When)
		}
		var details []string
		for key, value := range l.Attributes {
			if key != "node" && key != "level" && key != "time" && key != "msg" {
				details = append(details, key+"="+value)
			}
		}
		slices.Sort(details)
		l.Text = strings.Join(append([]string{l.Text}, details...), " ")
		if l.Level == "ERROR" && strings.HasPrefix(l.Text, "stopped") {
			l.Level = "FATAL"
		}
		if l.Level != "WARN" || !has("from") { // any outside client can cause these warnings
			t.problem(l, &f)
		}
	}
}

// voterIDs returns the ids in a list of voters, each of which begins with its id.
func voterIDs(list string) (ids []int32) {
	for voter := range strings.SplitSeq(list, ",") {
		if id, err := strconv.ParseInt(logline.Digits(voter), 10, 32); err == nil {
			add(&ids, int32(id))
		}
	}
	return ids
}
