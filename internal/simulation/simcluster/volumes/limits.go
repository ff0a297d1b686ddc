package volumes

import "github.com/quorate/quorate/impl/config"

// startsEmpty reports whether a new process may find the directory empty.
func (c change) startsEmpty() bool {
	return c.restarts && (c.action == empty || c.action == unmount || c.action == mountLate)
}

// limit returns the documented reason for which a run may lose writes or its quorum, or "".
func (p plan) limit() string {
	formatsStaticVoter := p.static && (p.format == config.FormatAlways || p.unformatted)
	switch {
	case p.has(is(olderCopy)):
		return "an older copy"
	case p.isHalf(p.count(is(empty))):
		return "most disks are lost"
	case formatsStaticVoter && p.has(change.startsEmpty):
		return "a static voter is formatted again"
	case p.script && !p.standalone && p.has(change.startsEmpty):
		return "a script formats with the same directory id"
	case p.reformatsFounder() && p.voters > 1 && len(p.changes) == p.voters:
		return "no peer answers a second founder"
	}
	return ""
}

func (p plan) reformatsFounder() bool {
	return p.script && p.standalone && p.has(func(c change) bool { return c.node == 1 && c.startsEmpty() })
}

// mayCreateAgain reports whether the nodes cannot know that their cluster exists. Empty disks remember nothing.
func (p plan) mayCreateAgain() bool {
	allStartEmpty := p.count(change.startsEmpty) == p.voters
	return allStartEmpty && (p.createsCluster() || p.script)
}

// mayServeOther reports whether nodes may rightly run as members of a second cluster.
func (p plan) mayServeOther() bool {
	startsOnOther := p.has(func(c change) bool { return c.action == otherCluster && c.restarts })
	acceptsAnyID := p.library || p.format == config.FormatNever // kraftd then ignores CLUSTER_ID
	return p.mayCreateAgain() || startsOnOther && acceptsAnyID
}

// isSpecified reports whether the specification covers the run, so that its recording can be validated.
func (p plan) isSpecified() bool { return p.limit() == "" && !p.mayServeOther() }
