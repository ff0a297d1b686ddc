package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/timeline"
)

// maxExcerpt is the most entries in an input that counts as an excerpt, which someone chose for its errors.
const maxExcerpt = 300

func (c *checker) excerpt() bool { return c.logs.Entries <= maxExcerpt }

// explain looks for the causes of the properties that fail or are unknown. A message of a node for which all
// properties hold explains nothing.
func (c *checker) explain() {
	c.knownCauses()
	c.brokenLinks()
	c.compareProtocols()
	c.statedCause()
	c.changedSettings()
	c.lastingErrors()
}

// knownCauses adds the causes that the log reader and live kraftd nodes name.
func (c *checker) knownCauses() {
	for _, f := range c.logs.Findings {
		symptoms := c.symptoms(func(s *timeline.Symptom) bool {
			return s.Cause == f.Cause || s.Fatal && f.Cause == diagnosis.FatalFault
		})
		switch {
		case c.overtaken(f, symptoms), f.Cause == diagnosis.ElectionStorm && c.stormPassed():
			c.note("This has passed: %s", f.Summary)
		case f.Cause == diagnosis.Unreachable && len(symptoms) == 0: // see brokenLinks
		case f.Cause == diagnosis.FatalFault && diagnosis.IsConsequence(strings.TrimPrefix(f.Summary[strings.Index(f.Summary, ": "):], ": ")):
			c.enter(f.Cause, nil)
			c.fails("", f.Nodes...)
			c.current.Detail = f.Summary
			c.report.Unexplained = append(c.report.Unexplained, last(f.Evidence, 2)...)
		case len(symptoms) > 0 && !slices.ContainsFunc(symptoms, c.concerns): // see lastingErrors
		default:
			c.blameLeader(&f, symptoms)
			c.enter(f.Cause, f.Nodes)
			c.fails(f.Summary, f.Nodes...)
			c.report.Findings = append(c.report.Findings, f)
		}
	}
	for _, l := range c.live {
		if l.cause != "" {
			c.enter(l.cause, nil)
			c.failsBecause(l.cause, nil, "the node at "+l.Address+" "+l.cause.Problem(), l.evidence()).Fill("HOST:PORT", l.Address)
			all := c.report.Findings // the node's own diagnosis goes first among those of its cause
			c.report.Findings = slices.Concat(last(all, 1), all[:len(all)-1])
		}
	}
}

// blameLeader blames the loss of records on the leader that asked a node to truncate them after they were committed.
func (c *checker) blameLeader(f *diagnosis.Finding, symptoms []*timeline.Symptom) {
	for _, s := range symptoms {
		if n := c.nodes[s.Node]; f.Cause == diagnosis.LostRecords && strings.Contains(s.Stated(), "high watermark") && n != nil && n.log != nil && n.log.Leader >= 0 && n.log.Leader != n.id {
			f.Blame(n.log.Leader).Summary = fmt.Sprintf("the leader, node %d, has lost committed records that node %d still has", n.log.Leader, n.id)
			return
		}
	}
}

// concerns reports whether a symptom with a known cause is more than a failed request on a working node.
func (c *checker) concerns(s *timeline.Symptom) bool {
	switch s.Cause {
	case diagnosis.Permissions, diagnosis.Configuration, diagnosis.Authentication, diagnosis.Authorization, diagnosis.InUse, diagnosis.MinISR, diagnosis.UnknownHost:
		if s.Kind == timeline.Refused || s.Kind == timeline.Unreachable || s.Fatal {
			return true
		}
		if s.Cause == diagnosis.MinISR { // the metadata knows better, and a replica may have caught up
			return c.partitions == nil && (c.repeats(s) || c.excerpt() && !c.well(s.Node))
		}
		return c.failing[s.Node] || !c.well(s.Node) && (c.excerpt() || c.repeats(s))
	case diagnosis.DamagedSegment: // a node that cut its log has fetched the records again, if another has them
		return !c.well(s.Node) || len(c.voters) == 1 && c.voters[0] == s.Node
	}
	return true
}

// repeats reports whether a symptom is logged again and again until the logs end.
func (c *checker) repeats(s *timeline.Symptom) bool {
	span := s.Last.Sub(s.At)
	return s.Count >= 4 && span >= patience && c.sinceEnd(s.Last) <= 2*time.Second+3*span/time.Duration(s.Count-1)
}

// overtaken reports whether the live nodes show that a cause in the logs is over.
func (c *checker) overtaken(f diagnosis.Finding, symptoms []*timeline.Symptom) bool {
	live := func(id int32) bool { return c.well(id) && c.nodes[id].fetches }
	// A voter that listens at the wrong address still follows a leader, but cannot take part in the next election.
	if f.Cause == diagnosis.AddressMoved && slices.ContainsFunc(f.Nodes, func(id int32) bool { return c.node(id).controllerSilent.File != "" }) {
		return false
	}
	switch f.Cause {
	case diagnosis.LostMajority, diagnosis.NoVoters, diagnosis.DirectoryID, diagnosis.Unreachable, diagnosis.AddressMoved, diagnosis.UnknownHost:
		return c.asked && !slices.ContainsFunc(slices.Concat(c.voters, f.Nodes), func(id int32) bool { return !live(id) })
	}
	return slices.ContainsFunc(symptoms, func(s *timeline.Symptom) bool { return s.Fatal }) && !slices.ContainsFunc(symptoms, func(s *timeline.Symptom) bool { return !live(s.Node) })
}

// brokenLinks reports connections to controllers that keep failing, although nothing shows that the peer is down. The
// peer is at fault if several nodes miss it, or if nothing shows that it runs.
func (c *checker) brokenLinks() {
	byPeer := map[int32][]*timeline.Symptom{}
	for _, s := range c.symptoms(func(s *timeline.Symptom) bool { return s.Kind == timeline.Unreachable }) {
		host, _ := s.Address()
		needed := c.failing[s.Node] && (host != "" || s.Count > 1) && (c.down[s.Node] || c.excerpt() || c.lasts(s))
		// A request that times out is harmless as long as both nodes keep their roles.
		slow := host == "" && c.leader >= 0 && c.follows(s.Node) && c.follows(s.Peer)
		healed := slow || c.asked && c.well(s.Node) && (s.Peer < 0 || c.well(s.Peer))
		if !c.down[s.Peer] && !c.opening(s.Peer) && !healed && (needed || c.lasts(s) && s.Peer >= 0 && !c.down[s.Node] && !c.stopped(s.Node)) {
			byPeer[s.Peer] = append(byPeer[s.Peer], s)
		}
	}
	for _, peer := range slices.Sorted(maps.Keys(byPeer)) {
		list := byPeer[peer]
		var from []int32
		var all []evidence
		var host, port string
		cause := diagnosis.Unreachable
		for _, s := range list {
			if !slices.Contains(from, s.Node) {
				from, all = append(from, s.Node), append(all, s.Evidence())
			}
			if host == "" {
				host, port = s.Address()
			}
			if s.Cause == diagnosis.UnknownHost {
				cause = s.Cause
			}
		}
		slices.Sort(from)
		summary := diagnosis.Nodes(from...) + " cannot reach " + map[bool]string{true: diagnosis.Nodes(peer), false: "a controller"}[peer >= 0]
		if host != "" {
			summary += " at " + net.JoinHostPort(host, port)
		}
		if cause == diagnosis.UnknownHost {
			summary += ", because that name does not resolve"
		}
		blamed := one(peer)
		if p := c.nodes[peer]; len(from) == 1 && (peer < 0 || c.failing[from[0]] && p != nil && (p.log != nil || p.fetches)) {
			blamed = from
		}
		c.enter(cause, from)
		f := c.failsBecause(cause, blamed, summary, all...)
		f.Fill("HOST", host)
		f.Fill("PORT", port)
	}
}

// follows reports whether no property fails for a node, and its log ends with the current leader.
func (c *checker) follows(id int32) bool {
	n := c.nodes[id]
	return n != nil && n.log != nil && !c.failing[id] && (n.log.Leader == c.leader || c.well(id))
}

func (c *checker) stopped(id int32) bool {
	n := c.nodes[id]
	return n != nil && n.log != nil && n.log.Stopped
}

// errors returns the errors at any level that may still matter, the most severe first.
func (c *checker) errors() []*timeline.Symptom {
	all := c.symptoms(func(s *timeline.Symptom) bool { return s.Kind != timeline.Unreachable && s.Kind != timeline.Waiting })
	for i := range c.logs.Warnings {
		if s := &c.logs.Warnings[i]; s.Ongoing || c.excerpt() || c.down[s.Node] && c.nodes[s.Node].log != nil && c.nodes[s.Node].log.Last.At.Sub(s.Last) < time.Minute {
			all = append(all, s)
		}
	}
	return all
}

// vague reports whether a cause only describes a state, so that a message or a setting may explain it.
func vague(f diagnosis.Finding) bool {
	return slices.Contains([]diagnosis.Cause{diagnosis.BrokerFenced, diagnosis.Offline, diagnosis.MinISR}, f.Cause)
}

// statedCause quotes the error of a node for which a property fails, or of an excerpt, which decides no property. An
// error that no rule knows must state a reason or be a refusal. Any other may be a symptom, and stays unexplained.
func (c *checker) statedCause() {
	if slices.ContainsFunc(c.report.Findings, func(f diagnosis.Finding) bool { return !vague(f) }) {
		return
	}
	var best *timeline.Symptom
	for _, s := range c.errors() {
		var log timeline.NodeState
		if n := c.nodes[s.Node]; n != nil && n.log != nil {
			log = *n.log
		}
		passed := !c.repeats(s) && !log.Failed && (log.Ready && s.Line < log.ReadyLine || c.sinceEnd(s.Last) > time.Minute && !c.excerpt())
		if passed || s.Cause == diagnosis.MinISR || diagnosis.IsConsequence(s.Stated()) || !c.failing[s.Node] && (!c.excerpt() || c.well(s.Node) || c.leader >= 0 && !c.repeats(s)) {
			continue
		}
		if telling := s.Cause != "" || s.Kind == timeline.Refused || diagnosis.StatesCause(s.Stated()); telling && (best == nil || best.Cause == "" && s.Cause != "") {
			best = s
		}
	}
	if best == nil {
		return
	}
	cause, summary := diagnosis.StatedError, diagnosis.Nodes(best.Node)+" reports: "+best.Stated()
	if best.Kind == timeline.Refused {
		summary = diagnosis.Nodes(best.Node) + " is refused by another node: " + best.Stated()
	}
	if best.Cause != "" {
		cause, summary = best.Cause, diagnosis.Nodes(best.Node)+" "+best.Cause.Problem()+": "+best.Stated()
	}
	c.add(cause, one(best.Node), summary, best.Evidence())
}

// changedSettings reports a node that fails, or keeps logging an error, since it was started with other settings.
func (c *checker) changedSettings() {
	for _, n := range c.members() {
		changes, source := n.changes()
		if len(changes) == 0 || c.sinceEnd(n.log.Start.At) > time.Hour && n.log.Ready {
			continue
		}
		source.Text = "changed since the last start that succeeded: " + strings.Join(changes, "; ")
		findings := c.report.Findings
		independent := func(f diagnosis.Finding) bool {
			hangs := f.Cause == diagnosis.NodeDown && slices.Equal(f.Nodes, one(n.id)) && !n.log.Ready && !n.log.Stopped
			return !hangs && !mayFollowFromSettings(f)
		}
		errs := c.symptoms(func(s *timeline.Symptom) bool {
			telling := s.Kind == timeline.Fault && s.Exception != "" && !diagnosis.IsConsequence(s.Stated()) // unlike slowness
			return telling && s.Node == n.id && s.At.After(n.log.Start.At) && c.repeats(s)
		})
		if i := slices.IndexFunc(findings, func(f diagnosis.Finding) bool { return slices.Contains(f.Nodes, n.id) && independent(f) }); i >= 0 {
			findings[i].Evidence = append(findings[i].Evidence, source)
		} else if (c.failing[n.id] || len(errs) > 0) && !slices.ContainsFunc(findings, independent) {
			f := c.add(diagnosis.Configuration, one(n.id), fmt.Sprintf("node %d fails since it was started with %s", n.id, strings.Join(changes, "; ")), source, n.log.Start)
			for _, s := range last(errs, 2) {
				f.Evidence = append(f.Evidence, s.Evidence())
			}
			f.Advice = "Restore the earlier value and restart the node, or correct the setting. The findings below are its likely consequences."
			key, _, _ := strings.Cut(changes[0], "=")
			f.Fill("SETTING", key)
		} else {
			c.note("Node %d has %s", n.id, source.Text)
		}
	}
}

func mayFollowFromSettings(f diagnosis.Finding) bool {
	return vague(f) || slices.Contains([]diagnosis.Cause{diagnosis.Unreachable, diagnosis.UnknownHost, diagnosis.FatalFault, diagnosis.StatedError, diagnosis.OutOfMemory,
		diagnosis.LostMajority, diagnosis.ElectionStorm, diagnosis.InternalTopic, diagnosis.FailedDirectory, diagnosis.LostPartition}, f.Cause)
}

// changes returns the settings that differ from those of the node's last successful start, unless there are so many
// that the two lists are not comparable. A broker that fails to start lists none, so its file is compared instead.
func (n *node) changes() (changes []string, source evidence) {
	const most = 3
	if n.log == nil || n.log.Worked == nil {
		return nil, source
	}
	now, source := n.log.Settings, n.log.Listed
	if now == nil && n.config != nil {
		now, source = map[string]string{}, evidence{File: n.config.file}
		for key := range n.config.entries {
			now[key] = n.config.value(key)
		}
	}
	plain := strings.NewReplacer("[", "", "]", "", " ", "", "class ", "", "null", "")
	for _, key := range slices.Sorted(maps.Keys(now)) {
		old, known := n.log.Worked[key]
		if known && old != "[hidden]" && !strings.Contains(now[key], "${") && !strings.EqualFold(plain.Replace(old), plain.Replace(now[key])) && key != "broker.id" {
			changes = append(changes, fmt.Sprintf("%s=%s instead of %s", key, cmp.Or(strings.Trim(now[key], "[]"), `""`), cmp.Or(strings.Trim(old, "[]"), `""`)))
		}
	}
	if len(changes) > most {
		return nil, source
	}
	return changes, source
}

// permanent are parts of errors that are logged once, and whose effect lasts until the node restarts.
var permanent = []string{" fault: ", "Uncaught exception in thread", "Error due to", "Unexpected error occurred while processing data for partition"}

const unexplainedErrors = "the logs end with errors whose cause they do not show"

// lastingErrors is the general detector: it lists the errors of any level that continue until the logs end, and that
// no finding has as evidence. On a node that is not known to be well, an error need not repeat.
func (c *checker) lastingErrors() {
	r := c.report
	past := 0
	all := c.errors()
	if len(r.Findings) == 0 {
		all = append(all, c.symptoms(func(s *timeline.Symptom) bool {
			return s.Kind == timeline.Waiting && !c.well(s.Node) || s.Kind == timeline.Unreachable && !c.well(s.Node) && (s.Peer >= 0 || c.leader < 0)
		})...)
	}
	for _, s := range all {
		quoted := func(e evidence) bool { return e.File == s.File && e.Line == s.Line }
		lasts := c.repeats(s) && (s.Cause != diagnosis.MinISR || c.partitions == nil) || s.Kind == timeline.Fault && slices.ContainsFunc(permanent, func(part string) bool { return strings.Contains(s.Text, part) })
		switch {
		case slices.ContainsFunc(r.Unexplained, quoted), slices.ContainsFunc(r.Findings, func(f diagnosis.Finding) bool { return f.Cause == s.Cause || slices.ContainsFunc(f.Evidence, quoted) }):
		case len(r.Findings) > 0 && (s.Kind != timeline.Fault || s.Fatal || diagnosis.IsConsequence(s.Stated())):
		case lasts || !c.well(s.Node) && s.Ongoing:
			r.Unexplained = append(r.Unexplained, s.Evidence())
		case s.Kind != timeline.Reported:
			past += s.Count
		}
	}
	for i := range c.logs.Signs {
		if s := &c.logs.Signs[i]; !s.Ongoing && s.Cause != diagnosis.Transient && (s.Kind == timeline.Fault || s.Kind == timeline.Refused) {
			past += s.Count
		}
	}
	if past > 0 {
		c.note("Errors that have passed by the end of the logs were logged %s. `quorate kafka-log` lists them", count(past, "time"))
	}
	if c.logs.Entries == 0 {
		return
	}
	p := Property{Name: "errors", Statement: "no unexplained error continues until the logs end", Status: Holds}
	if len(r.Unexplained) > 0 {
		p.Status, p.Detail = Fails, unexplainedErrors
	} else if !slices.ContainsFunc(c.members(), func(n *node) bool { return n.log != nil && n.seenRunning() }) {
		p.Status, p.Detail, p.Bring = Unknown, "the logs are too short", "the complete logs"
	}
	r.Properties = append(r.Properties, p)
}
