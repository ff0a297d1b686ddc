package leaderless

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// View is one node's knowledge of its quorum.
type View struct {
	Self Replica
	// File is the file with the cluster id of Self, or empty.
	File string
	// IsNew is set if Self has the floor of a new voter, and so waits for a leader to fill its log.
	IsNew bool
	// Addr is the address that Self advertises.
	Addr string
	// Dynamic is set if the voters come from the log, not from the configuration.
	Dynamic bool
	// Embedded selects advice for package replicated instead of kraftd.
	Embedded bool
	Peers    []Peer
	// Election is the election timeout, within which responses must arrive.
	Election time.Duration
	// Without is how long there has been no leader.
	Without time.Duration
}

// Voter is a member of a voter set.
type Voter struct {
	Key  core.ReplicaKey
	Addr string
}

// Replica is the state that a replica reports.
type Replica struct {
	Key       core.ReplicaKey
	ClusterID string         // empty if unset or not reported
	Epoch     core.Epoch     //
	Leader    core.ReplicaID // NoReplica if no leader is known
	LogEnd    core.Offset    // UnknownOffset if not reported
	Voters    []Voter        // nil if unset or not reported
}

// Peer is the result of probing another node.
type Peer struct {
	Voter // the expected node and its address; without an id it is a bootstrap server
	// Trouble is the result of the probe, and Reason the error from the system or the peer.
	Trouble Trouble
	Reason  string
	Since   time.Time     // when the trouble began
	Trip    time.Duration // the round-trip time of the last request
	Says    Replica       // its reported state, if there was no trouble
}

// Cause explains why there is no leader. The zero value means that the cause is unknown.
type Cause struct {
	// Key is equal for causes that need to be logged only once. Text may contain times.
	Key, Text string
	// Name is the cause's name in the reports of quorate doctor, or empty if only another node knows the cause.
	Name string
	// Peer is the node that refuses this node or differs from it, or NoReplica.
	Peer core.ReplicaID
}

// NewVoter is the [Cause].Name at a voter that must not take part in elections, because its disk is new and the quorum is not.
const NewVoter = "new-voter"

func newCause(name, key, text string) Cause {
	return Cause{Key: key, Text: text, Name: name, Peer: core.NoReplica}
}

// Needed returns the majority of n voters.
func Needed(n int) int { return n/2 + 1 }

// Even returns a warning if n voters tolerate no more failures than n-1, and otherwise "".
func Even(n int) string {
	if n == 0 || n%2 == 1 {
		return ""
	}
	return fmt.Sprintf("%s survive the loss of %d, the same as %d: an even number of voters gains nothing. %d survive the loss of %d",
		count(n, "voter"), n-Needed(n), n-1, n+1, n+1-Needed(n+1))
}

func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// Cause returns why there is no leader. If no majority is available, it lists the problems of the missing voters.
// Otherwise it uses the states that the available voters report.
func (v *View) Cause() Cause {
	var found []finding
	voters := len(v.Self.Voters)
	part := 0
	if v.votes() {
		part = 1
	}
	for i := range v.Peers {
		p := &v.Peers[i]
		if f := v.check(p); f.kind != Fine {
			found = append(found, f)
		} else if p.Key.ID != core.NoReplica {
			part++
		}
	}
	switch {
	case voters == 0:
		return v.noVoters(found)
	case !v.votes():
		return v.observerCause(found)
	case v.IsNew || v.missedElection():
		return v.newVoterCause(found)
	case part >= Needed(voters):
		return v.undecidedCause(found)
	}
	head := fmt.Sprintf("%d of %s must take part in an election, and %s", Needed(voters), count(voters, "voter"), only(part))
	name := "lost-majority"
	if voters == 2 {
		head += " (2 voters tolerate no failure; 3 voters tolerate one)"
	}
	if i := slices.IndexFunc(v.Self.Voters, func(w Voter) bool { return same(w.Key, v.Self.Key) }); v.Dynamic && v.Self.Voters[i].Addr != v.Addr {
		head += fmt.Sprintf(". Addresses have changed: the log lists this node at %s, but it is at %s", v.Self.Voters[i].Addr, v.Addr)
		name = "address-moved"
	}
	return v.cause(name, "few", head, found)
}

// missedElection reports whether a peer has an epoch that this voter, which has none, does not adopt without a leader.
func (v *View) missedElection() bool {
	isAhead := func(p Peer) bool { return p.Says.Epoch > 0 && (p.Trouble == Damaged || p.Trouble == New) }
	return v.Self.Epoch == 0 && len(v.Self.Voters) > 2 && slices.ContainsFunc(v.Peers, isAhead)
}

// newVoterCause returns the cause for a voter that waits for a leader to fill its log. The name stays, since the peers rely on it.
func (v *View) newVoterCause(found []finding) Cause {
	const head = "this voter's disk is new, but the quorum is not, so it does not vote before a leader has filled its log. " +
		"It waits for a majority of voters that have their records"
	c := v.cause(NewVoter, "new voter", head, found)
	if !slices.ContainsFunc(found, func(f finding) bool { return f.kind == New }) {
		c.Text += ". " + v.advice(New)
	}
	c.Name, c.Peer = NewVoter, core.NoReplica
	return c
}

func only(part int) string {
	if part == 1 {
		return "only this node does"
	}
	return fmt.Sprintf("only %d do", part)
}

// votes reports whether the node is one of its voters.
func (v *View) votes() bool { return find(v.Self.Voters, v.Self.Key) }

// find reports whether a replica is a voter. An unknown directory id matches any.
func find(voters []Voter, key core.ReplicaKey) bool {
	return slices.ContainsFunc(voters, func(w Voter) bool { return same(w.Key, key) })
}

func same(a, b core.ReplicaKey) bool {
	none := core.DirectoryID{}
	return a.ID == b.ID && (a.Directory == b.Directory || a.Directory == none || b.Directory == none)
}

// observerCause returns the cause for an observer, which depends on a voter to lead.
func (v *View) observerCause(found []finding) Cause {
	for _, p := range v.healthyPeers() {
		if p.Says.Leader == p.Says.Key.ID && p.Says.Epoch < v.Self.Epoch {
			return newCause("", "observer ahead", fmt.Sprintf("this node has heard of epoch %d, so it cannot follow %s, which leads epoch %d. "+
				"A Quorate leader soon skips to that epoch, within the limits in docs/divergence.md. "+
				"Otherwise, start any voter that is down, or restart the leader until its epoch has caught up", v.Self.Epoch, name(p), p.Says.Epoch))
		}
	}
	head := "this node is not a voter, so it depends on the voters to elect a leader"
	if ok := v.healthyPeers(); len(ok) > 0 && v.Embedded {
		return v.cause("", "observer", fmt.Sprintf("%s: no leader is known to %s, whose Status has the reason", head, strings.Join(names(ok), ", ")), found)
	} else if len(ok) > 0 {
		return v.cause("", "observer", fmt.Sprintf("%s: no leader is known to %s. For the reason, run: kraftd quorum describe -status -bootstrap-controller %s",
			head, strings.Join(names(ok), ", "), ok[0].Addr), found)
	}
	return v.cause("", "observer", head, found)
}

// noVoters returns the cause when no node has a voter set.
func (v *View) noVoters(found []finding) Cause {
	const hint = "this node has no voter set, because it was formatted to join a quorum (-no-initial-controllers)"
	if v.Embedded {
		return v.cause("", "no voters", "this node is joining, and has not reached a leader through Config.Join yet", found)
	}
	ok := v.healthyPeers()
	if len(ok) == 0 {
		return v.cause("", "no voters", hint+", and it cannot reach a node that has one", found)
	}
	if slices.ContainsFunc(ok, func(p *Peer) bool { return len(p.Says.Voters) > 0 || p.Says.LogEnd == core.UnknownOffset }) {
		return v.observerCause(found)
	}
	return v.cause("no-voters", "no voters", fmt.Sprintf("%s, as was every reachable node (%s). If the quorum has never run, reformat one node with -standalone, "+
		"and add the others (kraftd quorum add-controller)", hint, strings.Join(names(ok), ", ")), found)
}

// undecidedCause returns the cause when enough voters take part in elections, yet none wins.
func (v *View) undecidedCause(found []finding) Cause {
	for _, p := range v.healthyPeers() {
		if p.Says.Leader == core.NoReplica || p.Says.Epoch < v.Self.Epoch || p.Says.Leader == v.Self.Key.ID {
			continue
		}
		about := slices.DeleteFunc(slices.Clone(found), func(f finding) bool { return f.peer.Key.ID != p.Says.Leader })
		if len(about) > 0 {
			return v.cause("unreachable", "leader not reached", fmt.Sprintf("%s reports leader %d, which this node cannot follow", name(p), p.Says.Leader), about)
		}
	}
	if empty := v.empty(); len(empty) > 0 && Needed(len(v.Self.Voters)) > len(v.Self.Voters)-len(empty) {
		return newCause("lost-records", "new disks", fmt.Sprintf("most disks are new: this node's log ends at offset %d, but the logs of %s are empty. "+
			"Electing one of those nodes would lose committed records: restore their old disks, or restore them from this node's directory",
			v.Self.LogEnd, strings.Join(names(empty), ", ")))
	}
	election, fetch := "controller.quorum.election.timeout.ms", "controller.quorum.fetch.timeout.ms"
	if v.Embedded {
		election, fetch = "Core.ElectionTimeout", "Core.FetchTimeout"
	}
	for _, p := range v.healthyPeers() {
		if p.Trip*2 > v.Election && v.Election > 0 {
			return newCause("election-storm", "slow", fmt.Sprintf("the network is too slow for the timeouts: a response from %s took %v, and %s is %d. "+
				"On all nodes, set that timeout to at least ten times the response time, and %s to twice the election timeout",
				name(p), p.Trip.Round(time.Millisecond), election, v.Election.Milliseconds(), fetch))
		}
	}
	if v.Without < 10*v.Election {
		return Cause{} // too early to rule out ordinary split votes
	}
	return v.cause("election-storm", "undecided", fmt.Sprintf("enough voters are reachable (%s), but no election has ended with a leader. If this continues, the timeouts "+
		"(%s is %d) are too short for these machines", strings.Join(names(v.healthyPeers()), ", "), election, v.Election.Milliseconds()), found)
}

// empty returns the peers with empty logs, if this node's log is not empty.
func (v *View) empty() (list []*Peer) {
	for _, p := range v.healthyPeers() {
		if v.Self.LogEnd > 0 && p.Says.LogEnd == 0 && p.Key.ID != core.NoReplica {
			list = append(list, p)
		}
	}
	return list
}

// healthyPeers returns the peers without any trouble.
func (v *View) healthyPeers() (list []*Peer) {
	for i := range v.Peers {
		if p := &v.Peers[i]; v.check(p).kind == Fine {
			list = append(list, p)
		}
	}
	return list
}

// Rival reports other nodes that lead the same cluster with a voter set that excludes this leader.
// Each leads a separate quorum. If there are none, it reports voter sets that could lead to that.
func (v *View) Rival() Cause {
	key, rivals := "rival", []string(nil)
	for i := range v.Peers {
		p := &v.Peers[i]
		s := &p.Says
		if p.Trouble != Fine || s.Leader == core.NoReplica || s.Leader != s.Key.ID || s.ClusterID != v.Self.ClusterID || len(s.Voters) == 0 || find(s.Voters, v.Self.Key) {
			continue
		}
		key += fmt.Sprintf(" %d", s.Key.ID)
		rivals = append(rivals, fmt.Sprintf("%s with the voters %s", name(p), ids(s.Voters)))
	}
	if len(rivals) == 0 {
		return v.others()
	}
	remedy := "This happens after kraftd format -standalone on more than one node: keep one node, reformat the others with -no-initial-controllers, and add them (kraftd quorum add-controller)"
	if v.Embedded {
		remedy = "Keep one of them, and let the nodes of the others Join it with empty directories"
	}
	return newCause("voters-differ", key, fmt.Sprintf("another leader in the same cluster (%s): %s; this node leads with the voters %s. These are separate quorums that do not replicate each other's writes. %s",
		v.Self.ClusterID, strings.Join(rivals, ", "), ids(v.Self.Voters), remedy))
}

// others reports nodes of a static quorum whose voter set differs from this leader's.
func (v *View) others() Cause {
	var found []finding
	for i := range v.Peers {
		if f := v.check(&v.Peers[i]); f.kind == otherVoters && !v.Dynamic {
			found = append(found, f)
		}
	}
	if len(found) == 0 {
		return Cause{}
	}
	return v.cause("voters-differ", "voters", "a second leader could be elected, because the nodes have different voter sets", found)
}

// cause builds a Cause from a first sentence, the findings, and one remedy for each kind of finding. A finding
// that is more specific than the cause replaces it.
func (v *View) cause(cause, key, head string, found []finding) Cause {
	slices.SortStableFunc(found, func(a, b finding) int { return cmp.Compare(a.kind, b.kind) })
	var texts, advice []string
	for i := 0; i < len(found); {
		f := found[i]
		var who []string
		for ; i < len(found) && found[i].kind == f.kind && found[i].what == f.what; i++ {
			key += fmt.Sprintf(" %d:%d", found[i].peer.Key.ID, f.kind)
			who = append(who, name(found[i].peer))
		}
		texts = append(texts, strings.Join(who, ", ")+": "+f.what)
		if a := v.advice(f.kind); !slices.Contains(advice, a) {
			advice = append(advice, a)
		}
	}
	if len(texts) > 0 {
		head += ". " + upper(strings.Join(texts, "; ")) + ". " + strings.Join(advice, ". ")
	}
	c := newCause(cause, key, head)
	for _, t := range namedTroubles {
		i := slices.IndexFunc(found, func(f finding) bool { return f.kind == t.kind })
		if i < 0 || t.kind == Nameless && (cause == "address-moved" || cause == "no-voters") {
			continue
		}
		c.Name = t.name
		if t.kind != Nameless {
			c.Peer = found[i].peer.Key.ID
		}
		break
	}
	return c
}

func upper(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

func names(peers []*Peer) (list []string) {
	for _, p := range peers {
		list = append(list, name(p))
	}
	return list
}

func name(p *Peer) string {
	id := p.Key.ID
	if id == core.NoReplica && p.Trouble == Fine {
		id = p.Says.Key.ID
	}
	if id < 0 {
		return "the server at " + p.Addr
	}
	return fmt.Sprintf("node %d at %s", id, p.Addr)
}

// ids formats the voters' ids in ascending order.
func ids(voters []Voter) string {
	return list(voters, func(w Voter) string { return fmt.Sprint(w.Key.ID) })
}

// texts formats voters with their directory ids.
func texts(voters []Voter) string {
	return list(voters, func(w Voter) string {
		if w.Key.Directory == (core.DirectoryID{}) {
			return fmt.Sprint(w.Key.ID)
		}
		return fmt.Sprintf("%d:%s", w.Key.ID, w.Key.Directory)
	})
}

func list(voters []Voter, text func(Voter) string) string {
	voters = slices.Clone(voters)
	slices.SortFunc(voters, func(a, b Voter) int { return cmp.Compare(a.Key.ID, b.Key.ID) })
	var all []string
	for _, w := range voters {
		all = append(all, text(w))
	}
	return strings.Join(all, ",")
}
