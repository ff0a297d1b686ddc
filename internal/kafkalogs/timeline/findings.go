package timeline

// This file decides which facts still hold at the end of the logs, and what they mean.

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

const (
	// fresh is the maximum age of a repeated message, at the end of its log, for the problem to count as ongoing.
	fresh = int64(15 * time.Second)
	// recent is how long an error that is logged only once counts as current.
	recent = int64(10 * time.Minute)
	// patience is the minimum duration of a problem that also occurs while nodes start or restart.
	patience = 8 * time.Second
)

// markOngoing decides which facts still hold at the end of the logs. Facts must be in order.
func (t *Builder) markOngoing() {
	exit := map[string]*fact{} // the next fatal fault of each file
	for _, f := range slices.Backward(t.facts) {
		if f.fatal {
			exit[f.file] = f
		}
		switch f.kind {
		case Unreachable, Refused, Fault, Reported, Waiting:
			e := exit[f.file]
			f.ongoing = t.holds(f, e != nil && e.node == f.node && e.when-f.last < int64(90*time.Second))
		}
	}
}

// restarted reports whether a node began starting after the given time, and then ran.
func (t *Builder) restarted(node int32, after int64) bool {
	n := t.nodes[node]
	if n == nil {
		return false
	}
	lastRuns := n.ready >= n.started || n.end-n.started > int64(time.Minute) && !n.failed
	return n.worked > max(after, 0) || n.started > after && lastRuns
}

// returned reports whether a broker was unfenced after the given time. It may have another release since.
func (t *Builder) returned(broker int32, after int64) bool {
	c := t.conditions[conditionKey{kind: Fenced, node: broker}]
	return c != nil && !c.set && c.first.When > after
}

// holds reports whether a symptom still holds at the end of the logs. exited is set if the process failed after the
// symptom.
func (t *Builder) holds(f *fact, exited bool) bool {
	n, peer := t.nodes[f.node], t.nodes[f.peer]
	if n == nil {
		n = &nodeLog{end: t.to}
	}
	switch {
	case f.floor:
		return n.floorAt > 0 && f.last >= n.floorAt && n.recovered[f.cause] < f.last
	case t.restarted(f.node, f.last), t.restarted(f.peer, f.last-int64(time.Second)):
		return false
	case f.fatal:
		return true
	case f.impaired:
		return n.recovered[f.cause] < f.last
	case n.curedRefusal(f):
		return false
	case f.kind == Waiting:
		return max(n.caughtUp, n.led) < max(f.last, 1) && n.end-f.last < fresh && (t.to > 0 || !n.ran)
	case f.peer >= 0 && n.connected[f.peer] >= max(f.last, 1) && (f.kind == Unreachable || f.open && f.kind == Refused), f.kind == Refused && f.peer < 0 && n.registered > f.last:
		return false
	case f.cause == diagnosis.DepartedNode && (t.unblocked > f.last || t.returned(f.peer, f.last)):
		return false
	case f.cause == diagnosis.DuplicateBroker && f.kind == Reported && t.registered > f.last:
		return false
	case f.kind == Unreachable && peer != nil && peer.started > 0 && peer.led >= peer.started && peer.led > f.last-int64(2*time.Second):
		return false // the peer was starting, and has joined
	case f.kind == Unreachable && f.peer >= 0 && (n.refused[f.peer] > f.last || peer != nil && peer.listening > max(0, f.last-int64(2*time.Second))):
		return false
	case f.kind == Unreachable && f.peer < 0 && n.led > f.when:
		return false // a bootstrap server, which is no longer needed
	case f.open && f.cause != diagnosis.DepartedNode && f.cause != diagnosis.VotersDiffer && (f.kind == Reported || f.kind == Unreachable && n.role != "Leader"):
		return n.led <= f.last && (!n.stopped || f.kind == Reported) // kraftd's followers connect only to their leader
	case f.open:
		return f.kind != Unreachable || !n.stopped
	case exited && f.kind != Unreachable:
		return true
	case f.count == 1 && (f.kind == Fault || f.cause == diagnosis.DamagedSegment):
		return t.to-f.last < recent
	}
	window := fresh
	if f.kind == Unreachable && f.address == "" { // each attempt takes a timeout
		window *= 3
	}
	return n.end-f.last < window && (t.to-f.last < recent || n.role != "Leader" && n.role != "Follower")
}

// curedRefusal reports whether a node has been accepted since it was refused.
func (n *nodeLog) curedRefusal(f *fact) bool {
	if f.open || f.cause != diagnosis.Authentication && f.cause != diagnosis.Authorization {
		return false
	}
	var accepted int64
	for peer, when := range n.served {
		if peer == f.peer || f.peer < 0 {
			accepted = max(accepted, when)
		}
	}
	// Kafka's client keeps its last authentication error, and logs it again whenever that peer is unreachable.
	if repeated := f.cause == diagnosis.Authentication && !f.handshake && n.handshakeFailed > 0; repeated {
		return accepted > n.handshakeFailed+int64(time.Second) || f.last-n.handshakeFailed > 4*fresh
	}
	return accepted > f.last+int64(time.Second)
}

// gone returns the nodes that are unreachable at the end of the logs, with the time of each node's last line.
func (t *Builder) gone() map[int32]int64 {
	gone := map[int32]int64{}
	for _, f := range t.facts {
		if n := t.nodes[f.peer]; f.kind == Unreachable && f.ongoing && t.to > 0 && (n == nil || n.end < f.when+int64(2*time.Second)) {
			// An idle node logs nothing, so the end of its log needs a witness.
			if w := t.nodes[f.node]; n != nil && w != nil && w.neverJoined() && MayDialWrongly(slices.Contains(t.voters, f.node), f.cause) {
				continue
			}
			if since, ok := gone[f.peer]; !ok || f.when < since {
				gone[f.peer] = f.when
			}
			if n != nil {
				gone[f.peer] = n.end
			}
		}
	}
	return gone
}

// Evidence returns the symptom with its file and line.
func (s *Symptom) Evidence() diagnosis.Evidence {
	text := s.describe(s.Node)
	if s.Count > 1 {
		text += fmt.Sprintf(" (%d times)", s.Count)
	}
	return diagnosis.Evidence{File: s.File, Line: s.Line, At: s.At, Text: text}
}

// inlineFrames matches a stack trace that has lost its line breaks.
var inlineFrames = regexp.MustCompile(`\s+at [\w$./]+\.[\w$<>]+\(\w+\.(?:java|scala):.*`)

// Stated returns the most specific message of the symptom: the innermost exception that has one, or else its text.
func (s *Symptom) Stated() string {
	outer, root, _ := strings.Cut(s.Exception, logline.CausedBy)
	if _, message, _ := strings.Cut(outer, ": "); diagnosis.IsOpaque(root) && !diagnosis.IsConsequence(message) || diagnosis.IsConsequence(root) && diagnosis.StatesCause(message) {
		root = ""
	}
	for _, thrown := range []string{root, outer} {
		thrown = inlineFrames.ReplaceAllString(thrown, "")
		if class, message, found := strings.Cut(thrown, ": "); found && message != "null" {
			if inner := logline.ExceptionIn(message); inner == message { // a wrapper repeats its cause
				class, message, found = strings.Cut(inner, ": ")
			}
			if found {
				return class[strings.LastIndexByte(class, '.')+1:] + ": " + strings.TrimRight(message, ". │")
			}
		}
	}
	if _, thrown, found := strings.Cut(s.Text, `Exception in thread "main" `); found { // after other output on its line
		return thrown
	}
	class := cmp.Or(root, outer)
	return strings.Trim(strings.TrimRight(s.Text, ". ")+": "+class[strings.LastIndexByte(class, '.')+1:], ": ")
}

// diagnoser derives findings from a timeline.
type diagnoser struct {
	*Builder
	a     *Timeline
	all   []Finding
	first map[diagnosis.Cause]*Symptom
}

// diagnose sets a.Findings and a.First.
func (t *Builder) diagnose(a *Timeline) {
	d := &diagnoser{Builder: t, a: a, first: map[diagnosis.Cause]*Symptom{}}
	p := replayFacts(t.facts)
	d.overlapExits(p)
	d.unknownResponders()
	d.namedCauses()
	d.voterBugs(p)
	d.differingVoters()
	d.connections()
	d.storm()
	a.Findings = diagnosis.Merge(d.all)
	if len(a.Findings) > 0 {
		a.First = d.first[a.Findings[0].Cause]
	} else {
		a.First = t.firstSymptom(a)
	}
}

// report adds a finding, with one symptom of each node, peer and kind as its evidence.
func (d *diagnoser) report(cause diagnosis.Cause, summary string, symptoms ...*Symptom) *Finding {
	var evidence []diagnosis.Evidence
	seen := map[Symptom]bool{}
	for _, s := range symptoms {
		if key := (Symptom{Node: s.Node, Peer: s.Peer, Kind: s.Kind, Epoch: map[bool]int32{true: s.Epoch}[s.Kind == Stood || s.Kind == Reported]}); !seen[key] {
			seen[key], evidence = true, append(evidence, s.Evidence())
		}
	}
	d.first[cause] = cmp.Or(d.first[cause], symptoms[0])
	d.all = append(d.all, diagnosis.New(cause, summary, evidence...))
	return d.all[len(d.all)-1].Blame(symptoms[0].Node)
}

// ongoing returns the symptoms that hold at the end and satisfy a condition.
func (d *diagnoser) ongoing(is func(*Symptom) bool) (list []*Symptom) {
	for i := range d.a.Signs {
		if s := &d.a.Signs[i]; s.Ongoing && is(s) {
			list = append(list, s)
		}
	}
	return list
}

var (
	storedCluster = regexp.MustCompile(`Invalid cluster.id in:? (\S+?)\.? Expected ([\w-]+), but read ([\w-]+)`)
	absolutePath  = regexp.MustCompile(`[ :](/[\w./-]*[\w-])`)
)

// namedCauses adds findings for the symptoms whose messages identify a cause.
func (d *diagnoser) namedCauses() {
	byCause := map[diagnosis.Cause][]*Symptom{}
	explained := map[int32]bool{}
	for _, s := range d.ongoing(func(s *Symptom) bool { return s.Cause != "" && s.Cause != diagnosis.Transient }) {
		// A peer that is stopping or starting can abort a handshake, and its name may not resolve during that time.
		brief := s.Kind == Unreachable && s.Count < 3 && !s.At.IsZero() && d.a.roles
		// A replica usually recovers from these by itself.
		brief = brief || s.Cause.IsKafkaBug() && !s.Fatal && s.Count < minRepeats && d.a.roles
		// A name that does not resolve does harm if there is no leader, or if a node has given up its start.
		n := d.nodes[s.Node]
		gaveUp := n != nil && n.failed && n.neverJoined()
		if !brief && (s.Cause != diagnosis.UnknownHost || gaveUp || d.a.Leader < 0 && !d.brief()) {
			byCause[s.Cause], explained[s.Node] = append(byCause[s.Cause], s), true
		}
	}
	if len(byCause[diagnosis.DamagedSnapshot])+len(byCause[diagnosis.DamagedSegment]) > 0 {
		delete(byCause, diagnosis.DamagedFile)
	}
	if len(byCause[diagnosis.Permissions]) > 0 { // Kafka then finds no readable meta.properties
		delete(byCause, diagnosis.NotFormatted)
	}
	if fatal := d.ongoing(func(s *Symptom) bool { return s.Fatal && !explained[s.Node] }); len(fatal) > 0 {
		// Kafka logs a fault again at each layer, and often only one of them has the reason.
		if stated := slices.DeleteFunc(slices.Clone(fatal), func(s *Symptom) bool { return diagnosis.IsConsequence(s.Stated()) }); len(stated) > 0 {
			fatal = stated
		}
		byCause[diagnosis.FatalFault] = fatal
	}
	for cause, list := range byCause {
		s := list[0]
		text := s.Text + " " + s.Exception
		f := d.report(cause, diagnosis.Nodes(s.Node)+" "+cause.Problem(), list...)
		if m := absolutePath.FindStringSubmatch(text); m != nil {
			dir, _, _ := strings.Cut(m[1], "/__cluster_metadata")
			if base := path.Base(dir); dir == m[1] && strings.Contains(base, ".") {
				dir = path.Dir(dir)
			}
			f.Fill("DIR", dir)
			f.Fill("PATH", m[1])
		}
		for _, s := range list {
			if host, port := splitAddress(s.address); host != "" {
				f.Fill("HOST:PORT", net.JoinHostPort(host, port))
				f.Fill("HOST", host)
				break
			}
		}
		switch cause {
		case diagnosis.Configuration, diagnosis.Permissions, diagnosis.FatalFault, diagnosis.StatedError:
			f.Summary += ": " + s.Stated()
			if bugNamed(diagnosis.LeaderNoAddress).ThrownIn(text) {
				f.Advice = unknownLeaderAdvice
			}
		case diagnosis.NotFormatted, diagnosis.NodeID, diagnosis.InUse, diagnosis.OutOfMemory, diagnosis.DamagedFile:
			if !diagnosis.IsConsequence(s.Stated()) { // it names the directory, the ids or the limit
				f.Summary += ": " + s.Stated()
			}
			if cause == diagnosis.DamagedFile && strings.Contains(text, "during logs loading") { // of a broker's partitions
				f.AdviseOnPartition()
			}
		case diagnosis.OtherHistory:
			f.Blame() // both sides report it, and either may have the wrong log
			if strings.Contains(text, " replica=") {
				refused := int32(logline.NumberAfter(text, " replica="))
				f.Summary = strings.Replace(f.Summary, "a peer", diagnosis.Nodes(refused), 1)
			}
		case diagnosis.LostRecords:
			f.Blame() // the node that reports it has the records
			if strings.Contains(text, "inconsistent with current leader") {
				f.Summary = diagnosis.Nodes(s.Node) + " knows another leader of an epoch than its peer: voters have lost their data, or they form separate quorums"
			}
		case diagnosis.VotersDiffer:
			if strings.Contains(text, "Configured voter set: ") {
				f.Summary = diagnosis.Nodes(s.Node) + " is configured with other voters than it had before: " + s.Stated()
			}
		case diagnosis.StatesDiffer: // both ends of a comparison report it, and either may be the wrong one
			f.Blame().Summary = diagnosis.Nodes(s.Node) + " " + diagnosis.ReportsDifference
			f.Advice = diagnosis.CompareCopies
		case diagnosis.ClusterID:
			d.clusterID(f, list)
		case diagnosis.DirectoryID:
			var ids []int32
			for _, s := range list {
				add(&ids, map[bool]int32{true: s.Peer, false: s.Node}[s.Peer >= 0 || s.Kind == Refused])
			}
			f.Blame(ids...).Summary = diagnosis.Nodes(ids...) + " " + cause.Problem()
			if strings.HasPrefix(f.Summary, "nodes") {
				f.Summary = diagnosis.Nodes(ids...) + " have different directory ids than their entries in the voter set: their disks were replaced or reformatted"
			}
			if !slices.ContainsFunc(list, func(s *Symptom) bool { return s.Kind != Refused }) { // only the receiver logs which part of the key differs
				f.Summary += ", unless the voter's address leads to another node"
			}
		case diagnosis.DuplicateBroker:
			if i := slices.IndexFunc(list, func(s *Symptom) bool { return s.Kind == Refused }); i >= 0 {
				f.Blame(list[i].Node).Summary = fmt.Sprintf("broker %d cannot register because another broker has its node.id, or its last process has just crashed (DUPLICATE_BROKER_REGISTRATION)", list[i].Node)
			}
		case diagnosis.Authorization:
			if strings.Contains(text, "AuthorizerNotReady") {
				f.Summary = diagnosis.Nodes(s.Node) + " refuses other controllers, because they are not in its super.users"
			}
		case diagnosis.OldRelease:
			if strings.HasPrefix(s.Text, "registerBroker: ") {
				f.Blame().Summary = diagnosis.Nodes(s.Node) + " refuses a broker that " + cause.Problem()
			}
		case diagnosis.AddressMoved:
			if s.Peer >= 0 { // another node responds at that voter's address
				f.Blame(s.Peer).Summary = diagnosis.Nodes(s.Peer) + " " + cause.Problem()
			}
		case diagnosis.DepartedNode:
			refusedUpgrade(f, s)
		}
	}
}

// refusedUpgrade words the finding for a refusal to raise metadata.version.
func refusedUpgrade(f *Finding, s *Symptom) {
	const prefix = "metadata.version cannot be raised"
	switch {
	case s.Peer < 0:
		f.Blame() // the cause's nodes are registrations to upgrade or remove, and this node is the leader
		f.Summary = fmt.Sprintf("%s to 4.5-IV1, because the kraftd of node %d is too old for that level", prefix, s.Node)
		f.Advice = "Upgrade kraftd on all voters to a version that knows Kafka 4.5, and repeat the request. " +
			"The cluster keeps working at its present level."
		f.Command = "kraftd version"
	case strings.Contains(s.Text, "update version 10034 "):
		// No release of Kafka has the private level, which kraftd up to 0.8 also logs for a request of level 35.
		f.Blame(s.Peer).Summary = fmt.Sprintf("%s to kraftd's own level, which node %d does not support", prefix, s.Peer)
		f.Advice = "If you asked for Kafka's level 35 (4.5-IV1), kraftd is too old for it: upgrade kraftd first. " +
			"Its own level needs a current kraftd on every registered node."
	case strings.Contains(s.Text, "If it is now only a broker"):
		f.Blame(s.Peer).Summary = fmt.Sprintf("%s while broker %d, a former controller, is fenced", prefix, s.Peer)
		f.Advice = fmt.Sprintf("Start broker %d with the new release, wait until it is unfenced, and repeat the request.", s.Peer)
	default:
		f.Blame(s.Peer).Summary = fmt.Sprintf("%s because node %d is registered with an older release", prefix, s.Peer)
	}
}

// clusterID adds the node with the wrong cluster id to a finding, if the symptoms identify the node.
func (d *diagnoser) clusterID(f *Finding, list []*Symptom) {
	others := map[int32][]int32{}
	for _, s := range list {
		if m := storedCluster.FindStringSubmatch(s.Text + " " + s.Exception); m != nil {
			f.Summary = fmt.Sprintf("%s is started with the cluster id %s, but its disk has %s", diagnosis.Nodes(s.Node), m[2], m[3])
			f.Advice = fmt.Sprintf("Keep the id on the disk: configure %s as the cluster id. Empty the volume only if you mean to discard the old cluster's data.", m[3])
			return
		}
	}
	for _, s := range d.a.Signs {
		if s.Cause == diagnosis.ClusterID && min(s.Node, s.Peer) >= 0 {
			for _, pair := range [][2]int32{{s.Node, s.Peer}, {s.Peer, s.Node}} {
				ids := others[pair[0]]
				add(&ids, pair[1])
				others[pair[0]] = ids
			}
		}
	}
	if len(others) == 0 {
		return
	}
	odd := slices.MaxFunc(slices.Sorted(maps.Keys(others)), func(a, b int32) int { return cmp.Compare(len(others[a]), len(others[b])) })
	f.Blame(odd).Summary = fmt.Sprintf("node %d has a different cluster id than %s", odd, diagnosis.Nodes(others[odd]...))
	if len(others[odd]) > len(others[others[odd][0]]) {
		f.Advice = diagnosis.ClusterIDAdvice(diagnosis.Nodes(odd))
	}
}

// differingVoters compares the voter sets of all static voters, and the voter sets of the leaders of dynamic
// quorums.
func (d *diagnoser) differingVoters() {
	for _, id := range d.a.Nodes {
		for _, other := range d.a.Nodes {
			a, b := d.nodes[id], d.nodes[other]
			if id >= other || !slices.Contains(a.voters, id) || !slices.Contains(b.voters, other) || slices.Equal(a.voters, b.voters) {
				continue
			}
			apart := !slices.Contains(a.voters, other) && !slices.Contains(b.voters, id)
			static := !a.dynamic && !b.dynamic && a.began && b.began
			if overlap := a.started <= b.end && b.started <= a.end; !overlap && !static || !static && !(apart && a.role == "Leader" && b.role == "Leader") {
				continue
			}
			summary := fmt.Sprintf("the nodes disagree about the voters: node %d has %s, and node %d has %s", id, diagnosis.Nodes(a.voters...), other, diagnosis.Nodes(b.voters...))
			d.report(diagnosis.VotersDiffer, summary, d.votersOf(id), d.votersOf(other)).Blame(id, other)
			return
		}
	}
}

// votersOf returns the line with a node's voter set as a symptom.
func (d *diagnoser) votersOf(id int32) *Symptom {
	n := d.nodes[id]
	return &Symptom{At: logline.Moment(n.votersLine.When), Node: id, Kind: Reported, Peer: -1, Count: 1, File: n.votersLine.File, Line: n.votersLine.Line,
		Text: "the voters are " + diagnosis.Nodes(n.voters...)}
}

// brief reports whether the logs end with a period without a leader that may still be an ordinary election.
func (d *diagnoser) brief() bool {
	n := len(d.a.Leaderless)
	return n > 0 && d.a.Leaderless[n-1].End && !d.a.To.IsZero() && d.a.Leaderless[n-1].Long() < patience
}

// splitAddress splits "name/ip:port", "/ip:port" or "name:port". It prefers the name.
func splitAddress(address string) (host, port string) {
	at := strings.LastIndexByte(address, ':')
	if at < 0 {
		return "", ""
	}
	name, ip, _ := strings.Cut(address[:at], "/")
	return strings.Trim(cmp.Or(name, ip), "[]"), address[at+1:]
}

// listensElsewhere reports whether a node's log shows that it does not listen on an address.
func (n *nodeLog) listensElsewhere(address string) bool {
	host, port := splitAddress(address)
	return port != "" && len(n.listens) > 0 && !slices.ContainsFunc(n.listens, func(listens string) bool {
		h, p := splitAddress(listens)
		ip, dialed := net.ParseIP(h), net.ParseIP(host)
		return p == port && (ip == nil || dialed == nil || ip.IsUnspecified() || ip.Equal(dialed))
	})
}

// connections adds findings for connections that are still failing at the end: a changed address, a lost majority,
// or a single unreachable node.
func (d *diagnoser) connections() {
	var lasting, moved []*Symptom
	var down []int32
	for _, s := range d.ongoing(func(s *Symptom) bool { return s.Kind == Unreachable }) {
		if s.Peer < 0 && len(d.a.Voters) > 0 {
			continue
		}
		peer := d.nodes[s.Peer]
		mayHaveMoved := peer != nil && !peer.stopped && !peer.failed && !d.wasRemoved(s.Peer)
		if mayHaveMoved && peer.listensElsewhere(s.address) && !d.reachedBefore(s) {
			moved = append(moved, s)
		}
		add(&down, s.Peer)
		lasting = append(lasting, s)
	}
	if len(lasting) == 0 {
		return
	}
	s := lasting[0]
	for id, n := range d.nodes {
		if (n.stopped || n.failed) && slices.Contains(d.a.Voters, id) {
			add(&down, id)
		}
	}
	noMajority, majorityLost := diagnosis.MajorityLost(d.a.Voters, down)
	own := d.nodes[s.Node]
	duration := func(s *Symptom) time.Duration {
		if d.facts[s.order].open {
			return d.a.To.Sub(s.At)
		}
		return s.Last.Sub(s.At)
	}
	longest := slices.MaxFunc(lasting, func(a, b *Symptom) int { return cmp.Compare(duration(a), duration(b)) })
	var f *Finding
	switch leaderless := d.a.Leader < 0 && d.a.roles; {
	case len(moved) > 0 && !d.brief() && (d.listsItself(moved[0].Peer) || d.observesStaticVoters(moved[0].Node)):
		s = moved[0]
		peer := d.nodes[s.Peer]
		f = d.report(diagnosis.AddressMoved, fmt.Sprintf("node %d has the address %s for node %d, which is at %s",
			s.Node, strings.TrimPrefix(s.address, "/"), s.Peer, cmp.Or(peer.addresses[s.Peer], strings.Join(peer.listens, " and "))), moved...)
	case len(moved) > 0 && !d.brief():
		s = moved[0]
		f = d.report(diagnosis.AddressMoved, fmt.Sprintf("node %d listens on %s, but its address in the voter set is %s",
			s.Peer, strings.Join(d.nodes[s.Peer].listens, " and "), strings.TrimPrefix(s.address, "/")), moved...).Blame(s.Peer)
	case leaderless && d.brief(), leaderless && !slices.ContainsFunc(lasting, func(s *Symptom) bool { return !slices.Contains(down, s.Node) || d.running(s.Node) }):
		return // an election is in progress, or all nodes were shut down
	case leaderless && own != nil && own.listensElsewhere(own.addresses[s.Node]):
		f = d.report(diagnosis.AddressMoved, fmt.Sprintf("node %d listens on %s, but its address in the voter set is %s",
			s.Node, strings.Join(own.listens, " and "), own.addresses[s.Node]), append([]*Symptom{d.votersOf(s.Node)}, lasting...)...)
	case leaderless && majorityLost:
		f = d.report(diagnosis.LostMajority, noMajority, lasting...).Blame(down...)
	case duration(longest) >= 3*patience, !d.a.roles && s.Count > 1:
		s = longest
		summary := fmt.Sprintf("%s cannot reach %s", diagnosis.Nodes(s.Node), strings.TrimPrefix(cmp.Or(s.address, "another node"), "/"))
		if s.Peer >= 0 {
			summary = fmt.Sprintf("%s cannot reach node %d", diagnosis.Nodes(s.Node), s.Peer)
		}
		if d.a.Leader >= 0 {
			summary += ", although the quorum has a leader"
		}
		f = d.report(diagnosis.Unreachable, summary, append([]*Symptom{s}, lasting...)...).Blame(s.Peer)
	default:
		return
	}
	if host, port := splitAddress(s.address); host != "" {
		f.Fill("HOST:PORT", net.JoinHostPort(host, port))
		f.Fill("HOST", host)
		f.Fill("PORT", port)
	}
}

// wasRemoved reports whether a node has left a dynamic voter set. If it goes on as a broker, others may still try the address of
// its controller.
func (d *diagnoser) wasRemoved(id int32) bool {
	n := d.nodes[id]
	return n.dynamic && len(n.voters) > 0 && !slices.Contains(n.voters, id) && !slices.Contains(d.a.Voters, id)
}

// listsItself reports whether a node listens on its own address in its voter set.
func (d *diagnoser) listsItself(id int32) bool {
	n := d.nodes[id]
	return n.addresses[id] != "" && !n.listensElsewhere(n.addresses[id])
}

// observesStaticVoters reports whether a node is no voter, and has the voters' addresses from its own configuration.
func (d *diagnoser) observesStaticVoters(id int32) bool {
	n := d.nodes[id]
	return n != nil && !n.dynamic && len(n.voters) > 0 && !slices.Contains(n.voters, id)
}

// reachedBefore reports whether a node has fetched from the current process of the peer that it cannot reach. The
// address is then right, even if it is not one that the peer listens on.
func (d *diagnoser) reachedBefore(s *Symptom) bool {
	n := d.nodes[s.Node]
	return n != nil && n.served[s.Peer] > max(n.started, d.nodes[s.Peer].started)
}

func (d *diagnoser) running(id int32) bool {
	n := d.nodes[id]
	return n == nil || !n.stopped && !n.failed
}
